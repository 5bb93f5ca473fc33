// A volume operation as it is stored. A new leader continues from its step.
//
//   backup           stopping, copying (its client reads), resuming
//   restore, import  uploading (its client writes), stopping, committing, resuming
//   move             stopping, copying, committing, cleaning, resuming
//   remove           stopping, cleaning, committing, resuming
//
// Invariants  W1 Nothing is replaced or deleted before all new data is flushed on its agent.
//             W2 An app that was stopped for it is started again, also after a failure or without
//                its client, unless only part of its volumes was replaced.
// Source      docs/formats/volumes.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::services::volume_ops {

enum class Kind : std::uint8_t { backup, restore, import, move, remove };
enum class Step : std::uint8_t {
  uploading,
  stopping,
  copying,
  committing,
  cleaning,
  resuming,
  done
};

// One volume of one instance.
struct Part {
  std::uint32_t instance = 0;
  std::string kind = {};  // named or persistent
  std::string name = {};
  std::string file = {};  // of a restore: the member of the backup
  std::string from_agent = {};
  std::string from_path = {};
  std::string left_path = {};  // deleted there afterwards
  std::string to_agent = {};
  std::string to_path = {};
  std::string name_space = {};     // that it belongs to
  std::string user = {};           // who gets the files; empty: as in the archive
  bool keeps_other_users = false;  // only the files of the archive's own user change their owner
  bool needs_user = false;         // an agent that cannot change owners must not get the data
  bool sets_aside = false;         // the volume that it replaces
  std::string upload = {};         // the agent's id of it, once it is complete
  bool is_committed = false;
};

// The agent that has an instance's volumes; none if they are given up.
struct Site {
  std::uint32_t instance = 0;
  std::string agent_id;
  std::string agent_name;
};

struct Operation {
  std::string id;
  Kind kind = Kind::backup;
  Step step = Step::stopping;
  std::string app;    // empty: an import for no app
  std::string place;  // where its caller needs the permission
  std::string by;
  bool is_live = false;
  bool is_restricted = false;   // its caller is not trusted with root on the agents
  bool stops = false;           // the app must have no task
  std::uint32_t instances = 0;  // to start again
  std::int64_t stopped_ms = 0;  // names the app's stopped version
  std::vector<Part> parts;
  std::vector<Site> after;
  std::vector<std::string> notes;  // for its caller, once it has succeeded
  std::optional<Error> failure;
  bool is_half_done = false;
  std::int64_t ended_ms = 0;
};

// The znode @volumes.
struct Records {
  std::map<std::string, Operation> operations;  // by id
  std::map<std::string, std::int64_t> backups;  // by instance, "shop/db.1": when the last was made
};

const char* name_of(Kind kind);
const char* name_of(Step step);
std::optional<Kind> kind_named(std::string_view name);
// The step after its current one, if that has succeeded.
Step next_step(const Operation& operation);

Bytes encode(const Records& records);
Result<Records> decode_records(const Bytes& text);

// {"message", "kind"}: the kind decides a command's exit code.
json::Value failure_document(const Error& error);
// As the API shows it.
json::Value operation_document(const Operation& operation);

}  // namespace synod::services::volume_ops
