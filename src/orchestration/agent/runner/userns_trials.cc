#include "orchestration/agent/runner/userns_trials.h"

#include <utility>

#include "platform/ports/submit.h"

namespace synod::agent {

void UsernsTrials::ask(std::string script, Answer answer) {
  if (passed_.contains(script)) {
    answer("");
    return;
  }
  waiting_.push_back({std::move(script), std::move(answer)});
  if (waiting_.size() == 1) {
    run_first();
  }
}

void UsernsTrials::run_first() {
  const auto run = [this](const Status& made) {
    if (!made) {
      finish_first(made.error().message);
      return;
    }
    ports::ProcessSpec spec;
    spec.argv = {"unshare", "--mount", "/bin/sh", "-c", waiting_.front().script};
    spec.env["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    spec.directory = directory_;
    program_ = std::make_unique<Program>(ports_, std::move(spec), [this](const ProgramEnd& end) {
      finish_first(end.well() ? "" : last_words(end.errors));
    });
  };
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, path = directory_] { return disk->make_passing_directories(path); },
      scope_.wrap(run));
}

void UsernsTrials::finish_first(const std::string& why_not) {
  const std::string script = waiting_.front().script;
  if (why_not.empty()) {
    passed_.insert(script);
  }
  for (Question& question : std::exchange(waiting_, {})) {
    if (question.script == script) {
      question.answer(why_not);
    } else {
      ask(std::move(question.script), std::move(question.answer));
    }
  }
}

}  // namespace synod::agent
