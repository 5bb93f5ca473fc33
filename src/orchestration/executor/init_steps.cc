#include "orchestration/executor/init_steps.h"

#include <utility>

namespace synod::executor {

InitSteps::InitSteps(std::vector<Step> steps, Output& output, ports::Lane& lane,
                     ports::Processes& processes, Signal signal, Done done)
    : steps_(std::move(steps)),
      output_(output),
      lane_(lane),
      processes_(processes),
      signal_(std::move(signal)),
      done_(std::move(done)) {
  lane_.after(Duration(), scope_.wrap([this] { run_next(); }));
}

InitSteps::~InitSteps() { lane_.cancel(timeout_timer_); }

void InitSteps::run_next() {
  if (current_ >= required_ && !failure_.empty()) {
    return done_(failure_, failed_with_);
  }
  if (current_ >= required_ && (stopped_ || current_ == steps_.size())) {
    return done_(stopped_ ? "Killed before its command started" : "", {});
  }
  Step& step = steps_[current_];
  lane_.log().info("executor", "{} starts", step.label);
  step.process.descriptors = Output::descriptors();
  auto child = processes_.spawn(lane_, step.process);
  if (!child) {
    return done_(step.label + " failed to start: " + child.error().message, {});
  }
  child_ = std::move(*child);
  output_.take(*child_);
  if (step.started) {
    step.started();
  }
  timeout_timer_ = lane_.after(step.timeout, scope_.wrap([this] {
    timed_out_ = true;
    signal_(child_->id(), ports::signal_kill);
  }));
  watch_ =
      processes_.watch(lane_, child_->id(),
                       scope_.wrap([this](const ports::ExitStatus& status) { on_exit(status); }));
}

void InitSteps::on_exit(const ports::ExitStatus& status) {
  lane_.cancel(timeout_timer_);
  child_.reset();
  const Step& step = steps_[current_++];
  std::string failure;
  if (timed_out_) {
    failure = step.label + " timed out after " + std::to_string(step.timeout.seconds()) + " s";
  } else if (status.code != 0 && !stopped_) {
    failure = step.label + " failed: " + to_string(status);
  }
  if (failure_.empty()) {
    failure_ = failure;
    failed_with_ = status;
  }
  if (step.cleanup) {
    Step cleanup = step.cleanup(status.code == 0);
    steps_.insert(steps_.begin() + static_cast<std::ptrdiff_t>(current_), std::move(cleanup));
    required_ = current_ + 1;
  }
  // On a later turn: the next step replaces the watch that is calling.
  output_.settle(
      scope_.wrap([this] { lane_.after(Duration(), scope_.wrap([this] { run_next(); })); }));
}

void InitSteps::stop(Duration grace) {
  const bool is_first = !std::exchange(stopped_, true);
  if (child_ == nullptr || current_ < required_) {
    return;
  }
  if (is_first) {
    signal_(child_->id(), ports::signal_terminate);
  }
  lane_.after(grace, scope_.wrap([this] {
    if (child_ != nullptr && current_ >= required_) {
      signal_(child_->id(), ports::signal_kill);
    }
  }));
}

}  // namespace synod::executor
