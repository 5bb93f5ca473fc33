// Reads that a client sent before a write and that are unanswered when the write leaves for the
// log.
//
// A read must show what its own session wrote before it and nothing that it wrote behind it. The
// write need not wait for that: it takes the reads along, as far as the engine, and whoever comes
// first answers them: the Edge when everything before them is answered, or the applier just before
// it applies the write.
//
// Only small answers are promised this way, because the client cannot slow them down by not
// reading: getData, exists and getChildren without a watch. Others hold the writes behind them
// back. Should another client make such an answer a large one meanwhile, there is none, and the
// connection ends.
//
// Source   CommitProcessor of Apache ZooKeeper: writes go on to the leader past unanswered reads.
// Threads  Values and pure functions; the caller holds ports::Gate for reading.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "coordination/zkwire/frame.h"
#include "coordination/znode/reads.h"
#include "platform/base/bytes.h"

namespace synod::coordinator {

struct EarlyRead {
  zkwire::RequestHeader header;
  Bytes body;
};
struct EarlyReads {
  std::uint64_t first = 0;  // the connection's number of the first one; the others follow it
  std::vector<EarlyRead> reads;
};
using SharedEarlyReads = std::shared_ptr<const EarlyReads>;

// A read is promised an answer if that and all that its client has asked for and that is unanswered
// are together not above this: then no write of its own can make it larger.
inline constexpr std::size_t early_answer_size_bytes_max = 64U << 10;

// What such a read's answer takes with the state as it is, about; 0 if it is none.
std::size_t early_answer_size(const znode::State& state, const zkwire::RequestHeader& header,
                              ByteView body);
// Its answer, a whole frame. Precondition: early_answer_size() is not 0 for it, or was not.
Bytes answer_early(const znode::State& state, const zkwire::RequestHeader& header, ByteView body,
                   const znode::Reader& reader);
// Those of all; one that has grown far beyond what was promised is left empty.
std::vector<Bytes> answer_early(const znode::State& state, const EarlyReads& reads,
                                const znode::Reader& reader);

// exists, getData, getChildren and getChildren2, but for their watches.
znode::ReadResult read_path(const znode::State& state, zkwire::OpCode op, const std::string& path,
                            const znode::Reader& reader);
// getData without a watch, which is most of what a coordination service does: from the frame and
// the tree without anything in between, behind what `out` holds. False: anything else.
bool append_plain_read(Bytes& out, const znode::State& state, const zkwire::RequestHeader& header,
                       ByteView body, const znode::Reader& reader);

}  // namespace synod::coordinator
