#include "orchestration/services/marathon/console/app_details.h"

#include "orchestration/services/marathon/reach.h"

namespace synod::services {

std::string AppDetails::text_of(const json::Value& value) const {
  return json::to_string(shown_.output ? with_output(value) : without_output(value));
}

// As the last member of `object`, which stays open too.
void AppDetails::open_list(const json::Value& object, const char* name, Part part, Bytes& text) {
  text += text_of(object);
  text.back() = ',';
  text.append("\"").append(name).append("\":[");
  part_ = part;
  last_.reset();
}

void AppDetails::append_row(std::uint32_t key, const json::Value& row, Bytes& text) {
  text.append(last_ ? "," : "").append(text_of(row));
  last_ = key;
}

bool AppDetails::append_tasks(const core::Core::Entry& entry, const Surroundings& around,
                              Instant now, Bytes& text) {
  auto next = last_ ? entry.instances.upper_bound(*last_) : entry.instances.begin();
  for (std::size_t rows = 0; rows < portion_rows && next != entry.instances.end(); ++rows, ++next) {
    json::Value row = instance_row(entry, next->second, around, now);
    if (shown_.runs) {
      row.set("runs", runs_view(entry, next->second, around));
    }
    append_row(next->first, row, text);
  }
  return next != entry.instances.end();
}

bool AppDetails::append_pairs(const core::Core::Entry& entry, const Surroundings& around,
                              Bytes& text) {
  auto next = last_ ? entry.places.upper_bound(*last_) : entry.places.begin();
  for (std::size_t rows = 0; rows < portion_rows && next != entry.places.end(); ++rows, ++next) {
    append_row(*next, rollout_pair(entry, *next, around), text);
  }
  return next != entry.places.end();
}

bool AppDetails::append(const core::Core::Entry* entry, const Surroundings& around, Instant now,
                        Bytes& text) {
  if (part_ == Part::head) {
    open_list(head_, "tasks", Part::tasks, text);
  }
  if (part_ == Part::tasks) {
    if (entry != nullptr && append_tasks(*entry, around, now, text)) {
      return true;
    }
    text += R"(],"rollout":)";
    const json::Value rollout = entry == nullptr ? json::Value() : rollout_view(*entry, around);
    if (rollout.is_null()) {
      text += "null}";
      return false;
    }
    open_list(rollout, "pairs", Part::pairs, text);
  }
  if (entry != nullptr && append_pairs(*entry, around, text)) {
    return true;
  }
  text += "]}}";
  return false;
}

}  // namespace synod::services
