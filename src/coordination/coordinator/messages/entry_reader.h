// What a chosen entry of the log asks of the state: commands, in order. The same on a replica and
// where a log is replayed without one.
//
//   for (EntryReader reader(entry); !reader.at_end();) {
//     const Result<const znode::Command*> command = reader.next();
//     ...
//
// Errors  Bytes that no leader of ours writes are malformed: the rest of the entry changes nothing,
//         on every replica.
// Memory  Points into the entry, which outlives it.
#pragma once

#include <optional>

#include "coordination/paxos/events.h"
#include "coordination/znode/command.h"
#include "platform/base/result.h"

namespace synod::coordinator {

class EntryReader {
 public:
  explicit EntryReader(const paxos::Entry& entry);

  const znode::BatchHeader& header() const;
  bool at_end() const;
  // Valid until the next call. Precondition: !at_end().
  Result<const znode::Command*> next();

 private:
  std::optional<znode::Command> open_;  // of a new zxid epoch
  std::optional<Error> malformed_;
  std::optional<znode::BatchReader> batch_;
  bool done_ = false;
  znode::BatchHeader no_header_;
};

}  // namespace synod::coordinator
