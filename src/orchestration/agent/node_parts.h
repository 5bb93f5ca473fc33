// What Node keeps on the journal Lane. Included by Node's own files only.
#pragma once

#include "orchestration/agent/node.h"
#include "orchestration/agent/runner/identity_copy.h"

namespace synod::agent {

// Owned jointly by the Node and the tasks it posts; the last of them runs on the journal Lane.
struct Node::JournalHome {
  std::unique_ptr<ports::DirectoryLock> lock;
  std::unique_ptr<JournalWriter> writer;
  std::unique_ptr<IdentityCopy> identity;  // nullptr unless Options::keeps_identity
};

struct Node::Opened {
  Status status;
  std::unique_ptr<ports::DirectoryLock> lock;
  std::unique_ptr<storage::RecordJournal> journal;
  std::vector<Bytes> records;
  std::unique_ptr<IdentityCopy> identity;
  containerizer::Cgroups cgroups;
  bool masters_only = false;
  std::string labels;         // node_labels_file
  std::string open_to;        // containerizer::open_to_file; empty: no master has said it
  std::string executor_keys;  // containerizer::executor_key_file; empty: there is none yet
};

}  // namespace synod::agent
