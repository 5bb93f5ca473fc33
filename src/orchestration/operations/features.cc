#include "orchestration/operations/features.h"

#include <algorithm>

#include "platform/json/value.h"

namespace synod::operations {
namespace {

void check_candidates(zkclient::Client& client, std::vector<std::string> paths,
                      const std::string& feature, const FeatureKnown& done) {
  if (paths.empty()) {
    return done(true);
  }
  const std::string path = std::move(paths.back());
  paths.pop_back();
  client.get_data(path, nullptr, [=, &client](const zkclient::Answer<zkclient::Data>& answer) {
    if (!answer && answer.error().code != zkwire::Code::no_node) {
      return done(Error{ErrorCode::unreachable, zkclient::to_string(answer.error())});
    }
    const json::Value candidate = json::parse(answer ? answer->data : "").value_or({});
    const bool knows = std::ranges::contains(candidate["features"].items(), json::Value(feature));
    knows || !answer ? check_candidates(client, paths, feature, done) : done(false);
  });
}

}  // namespace

void all_candidates_know(zkclient::Client& client, const std::string& election_path,
                         const std::string& feature, const FeatureKnown& done) {
  client.get_children(
      election_path, nullptr, [=, &client](zkclient::Answer<zkclient::Children> all) {
        if (!all) {
          return done(Error{ErrorCode::unreachable, zkclient::to_string(all.error())});
        }
        for (std::string& name : all->names) {
          name.insert(0, election_path + "/");
        }
        check_candidates(client, std::move(all->names), feature, done);
      });
}

}  // namespace synod::operations
