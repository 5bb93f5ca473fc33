#include "orchestration/agent/io/process_io.h"

#include <algorithm>

#include "orchestration/mesos/recordio.h"
#include "orchestration/mesos/v1/agent.pb.h"

namespace synod::agent {

namespace {

using ::mesos::v1::agent::ProcessIO;

constexpr Duration output_beat_interval = Duration::seconds(30);
constexpr std::size_t record_bytes = 64 << 10;

}  // namespace

ProcessOutput::ProcessOutput(ports::Lane& lane, std::unique_ptr<http::ResponseStream> stream,
                             mesos::Encoding encoding)
    : lane_(lane), stream_(std::move(stream)), encoding_(encoding) {
  beat_later();
}

ProcessOutput::~ProcessOutput() { lane_.cancel(heartbeat_); }

http::Response ProcessOutput::head(mesos::Encoding encoding) {
  http::Response head;
  head.headers.set("Content-Type", "application/recordio");
  head.headers.set("Message-Content-Type", mesos::media_type(encoding));
  return head;
}

void ProcessOutput::write(Written where, ByteView bytes) {
  while (!bytes.empty()) {
    const ByteView piece = bytes.substr(0, record_bytes);
    bytes.remove_prefix(piece.size());
    ProcessIO message;
    message.set_type(ProcessIO::DATA);
    message.mutable_data()->set_type(where == Written::output ? ProcessIO::Data::STDOUT
                                                              : ProcessIO::Data::STDERR);
    message.mutable_data()->set_data(std::string(piece));
    stream_->write_record(mesos::encode_record(mesos::encode(encoding_, message)));
  }
}

void ProcessOutput::beat_later() {
  heartbeat_ = lane_.after(output_beat_interval, scope_.wrap([this] {
    ProcessIO message;
    message.set_type(ProcessIO::CONTROL);
    message.mutable_control()->set_type(ProcessIO::Control::HEARTBEAT);
    message.mutable_control()->mutable_heartbeat()->mutable_interval()->set_nanoseconds(
        output_beat_interval.nanos());
    stream_->write_record(mesos::encode_record(mesos::encode(encoding_, message)));
    beat_later();
  }));
}

}  // namespace synod::agent
