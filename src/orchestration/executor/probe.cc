#include "orchestration/executor/probe.h"

#include "platform/ports/scope.h"

namespace synod::executor {

namespace {

Answer answer_of(const ports::ExitStatus& status) {
  // As shells tell a signal.
  const std::optional<int> value =
      status.signal ? std::optional(128 + *status.signal) : status.code;
  return Answer{value == 0, value, to_string(status)};
}

class PassingProbe final : public Probe {
 public:
  PassingProbe(ports::Lane& lane, Answered answered) {
    lane.after(Duration(), scope_.wrap([answered = std::move(answered)] {
      answered(Answer{true, 0, "it runs"});
    }));
  }

 private:
  ports::Scope scope_;
};

class TcpProbe final : public Probe {
 public:
  TcpProbe(ports::Lane& lane, ports::Network& network, const ports::Address& to, Answered answered)
      : dial_(network.dial(lane, to, ports::DialOptions{Duration::seconds(3600)},
                           scope_.wrap([answered = std::move(answered)](
                                           const Result<std::unique_ptr<ports::Stream>>& stream) {
                             answered(stream ? Answer{true, 1, "connected"}
                                             : Answer{false, 0, to_string(stream.error())});
                           }))) {}

 private:
  ports::Scope scope_;
  std::unique_ptr<ports::Dial> dial_;
};

class CommandProbe final : public Probe {
 public:
  CommandProbe(ports::Lane& lane, ports::Processes& processes, const ports::ProcessSpec& spec,
               EndCommand end, Answered answered)
      : processes_(processes), end_(std::move(end)) {
    auto child = processes_.spawn(lane, spec);
    if (!child) {
      lane.after(Duration(),
                 scope_.wrap([answered = std::move(answered), why = child.error().message] {
                   answered(Answer{false, std::nullopt, why});
                 }));
      return;
    }
    child_ = std::move(*child);
    watch_ = processes_.watch(
        lane, child_->id(),
        scope_.wrap([this, answered = std::move(answered)](const ports::ExitStatus& status) {
          ended_ = true;
          answered(answer_of(status));
        }));
  }

  ~CommandProbe() override {
    if (child_ == nullptr || ended_) {
      return;
    }
    if (end_) {
      end_(child_->id());
    } else {
      (void)processes_.signal_group(child_->id(), ports::signal_kill);
    }
  }

 private:
  ports::Processes& processes_;
  EndCommand end_;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  bool ended_ = false;
  ports::Scope scope_;
};

}  // namespace

Ask ask_nothing(ports::Lane& lane) {
  return [&lane](Answered answered) {
    return std::make_unique<PassingProbe>(lane, std::move(answered));
  };
}

Ask ask_by_tcp(ports::Lane& lane, ports::Network& network, const ports::Address& to) {
  return [&lane, &network, to](Answered answered) {
    return std::make_unique<TcpProbe>(lane, network, to, std::move(answered));
  };
}

Ask ask_by_command(ports::Lane& lane, ports::Processes& processes, const ports::ProcessSpec& spec,
                   EndCommand end) {
  return [&lane, &processes, spec, end = std::move(end)](Answered answered) {
    return std::make_unique<CommandProbe>(lane, processes, spec, end, std::move(answered));
  };
}

}  // namespace synod::executor
