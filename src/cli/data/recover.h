// `synod data recover`, and what `synod restore` shares with it: a coordinator's directories made
// anew from a state.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordination/coordinator/journal/offline.h"
#include "platform/base/result.h"
#include "platform/json/value.h"
#include "platform/machine/machine.h"

namespace synod::cli {

// "1,2,3"; the one alone if the text is empty. invalid_argument otherwise.
Result<std::vector<NodeId>> parse_members(const std::string& text, NodeId self);

// Ends the sessions, raises the zxid_epoch, and draws a cluster id and an incarnation for each.
coordinator::Refounding found_anew(machine::Machine& machine, coordinator::Replayed& replayed,
                                   const std::vector<NodeId>& members);

// The same for a state that goes on as it is.
coordinator::Refounding found_members(machine::Machine& machine,
                                      const std::vector<NodeId>& members);

// For the members but `self`, a directory each (`<directory>.member-N<suffix>` with log, snapshots,
// myid), to be moved to where its server will run.
Status write_other_members(machine::Machine& machine, const std::string& directory,
                           coordinator::Replayed& replayed, const coordinator::Refounding& founding,
                           NodeId self, const std::string& suffix);
void say_where_to_move(const std::string& path);

// Makes the next app scheduler wait for nodes with newer volumes, even if the state has no app.
// `path`: the masters' znode. See `@replicated:search` in docs/formats/volumes.md.
Status await_nodes(znode::State& state, const std::string& path, WallTime now);

struct RecoverOptions {
  std::int64_t id = 0;  // 0: as the log says
  std::string members;
  bool yes = false;
  bool starts_it = false;         // the caller starts the server
  std::string masters_path = {};  // their znode; empty: not known
};

// `directory` is dataDir. The exit code.
Result<int> recover_data(machine::Machine& machine, const std::string& directory,
                         const coordinator::DataPlace& place, const RecoverOptions& options);

std::string zxid_text(Zxid zxid);
// "2026-11-22T21:05:00Z"; "unknown" for 0.
std::string time_text(WallTime time);

}  // namespace synod::cli
