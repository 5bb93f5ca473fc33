// One app of GET /synod/v1/services as JSON text, a portion of its instances at a time. The rows of
// 10,000 instances take most of a second, and the scheduler's session would expire meanwhile.
//
// An app with few instances is one portion, and so shows one moment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "orchestration/services/marathon/console/views_console.h"
#include "platform/base/bytes.h"

namespace synod::services {

class AppDetails {
 public:
  static constexpr std::size_t portion_rows = 250;

  struct Shown {
    bool output = false;  // to those who may read the app
    bool runs = false;    // of each instance
  };

  // `head` is the app's object without "tasks" and "rollout".
  AppDetails(json::Value head, Shown shown) : head_(std::move(head)), shown_(shown) {}

  // False after the last portion. `entry` is null if the app has gone since the first.
  bool append(const core::Core::Entry* entry, const Surroundings& around, Instant now, Bytes& text);

 private:
  enum class Part : std::uint8_t { head, tasks, pairs };

  std::string text_of(const json::Value& value) const;
  void open_list(const json::Value& object, const char* name, Part part, Bytes& text);
  void append_row(std::uint32_t key, const json::Value& row, Bytes& text);
  bool append_tasks(const core::Core::Entry& entry, const Surroundings& around, Instant now,
                    Bytes& text);
  bool append_pairs(const core::Core::Entry& entry, const Surroundings& around, Bytes& text);

  json::Value head_;
  Shown shown_;
  Part part_ = Part::head;
  std::optional<std::uint32_t> last_;  // the key of the open list's last row
};

}  // namespace synod::services
