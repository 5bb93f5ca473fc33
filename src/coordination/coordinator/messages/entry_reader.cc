#include "coordination/coordinator/messages/entry_reader.h"

#include <utility>

#include "coordination/paxos/membership.h"

namespace synod::coordinator {

EntryReader::EntryReader(const paxos::Entry& entry) {
  ByteView bytes;
  switch (entry.kind) {
    case paxos::EntryKind::open:
      open_.emplace();
      open_->request = znode::OpenEpoch{};
      return;
    case paxos::EntryKind::readmit: done_ = true; return;
    case paxos::EntryKind::batch: bytes = *entry.value; break;
    case paxos::EntryKind::membership: {
      // The change itself is for paxos; what stands behind it is the write of a client's reconfig.
      paxos::Membership members;
      if (!paxos::decode_change(*entry.value, members, bytes) || bytes.empty()) {
        done_ = true;
        return;
      }
      break;
    }
  }
  Result<znode::BatchReader> batch = znode::BatchReader::begin(bytes);
  if (batch) {
    batch_ = std::move(batch).value();
  } else {
    malformed_ = batch.error();
  }
}

const znode::BatchHeader& EntryReader::header() const {
  return batch_.has_value() ? batch_->header() : no_header_;
}

bool EntryReader::at_end() const { return done_ || (batch_.has_value() && batch_->at_end()); }

Result<const znode::Command*> EntryReader::next() {
  if (open_.has_value()) {
    done_ = true;
    return &*open_;
  }
  if (malformed_.has_value()) {
    done_ = true;
    return *malformed_;
  }
  Result<const znode::Command*> command = batch_->next();
  done_ = !command;
  return command;
}

}  // namespace synod::coordinator
