// Gives each connection to the worker that has the fewest, and each change of the table to all.
//
// Threads  Confined to its Lane. The workers outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network/dataplane/worker.h"

namespace synod::dataplane {

class WorkerPool final : public names::DirectoryListener {
 public:
  WorkerPool(ports::Lane& lane, names::Directory& directory, std::vector<Worker*> workers,
             names::calls::Sink& counts);
  ~WorkerPool() override { directory_.remove(*this); }

  void serve(std::unique_ptr<ports::Stream> caller, proxy::Destination to, std::string from);
  std::size_t connections() const;
  void drain();

  void on_change(const names::core::Change& change) override;
  void on_replaced() override;

 private:
  names::Directory& directory_;
  const std::vector<Worker*> workers_;
  std::vector<std::size_t> connections_;  // of each
  ports::Scope scope_;
};

}  // namespace synod::dataplane
