// Compares the apps' processes that really run with what their user wants, and with what master and
// scheduler list.
//
// Each answers in sentences; none is all is well. That may take a while after faults and wishes, so
// these are asked once all is calm. judge_ends() holds at all times.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"
#include "sim/resources/app_user.h"
#include "sim/resources/witness.h"

namespace synod::sim::resources {

// Each app has exactly its instances, nothing runs that nobody wants, and what was to run once has.
std::vector<std::string> compare_wanted(const std::vector<RunRecord>& runs,
                                        const std::vector<Wish>& wishes);

// `state`: of the leading master. What it lists as alive is what runs, the framework's tasks too.
std::vector<std::string> compare_listed(const std::vector<RunRecord>& runs,
                                        const json::Value& state);

// `apps`: /v2/apps of the leading scheduler.
std::vector<std::string> compare_apps(const std::vector<RunRecord>& runs,
                                      const std::vector<Wish>& wishes, const json::Value& apps);

// Nothing was ended that was wanted all the time, and nothing ran again that was to run once.
// Precondition: no agent was given up, and nobody emptied the registry.
std::vector<std::string> judge_ends(const std::vector<RunRecord>& runs,
                                    const std::vector<Wish>& wishes);

// Two instances with one stable identity never ran at once, whoever was given up.
std::vector<std::string> judge_identities(const std::vector<RunRecord>& runs,
                                          const std::vector<Wish>& wishes);

}  // namespace synod::sim::resources
