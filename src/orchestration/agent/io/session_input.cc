#include "orchestration/agent/io/session_input.h"

#include "orchestration/agent/io/session.h"
#include "orchestration/mesos/v1/agent.pb.h"

namespace synod::agent {

namespace {

using OperatorCall = ::mesos::v1::agent::Call;
using ::mesos::v1::agent::ProcessIO;

// Above this the client is not read from.
constexpr std::size_t input_waiting_max = 256 << 10;

}  // namespace

SessionInput::SessionInput(http::Responder responder, mesos::Encoding encoding, Find find,
                           std::function<void()> done)
    : responder_(std::move(responder)),
      body_(responder_.body()),
      encoding_(encoding),
      find_(std::move(find)),
      done_(std::move(done)) {
  responder_.on_closed(scope_.wrap([this] { done_(); }));
  body_.read(scope_.wrap([this](ByteView piece) { take(piece); }),
             scope_.wrap([this] { answer(200, ""); }));
}

void SessionInput::take(ByteView piece) {
  std::vector<Bytes> records;
  const Status fed = records_.feed(piece, records);
  for (const Bytes& record : records) {
    if (!take_record(record)) {
      return;
    }
  }
  if (!fed) {
    answer(400, fed.error().message);
  } else if (session_ != nullptr && session_->input_waiting() > input_waiting_max) {
    body_.pause();
  }
}

bool SessionInput::take_record(ByteView record) {
  OperatorCall call;
  if (const Status read = mesos::decode(encoding_, record, call); !read) {
    return answer(400, "Failed to parse a record into Call: " + read.error().message);
  }
  const auto& input = call.attach_container_input();
  if (call.type() != OperatorCall::ATTACH_CONTAINER_INPUT) {
    return answer(400, "Expecting calls of type ATTACH_CONTAINER_INPUT");
  }
  if (session_ != nullptr) {
    if (input.type() != OperatorCall::AttachContainerInput::PROCESS_IO) {
      return answer(400, "Expecting 'attach_container_input.type' to be PROCESS_IO");
    }
    take_io(input.process_io());
    return true;
  }
  if (input.type() != OperatorCall::AttachContainerInput::CONTAINER_ID) {
    return answer(400, "Expecting the first 'attach_container_input.type' to be CONTAINER_ID");
  }
  const Found found = find_(input.container_id());
  if (found.session == nullptr) {
    return answer(found.status, found.why);
  }
  session_ = found.session;
  session_->on_input_taken(scope_.wrap([this] { body_.resume(); }));
  session_->when_over(scope_.wrap([this] { answer(200, ""); }));
  return true;
}

void SessionInput::take_io(const ProcessIO& io) {
  if (io.type() == ProcessIO::DATA && io.data().type() == ProcessIO::Data::STDIN) {
    if (io.data().data().empty()) {
      session_->end_input();
    } else {
      session_->write_input(io.data().data());
    }
  } else if (io.type() == ProcessIO::CONTROL &&
             io.control().type() == ProcessIO::Control::TTY_INFO) {
    const auto& size = io.control().tty_info().window_size();
    // Without a terminal there is nothing to do: Mesos' clients tell the size all the same.
    (void)session_
        ->resize(
            {static_cast<std::uint16_t>(size.rows()), static_cast<std::uint16_t>(size.columns())})
        .has_value();
  }
}

bool SessionInput::answer(int status, const std::string& text) {
  responder_.respond(http::text_response(status, text));
  done_();
  return false;
}

}  // namespace synod::agent
