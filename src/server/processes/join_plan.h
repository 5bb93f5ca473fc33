// What `synod join` makes of this machine: an agent of a cluster that is there, and with it, if
// wanted, one of its coordinators, masters and service schedulers.
//
// Two ways lead there from the same plan: the units of the package read `settings` and the zoo.cfg,
// and where there are none `synod join` keeps `processes` running itself.
#pragma once

#include <string>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"
#include "server/processes/up_plan.h"

namespace synod::cli {

struct JoinWishes {
  std::string own_address = {};  // of this machine, where the others reach it
  std::string path = "/mesos";
  bool coordinator = false;
  std::string tls = {};         // our certificate
  std::string login_path = {};  // the file with the login of the masters' registry
  std::string data_dir = {};    // of the coordinator
  std::string zoo_config = {};  // the file to be written for it
  bool admits_tasks = true;     // the coordinator, by their identity
  // The file of the ensemble's coordinator that this machine has already; it stays as it is.
  std::string own_zoo_config = {};
  std::uint32_t server_id = 1;    // unless the members have a line for it
  std::string super_digest = {};  // of the ensemble's super user
  std::string node_file = {};     // of a node that follows the node controller
  std::string overlay = {};
  std::string subnet = {};     // empty: it follows from the address
  std::string directory = {};  // for processes of our own: below it they keep their state
};

struct JoinPlan {
  std::string zk;            // zk://host:port,.../mesos
  std::string settings;      // NAME=value lines, for the units
  std::string agent;         // host:port where this machine's answers
  bool coordinator = false;  // one runs here, and a master and a scheduler
  std::string zoo_config;    // the content to be written; empty: none, or it is there
  std::uint32_t number = 0;  // of its coordinator
  UpPlan own;                // the processes, if they are ours to keep
};

// user:password by which masters and schedulers close their nodes to others: whoever may add a
// coordinator can tell it, and nobody from what zoo.cfg says of the super user.
std::string registry_login(const std::string& super);
// For a cluster whose super user's password is lost: a new one that has the same registry_login().
std::string super_for_login(const std::string& login, const std::string& secret);

// `program` is the path of this binary.
JoinPlan plan_join(JoinWishes wishes, coordinator::ZooConfig members, const std::string& program);

}  // namespace synod::cli
