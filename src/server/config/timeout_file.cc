#include "server/config/timeout_file.h"

#include <filesystem>
#include <fstream>

namespace synod::cli {
namespace {

std::string session_timeout_path(const std::string& work_dir) {
  return work_dir + "/session-timeout";
}

}  // namespace

std::shared_ptr<zkclient::AdaptiveTimeout> resume_session_timeout(const std::string& work_dir,
                                                                  Duration configured,
                                                                  WallTime now) {
  auto timeout = std::make_shared<zkclient::AdaptiveTimeout>(configured);
  if (work_dir.empty()) {
    return timeout;
  }
  std::int64_t saved_at_ms = 0;
  std::int32_t timeout_ms = 0;
  std::int32_t calm_period_ms = 0;
  std::ifstream file(session_timeout_path(work_dir));
  if (file >> saved_at_ms >> timeout_ms >> calm_period_ms &&
      saved_at_ms > now.millis - zkclient::AdaptiveTimeout::memory.millis()) {
    timeout->restore(Duration::millis(timeout_ms), Duration::millis(calm_period_ms));
  }
  std::error_code ignored;
  std::filesystem::remove(session_timeout_path(work_dir), ignored);
  return timeout;
}

void save_session_timeout(const std::string& work_dir, const zkclient::AdaptiveTimeout& timeout,
                          WallTime now) {
  if (work_dir.empty()) {
    return;
  }
  std::error_code ignored;
  std::filesystem::create_directories(work_dir, ignored);
  std::ofstream(session_timeout_path(work_dir)) << now.millis << ' ' << timeout.current().millis()
                                                << ' ' << timeout.calm_period().millis() << '\n';
}

}  // namespace synod::cli
