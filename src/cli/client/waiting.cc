#include "cli/client/waiting.h"

#include <algorithm>
#include <cstdio>

#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

constexpr Duration look_again_interval = Duration::millis(100);
constexpr Duration silence_max = Duration::seconds(3);

}  // namespace

void add_timeout_flag(Flags& flags, Duration* limit) {
  flags.duration(
      "timeout", limit,
      "stop waiting after this time and exit with 4; the operation continues. 0 is no limit");
}

bool Waiting::goes_on() {
  if (limit_ == Duration()) {
    return session_.wait(look_again_interval);
  }
  const Duration left = limit_ - elapsed();
  return left > Duration() && session_.wait(std::min(left, look_again_interval));
}

std::string Waiting::how_it_ended() const {
  return session_.interrupted() ? "interrupted" : "after " + span_in_words(elapsed().millis());
}

int Waiting::exit_code() const { return session_.interrupted() ? exit_failed : exit_timed_out; }

void Waiting::moved() { moved_at_ = session_.lane().now(); }

bool Waiting::is_due(std::string_view kind) const {
  return !kind.empty() && kind != told_ && session_.lane().now() - moved_at_ >= silence_max;
}

void Waiting::tell(const std::string& about, std::string_view kind, const std::string& reason) {
  if (!is_due(kind)) {
    return;
  }
  told_ = kind;
  stdio::println(" {}: waiting: {}", about, reason);
  std::fflush(stdout);
}

}  // namespace synod::cli
