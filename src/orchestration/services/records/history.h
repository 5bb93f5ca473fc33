// What apps were: the last 25 versions and 25 definitions of each, and those of a hundred that were
// taken down.
//
// Kept as the text that their records hold, and read when somebody asks: ten thousand apps have a
// quarter of a million versions.
//
// Errors   A text that cannot be read counts as nothing; it is left alone until the app changes.
// Threads  Confined to one Lane.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/core.h"
#include "platform/base/bytes.h"

namespace synod::services {

class History : public core::Past {
 public:
  // As the records have it, once this process leads.
  void take(const std::string& app, Bytes text);
  // Of all versions that were taken.
  std::int64_t newest_ms() const { return newest_ms_; }

  void remember(const core::StorePast& past);
  // The apps that are forgotten by now, for their records to go. Each is told once.
  std::vector<std::string> forget_the_oldest();
  // What the app's record is to hold.
  Bytes text_of(const std::string& app);
  std::size_t stored_size(const std::string& app) const {
    return apps_.contains(app) ? apps_.at(app).text.size() : 0;
  }

  std::vector<std::string> apps_in(const std::string& group) const override;
  std::vector<std::int64_t> times(const std::string& app) const override;
  core::Versions versions(const std::string& app) const override;

 private:
  struct Kept {
    Bytes text;
    std::vector<std::int64_t> times;  // the oldest first
    core::Versions unwritten;         // not in the text yet
  };

  std::map<std::string, Kept> apps_;
  std::set<std::pair<std::int64_t, std::string>> gone_;  // by when
  std::int64_t newest_ms_ = 0;
  // What was asked for last: whoever asks for one version asks for the next.
  mutable std::string read_;
  mutable core::Versions versions_;
};

}  // namespace synod::services
