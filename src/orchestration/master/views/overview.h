// `/synod/v1/cluster`: the whole on one page, for people, the page and `synod status`.
//
// Source   docs/formats/cluster-view.md and console.md.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/conditions/condition.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/model/identity.h"
#include "orchestration/master/model/messages.h"
#include "orchestration/master/views/coordinators.h"
#include "orchestration/master/views/reports.h"
#include "platform/json/rows.h"

namespace synod::master {

// What people call an address: "127.0.0.1:5050" -> "m1".
using Names = std::map<std::string, std::string>;
// Of "m1=127.0.0.1:5050,c1=127.0.0.1:2181"; what is not of that form is left out.
Names names_from(const std::string& text);

// What the leading app scheduler reports.
struct AppHealth {
  struct App {
    std::string id;
    std::string state;  // Progressing, Degraded, Pending or Failed
    std::string reason;
    std::string message;
    bool is_down = false;  // no instance is ready
  };
  bool is_known = false;  // not without a scheduler
  std::vector<App> apps;  // those that are neither Healthy nor Stopped
  std::string trouble;    // why the scheduler could not be asked
  std::string overlay_failure = {};
  std::string firewall_failure = {};
  conditions::Conditions others = {};  // of jobs, routes and the scheduler's other kinds
};

// All that is shown, as it was at a moment. Nothing in it changes: any Lane may render it.
struct Moment {
  std::shared_ptr<const Picture> picture;
  std::shared_ptr<const Reports> reports;
  std::vector<CoordinatorView> coordinators;
  Identity self;
  Names names;
  std::shared_ptr<const AppHealth> apps = std::make_shared<const AppHealth>();
  std::vector<Problem> problems = {};  // of extensions
  std::vector<Extension::Warning> warnings = {};
};

std::string cluster_page(const Moment& moment, WallTime now);

// Only its members that say where servers and agents are.
std::string servers_page(const Moment& moment);

// The same as rows, for those who follow what changes: all but agents and tasks.
void cluster_rows(const Moment& moment, json::Rows& to);

// "14:02 UTC"
std::string clock_text(WallTime at);
// The same to the second: "14:02:09 UTC".
std::string exact_clock_text(WallTime at);

}  // namespace synod::master
