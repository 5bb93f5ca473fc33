#include "orchestration/jvm/leader.h"

#include <fstream>

#include "coordination/election/address.h"

namespace synod::jvm {
namespace {

constexpr std::uint16_t master_port = 5050;
constexpr Duration session_timeout = Duration::seconds(10);
constexpr std::string_view spark_prefix = "mesos://";
constexpr std::string_view file_prefix = "file://";

Result<std::string> first_line_of(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  if (!std::getline(file, line)) {
    return Error{ErrorCode::invalid_argument, "the master's address cannot be read from " + path};
  }
  line.erase(line.find_last_not_of(" \t\r") + 1);
  return line;
}

}  // namespace

Result<Master> parse_master(const std::string& given) {
  std::string text = given;
  if (text.starts_with(file_prefix)) {
    SYNOD_TRY_ASSIGN(text, first_line_of(text.substr(file_prefix.size())));
  }
  if (text.starts_with(spark_prefix)) {
    text.erase(0, spark_prefix.size());
  }
  if (text.starts_with("zk://")) {
    SYNOD_TRY_ASSIGN(auto detector, election::detector_options(text, session_timeout));
    return Master(std::move(detector));
  }
  if (text.empty() || text == "local" || text == "localquiet") {
    return Error{
        ErrorCode::invalid_argument,
        "\"" + text + "\" is not a master address: give host:port or zk://host:port,.../path"};
  }
  SYNOD_TRY_ASSIGN(auto address, ports::parse_host_port(text, master_port));
  return Master(std::move(address));
}

LeaderWatch::LeaderWatch(ports::Lane& lane, ports::Network& network, const Master& master,
                         Changed changed)
    : changed_(std::move(changed)) {
  if (const auto* address = std::get_if<ports::HostPort>(&master)) {
    lane.after(Duration(), scope_.wrap([this, address = *address] { changed_(address); }));
    return;
  }
  detector_ = std::make_unique<election::Detector>(
      lane, network, std::get<election::DetectorOptions>(master),
      [this](const std::optional<election::Leader>& leader) {
        if (const auto address =
                leader ? election::candidate_address(leader->data) : std::nullopt) {
          changed_(*address);
        }
      });
}

void LeaderWatch::refresh() {
  if (detector_ != nullptr) {
    detector_->refresh();
  }
}

}  // namespace synod::jvm
