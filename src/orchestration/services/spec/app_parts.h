// The parts of an app's JSON that only agents need: kept as text, with all defaults filled in, so
// that the same wish is the same text.
#pragma once

#include <optional>
#include <string>

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace mesos::v1 {
class CommandInfo;
class TaskInfo;
}  // namespace mesos::v1

namespace synod::services {

// Null, "", 0, false, and what is empty.
bool says_nothing(const json::Value& value);
// Fields that answers tell, and that mean nothing in a wish: "tasks", "deployments".
bool is_told_only(std::string_view field);

// The order of the others stays.
json::Value without_member(const json::Value& object, std::string_view name);
// Members in the order of their names, all the way down.
json::Value sorted(const json::Value& value);

// "" if there are none.
std::string health_checks_from(const json::Value& checks, std::size_t ports, Faults* faults);
std::string primary_check_from(const json::Value& check, std::size_t ports, Faults* faults);
std::string fetch_from(const json::Value& fetch, Faults* faults);
// The older form: bare addresses, unpacked if their names say so.
std::string fetch_from_uris(const json::Value& uris, Faults* faults);

// How long an instance that others replace runs on after it was taken off the lists: the label
// `discovery.drain` ("5s", "500ms", "2" are seconds), else 2 s where the app has ports. Nullopt:
// the label says no time, or more than an hour.
std::optional<Duration> lingers_of(const core::App& app);
// Of any such label.
std::optional<Duration> labelled_time(const core::App& app, const std::string& name,
                                      Duration otherwise);

// Precondition: `text` is of the above.
void fill_health_checks(const std::string& text, const std::vector<std::uint32_t>& ports,
                        ::mesos::v1::TaskInfo* task);
// As a serialized HealthCheck; "" of "".
std::string primary_check_message(const std::string& text, const std::vector<std::uint32_t>& ports);
// When the first startup probe is made: at once, unless the check asks for a delay. `text` may be
// "".
Duration startup_probe_delay(const std::string& text);
void fill_fetch(const std::string& text, ::mesos::v1::CommandInfo* target);

}  // namespace synod::services
