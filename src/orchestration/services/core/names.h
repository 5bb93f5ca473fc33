// Names of apps and groups: "web", "team/web". Users write them with a slash in front, which is
// left out here; the group of all is "".
//
// An element is labels of a-z, 0-9 and - parted by dots, as names of hosts are.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace synod::services::core {

// What is wrong with it, for its author; nullopt: nothing.
std::optional<std::string> wrong_with_name(std::string_view name);

// "/a/b" as it is, "b" below `group`, "../c" beside it. Any text gives a name, perhaps a wrong one.
std::string absolute_name(std::string_view written, std::string_view group);

// The group that holds it; "" holds "web".
std::string group_of(std::string_view name);
// The last element.
std::string last_of(std::string_view name);
// Whether it lies somewhere below the group, or is it.
bool is_within(std::string_view name, std::string_view group);

// Of names in their order, those that lie below the group: they stand together, since '0' follows
// '/'. The group itself stands elsewhere; all are below "".
template <typename Names>
auto begin_below(Names& names, const std::string& group) {
  return group.empty() ? names.begin() : names.lower_bound(group + "/");
}
template <typename Names>
auto end_below(Names& names, const std::string& group) {
  return group.empty() ? names.end() : names.lower_bound(group + "0");
}

// Apps that carry runs of jobs are called "job.NAME-RUN". Users of apps neither see nor name them.
inline constexpr std::string_view run_prefix = "job.";
// Their label that names the job. Masters read it of their tasks
// (orchestration/master/views/visible.cc).
inline constexpr char job_label[] = "synod.job";

// One word for records and task ids: "team_web".
std::string as_word(std::string_view name);
std::string from_word(std::string_view word);
// Of "team_web.1.5f3a1c22-7" it is "team/web".
std::string app_of_task(std::string_view task_id);

}  // namespace synod::services::core
