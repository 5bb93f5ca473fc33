#include "coordination/zkdata/log_writer.h"

#include "coordination/zkdata/file_format.h"
#include "coordination/zkwire/jute.h"

namespace synod::zkdata {

Bytes log_header() {
  zkwire::JuteWriter out;
  out.i32(log_magic);
  out.i32(file_version);
  out.i64(0);  // dbid
  return out.take();
}

void append_entry(ByteView transaction, Bytes& log) {
  zkwire::JuteWriter out(std::move(log));
  out.i64(checksum_after(1, transaction));
  out.string(transaction);
  log = out.take();
  log.push_back(end_of_entry);
}

}  // namespace synod::zkdata
