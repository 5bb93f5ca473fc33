#include "network/dataplane/tcp_relay.h"

#include "platform/ports/sockets/tcp_controls.h"

namespace synod::dataplane {
namespace {

constexpr std::size_t relay_buffer_max = 256 << 10;

}  // namespace

TcpRelay::TcpRelay(const proxy::Cluster& cluster, proxy::LossWatch& losses,
                   const proxy::Destination& to, std::unique_ptr<ports::Stream> caller,
                   const std::string& from, names::calls::Sink& counts, std::function<void()> ended)
    : lane_(cluster.lane),
      losses_(losses),
      app_(to.app),
      ended_(std::move(ended)),
      carried_(cluster.lane, counts, to.app),
      dialer_(cluster, to, [this](Result<proxy::Dialed> dialed) { on_dialed(std::move(dialed)); }) {
  caller_.stream = std::move(caller);
  carried_.called_by(from);
}

// The caller is not read before, so that nothing of what it sends has to be kept.
void TcpRelay::on_dialed(Result<proxy::Dialed> dialed) {
  if (!dialed) {
    carried_.refuse();
    return ended_();
  }
  carried_.set_trial(dialed->instance.trial);
  instance_.stream = std::move(dialed->stream);
  instance_.stream->attach(lane_, instance_);
  caller_.stream->attach(lane_, caller_);
  watch_ = losses_.watch(app_, dialed->instance, *instance_.stream);
  // The relay answers the instance's probes, so it must notice itself that a caller has vanished.
  if (!ports::is_loopback(caller_.stream->peer().address)) {
    ports::keep_alive(*caller_.stream);
  }
}

void TcpRelay::Side::on_bytes(ByteView bytes) {
  if (other().is_closed) {
    return;
  }
  other().stream->write(Bytes(bytes));
  is_caller() ? owner.carried_.from_caller(bytes) : owner.carried_.from_instance(bytes);
  if (other().stream->buffered() > relay_buffer_max) {
    stream->pause_reading();
  }
}

void TcpRelay::Side::on_drained() {
  other().is_closed ? stream->close() : other().stream->resume_reading();
}

void TcpRelay::Side::on_eof() {
  has_eof = true;
  is_caller() ? owner.carried_.caller_is_silent() : owner.carried_.end();
  if (!other().is_closed) {
    other().stream->shutdown_write();
  }
}

void TcpRelay::Side::on_closed(const Error& reason) {
  is_closed = true;
  if (other().is_closed) {
    owner.ended_();
  } else if (proxy::is_loss(reason) && !has_eof) {
    ports::reset(*other().stream);  // an end of file would pass for the end of the data
  } else if (other().stream->buffered() == 0) {
    other().stream->close();
  } else {
    // close() would drop what a slow reader has not taken within seconds: on_drained() does it.
    other().stream->resume_reading();
  }
}

}  // namespace synod::dataplane
