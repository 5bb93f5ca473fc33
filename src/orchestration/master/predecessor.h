// What became of the master that led before: its process has ended, or it is only silent.
//
// Threads  Confined to the Lane that it is given.
#pragma once

#include <functional>
#include <memory>

#include "platform/ports/address.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

namespace synod::master {

// Refused at once: the process has ended, and with it its socket. Answered: it has been started
// again, or is ending. One that is stopped takes connections and says nothing; a dead host does not
// even that.
class PredecessorQuestion final : public ports::StreamHandler {
 public:
  PredecessorQuestion(ports::Lane& lane, ports::Network& network, const ports::Address& address,
                      std::function<void(bool ended)> told);
  ~PredecessorQuestion() override;

  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_closed(const Error& reason) override;

 private:
  void tell(bool ended);

  ports::Lane& lane_;
  std::function<void(bool ended)> told_;
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
  ports::TimerId patience_;
  ports::Scope scope_;
};

}  // namespace synod::master
