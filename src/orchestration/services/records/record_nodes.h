// How the nodes of records are called, beside those of apps.
//
// Source   docs/formats/services.md.
#pragma once

#include <string_view>

namespace synod::services {

// What is no app.
inline constexpr std::string_view plan_prefix = "@plan.";
inline constexpr std::string_view past_prefix = "@past.";
inline constexpr std::string_view group_prefix = "@group.";
inline constexpr std::string_view old_groups_node = "@groups";  // of earlier releases: all in one
inline constexpr std::string_view part_prefix = "@part.";
inline constexpr std::string_view intent_prefix = "@intent.";
inline constexpr std::string_view job_prefix = "@job.";
inline constexpr std::string_view ensemble_prefix = "@ensemble.";
inline constexpr std::string_view route_prefix = "@route.";
inline constexpr std::string_view apply_prefix = "@apply:";
inline constexpr std::string_view project_prefix = "@project:";
inline constexpr std::string_view hosts_node = "@hosts";
inline constexpr std::string_view rebalancing_node = "@rebalancing";
inline constexpr std::string_view volumes_node = "@volumes";
inline constexpr std::string_view volume_prefix = "@volume:";
inline constexpr std::string_view catalog_node = "@catalog";
// A record that lies in parts. Its format is above all that have been: releases that do not know of
// parts leave it alone.
inline constexpr std::string_view in_parts = R"({"format":1000,"parts":[)";

}  // namespace synod::services
