// Apps as Marathon's JSON has them.
//
// Source   Marathon 1.10: app.raml, AppNormalization.scala, AppValidation.scala.
// Errors   Every field is honoured, or a fault names it; what says nothing (null, "", 0, false, an
//          empty list) may stand in any field, since exports are full of it.
// Threads  plain functions.
#pragma once

#include <string>
#include <vector>

#include "orchestration/services/core/types.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::services {

struct Fault {
  std::string path;  // "/constraints(0)"; "/" is the app itself
  std::string text;
  bool form = false;  // a wrong type or range, not a broken rule
  bool is_unknown_field = false;
  std::string allowed = {};  // the values that it may have: "tcp, udp"
};
using Faults = std::vector<Fault>;
// Of one request: nobody reads more.
inline constexpr std::size_t faults_told_max = 100;

// "constraints(0) UNIQUE does not accept a value; ...", for people.
std::string in_words(const Faults& faults);

// What an app is before anything is said of it.
core::App new_app();

// `app` as the JSON makes it: a field that is given is replaced whole, others stay. An id without a
// slash in front lies in `group`. JSON that holds more than an app may is not read. Whether the
// whole can be run only check_app() says.
core::App changed_by(core::App app, const json::Value& json, const std::string& group,
                     Faults* faults);
// The same without the limits: for what was accepted once.
core::App restored_from(core::App app, const json::Value& json, Faults* faults);

void check_app(const core::App& app, Faults* faults);
// The same without the limits (app_limits.h): for what was accepted once.
void check_rules(const core::App& app, Faults* faults);

// A whole new app; its faults are the error.
Result<core::App> app_from_json(const json::Value& json);

// As users see it, without its version and what is counted.
json::Value app_to_json(const core::App& app);
// The same without the members of `upgradeStrategy` that Marathon does not know.
json::Value app_without_canary(const core::App& app);

}  // namespace synod::services
