// What a proxy or a pool needs of a TCP connection beyond Stream. Streams that are no sockets do
// without.
//
// Threads  As the Stream, which must be attached.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "platform/base/instant.h"
#include "platform/ports/stream.h"

namespace synod::ports {

class TcpControls {
 public:
  virtual ~TcpControls() = default;
  virtual void reset() = 0;
  virtual void keep_alive(Duration idle, Duration interval, int probes) = 0;
  virtual void limit_stalls(Duration limit) = 0;
  virtual std::size_t unacknowledged() const = 0;
  virtual void limit_reads(std::uint32_t bytes) = 0;
  virtual std::optional<Duration> silence() const = 0;
  virtual bool has_outdated_certificates() const = 0;
};

// Drops what is queued and sends RST. The handler's on_closed follows, with ErrorCode::unreachable.
inline void reset(Stream& stream) {
  auto* const tcp = dynamic_cast<TcpControls*>(&stream);
  tcp != nullptr ? tcp->reset() : stream.close();
}

// After `idle` without traffic the kernel probes the peer. If none of six probes is answered, the
// Stream ends with ErrorCode::timed_out.
inline void keep_alive(Stream& stream, Duration idle = Duration::seconds(30),
                       Duration interval = Duration::seconds(10)) {
  if (auto* const tcp = dynamic_cast<TcpControls*>(&stream)) {
    tcp->keep_alive(idle, interval, 6);
  }
}

// The Stream ends with ErrorCode::timed_out if the peer takes nothing of what was written for this
// long, be it lost or only slow. Probes do not notice that: none is sent while bytes are under way.
inline void limit_stalls(Stream& stream, Duration limit) {
  if (auto* const tcp = dynamic_cast<TcpControls*>(&stream)) {
    tcp->limit_stalls(limit);
  }
}

// How many of the last bytes written the peer's kernel has not confirmed; 0 if that is not known.
inline std::size_t unacknowledged(const Stream& stream) {
  const auto* const tcp = dynamic_cast<const TcpControls*>(&stream);
  return tcp != nullptr ? tcp->unacknowledged() : 0;
}

// No call of on_bytes gets more from now on, or more than 1 KiB if that is larger.
inline void limit_reads(Stream& stream, std::uint32_t bytes) {
  if (auto* const tcp = dynamic_cast<TcpControls*>(&stream)) {
    tcp->limit_reads(bytes);
  }
}

// Whether the peer's kernel has acknowledged anything within this time, be it a probe.
inline bool was_heard_within(const Stream& stream, Duration time) {
  const auto* const tcp = dynamic_cast<const TcpControls*>(&stream);
  const auto silence = tcp != nullptr ? tcp->silence() : std::nullopt;
  return silence && *silence <= time;
}

// Whether the kernel has ended the connection, so that another can have the same addresses. The
// Stream need not be attached.
inline bool is_disconnected(const Stream& stream) {
  const auto* const tcp = dynamic_cast<const TcpControls*>(&stream);
  return tcp != nullptr && !tcp->silence();
}

// Whether a file that it was dialled with has changed: by a renewal, a revocation or another CA.
inline bool has_outdated_certificates(const Stream& stream) {
  const auto* const tcp = dynamic_cast<const TcpControls*>(&stream);
  return tcp != nullptr && tcp->has_outdated_certificates();
}

}  // namespace synod::ports
