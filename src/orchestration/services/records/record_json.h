// What is stored of apps, deployments, past versions and groups, as JSON.
//
// Source   docs/formats/services.md.
// Errors   unsupported for a document of a later format; malformed or invalid_argument for one that
//          cannot be read.
// Threads  plain functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::services {

// All that is kept of an app but its version: Marathon's fields and our own.
json::Value stored_app(const core::App& app);
Result<core::App> app_from_stored(const json::Value& json);
// What `upgradeStrategy` has beyond Marathon's lies beside the stored app, where earlier releases
// ignore it: the members PREFIXcanary and PREFIXupgrade of `json`.
void write_upgrade_beside(const core::App& app, const std::string& prefix, json::Value* json);
void read_upgrade_beside(const json::Value& json, const std::string& prefix, core::App* app);

// `blocks`: names of the documents in which its other instances are.
std::string record_to_json(const core::Record& record, const std::vector<std::string>& blocks = {});
Result<core::Record> record_from_json(const std::string& text,
                                      std::vector<std::string>* blocks = nullptr);
std::string instances_to_json(const std::vector<core::Instance>& instances);
Result<std::vector<core::Instance>> instances_from_json(const std::string& text);

// What the app itself takes. `former`: what it replaces, which the record holds as well until the
// change is rolled out.
std::size_t record_size_of(const core::App& app, const core::App* former);
// For its author, if that is more than an app may have; nullopt: it is not.
std::optional<std::string> wrong_with_size(const core::App& app, const core::App* former);

std::string plan_to_json(const core::Plan& plan);
Result<core::Plan> plan_from_json(const std::string& text);
json::Value steps_to_json(const core::Plan& plan);
std::vector<std::vector<core::Action>> steps_from_json(const json::Value& json);

// What an app was: the newest version whole, of each older one what differs from the next.
// The text with more versions, the oldest of these first. versions_to_keep says which
// stay. Where they would not fit into `size_max` bytes, the oldest are left out, but never the
// newest. `text` may be "" or of an earlier release.
std::string past_with(const std::string& text, const core::Versions& more, std::size_t size_max);
Result<core::Versions> past_from_json(const std::string& text);

std::string group_to_json(const core::GroupVersions& versions);
Result<core::GroupVersions> group_from_json(const std::string& text);

// Earlier releases kept all groups in one document, whole for each of the last 25 changes. What
// each of them was, by name.
Result<std::map<std::string, core::GroupVersions>> old_groups_from_json(const std::string& text);

}  // namespace synod::services
