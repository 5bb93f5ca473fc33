// Which namespace's share of the disk a pull counts for.
#include "orchestration/agent/images/images.h"

namespace synod::agent {

std::vector<Images::PullDirectory> Images::pull_directories() const {
  std::vector<PullDirectory> all;
  for (const auto& [key, pull] : pulls_) {
    for (const Asked& asked : pull->asked) {
      all.push_back({asked.container, asked.payer, pull->directory});
    }
  }
  return all;
}

void Images::add_layers(const Image& image, const std::string& payer) {
  for (const std::string& layer : image.layers) {
    if (layers_.insert(layer).second && on_stored_) {
      on_stored_(payer, options_.directory + "/layers/" + layer);
    }
  }
}

void Images::fail_pulls(
    const std::function<std::string(const std::string&, const std::string&)>& why) {
  std::vector<std::pair<Asked, std::string>> failing;
  for (const auto& [key, pull] : pulls_) {
    for (const Asked& asked : pull->asked) {
      if (std::string reason = why(asked.container, asked.payer); !reason.empty()) {
        failing.emplace_back(asked, std::move(reason));
      }
    }
  }
  for (const auto& [asked, reason] : failing) {
    cancel(asked.container);
    refuse({asked}, Error{ErrorCode::full, reason});
  }
}

}  // namespace synod::agent
