// Runs a program such as nft or ip to its end, with its input from a string.
//
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/ports/lane.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace synod::dataplane {

class Command {
 public:
  // Called once, on a later turn; it may destroy the Command. The error has the first line that
  // the program wrote to standard error.
  using Done = std::function<void(const Status&)>;

  enum class Output : std::uint8_t { dropped, kept };

  Command(ports::Lane& lane, ports::Processes& processes, std::vector<std::string> argv,
          Bytes input, Done done, Output output = Output::dropped);
  // Kills the program if it still runs.
  ~Command();

  // Its first 64 KiB.
  const Bytes& output() const { return output_.text; }

 private:
  struct Pipe final : ports::StreamHandler {
    void on_bytes(ByteView bytes) override;
    void on_eof() override {}
    void on_closed(const Error&) override {}

    std::unique_ptr<ports::Stream> stream;
    Bytes text;
  };

  void on_exit(const ports::ExitStatus& status);
  void finish(const Status& status);

  ports::Lane& lane_;
  ports::Processes& processes_;
  Done done_;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  Pipe input_;
  Pipe output_;
  Pipe errors_;
  ports::TimerId timer_;
};

}  // namespace synod::dataplane
