// Entries in the coordination service for programs that look there for others: Curator and Spring,
// Finagle's server sets, SmartStack's Nerve. Which of them an app has its labels say:
//
//   discovery.zookeeper=/services   /services/web.shop/TASK          Curator, Spring Cloud
//   discovery.serverset=/PATH       /PATH/web.shop/member_NUMBER     Finagle, Prometheus, Aurora
//   discovery.nerve=/PATH           /PATH/web.shop/TASK              Nerve
//
// Source   Curator 5, ServiceInstance and UriSpec; Spring Cloud Zookeeper 4, ZookeeperInstance;
//          Twitter commons, ServerSet; SmartStack, Nerve.
// Purity   Functions of their arguments.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "network/names/core/table.h"
#include "platform/base/bytes.h"

namespace synod::names {

// Where Curator's users have their services unless they say otherwise.
inline constexpr char usual_root[] = "/services";
// Of one app; those of further instances are left out.
inline constexpr std::size_t registrations_max = 2000;

// Paths and what they hold: one for each instance that serves, in each form that is wanted.
std::map<std::string, Bytes> registrations_of(const core::Row& row);
// The folders that the labels name.
std::vector<std::string> roots_of(const core::App& app);
// Whether a path may be one: absolute, without empty names, "." and "..".
bool is_root(const std::string& path);

}  // namespace synod::names
