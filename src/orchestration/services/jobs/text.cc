// One line for each effect: what scripts compare and logs show.
#include "orchestration/services/jobs/core.h"

namespace synod::services::jobs {

SYNOD_ONE_OF_MEMBERS(Event);
SYNOD_ONE_OF_MEMBERS(Effect);

const char* to_string(TaskState state) {
  switch (state) {
    case TaskState::staging: return "TASK_STAGING";
    case TaskState::running: return "TASK_RUNNING";
    case TaskState::finished: return "TASK_FINISHED";
    case TaskState::failed: return "TASK_FAILED";
    case TaskState::lost: return "TASK_LOST";
  }
  return "TASK_UNKNOWN";
}

namespace {

const char* text_of(Answer answer) {
  switch (answer) {
    case Answer::done: return "done";
    case Answer::no_job: return "no job";
    case Answer::no_run: return "no run";
    case Answer::conflict: return "conflict";
    case Answer::invalid: return "invalid";
  }
  return "";
}

struct Print {
  std::ostream& out;

  void operator()(const Store& e) const {
    const Record& record = e.record;
    out << "store #" << e.serial << " " << record.job.id << (record.removed ? " removed" : "")
        << " ok=" << record.history.successes << " failed=" << record.history.failures;
    for (const Run& run : record.runs) {
      out << " " << run.id << (run.started ? "*" : "");
    }
    for (const auto& [app, ends] : record.leftovers) {
      out << " -" << app;
    }
    out << (record.home.empty() ? "" : " home=" + record.home);
    if (record.pause != Pause()) {
      out << " rests since " << record.pause.since.millis / 1000 << " by " << record.pause.by
          << ": " << record.pause.why;
    }
  }
  void operator()(const Erase& e) const { out << "erase #" << e.serial << " " << e.job; }
  void operator()(const CreateApp& e) const { out << "create " << e.app; }
  void operator()(const DropApp& e) const { out << "drop " << e.app; }
  void operator()(const SetTimer& e) const { out << "timer " << e.at.millis / 1000; }
  void operator()(const Reply& e) const {
    out << "reply " << e.request << " " << text_of(e.answer) << (e.text.empty() ? "" : ": ")
        << e.text;
  }
  void operator()(const Note& e) const { out << "note " << e.job << ": " << e.text; }
};

}  // namespace

std::ostream& operator<<(std::ostream& out, const Effect& effect) {
  std::visit(Print{out}, effect);
  return out;
}

}  // namespace synod::services::jobs
