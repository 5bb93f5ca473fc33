// Performs what the core of jobs decides: keeps its records, its timer, and an app for each run.
//
//   Api of jobs --> jobs::Core --> JobKeeper --> RecordStore
//                        ^              \--> core of apps
//                        \-- what became of the apps --/
//
// The records of jobs and of apps are written in one order, by one RecordStore: that is J2 of
// jobs::Core.
//
// Threads  Confined to one Lane.
// Memory   Borrows the core of apps, and the store from lead() on.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/jobs/core.h"
#include "orchestration/services/metronome/timetable.h"
#include "orchestration/services/records/record_store.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class JobKeeper {
 public:
  struct Callbacks {
    std::function<void(const core::Event&)> submit;  // to the core of apps
    std::function<void(const jobs::Reply&)> reply;
    std::function<void(const std::string& job)> changed;  // by a request, before that is stored
  };

  JobKeeper(ports::Lane& lane, const core::Core& apps, ReadZone read_zone, Callbacks callbacks);
  ~JobKeeper();

  // One of the records that the leader before has left.
  void learn(const std::string& id, const Bytes& record);
  // Once the core of apps leads.
  void lead(RecordStore& store, const std::string& token);
  void submit(const jobs::Event& event);

  // What the core of apps did is told by these two, then look() follows.
  void on_note(const core::Note& note);
  // True if it answers this and nobody else.
  bool on_reply(const core::Reply& reply);
  void look();
  // True if the serial is of a job's record.
  bool on_stored(std::uint64_t serial);

  const jobs::Core& core() const { return core_; }
  Timetable& timetable() { return timetable_; }
  // The job whose run this app carries; "" for all others.
  std::string job_of(const std::string& app) const;

  // "" if its namespace allows the priority, or the job has it already.
  std::string why_not_priority(const jobs::Job& job) const;

 private:
  void perform(const jobs::Effect& effect);
  void create(const jobs::CreateApp& effect);
  void deploy(core::Deploy change);
  void sweep();
  void end_unknown_runs();

  ports::Lane& lane_;
  const core::Core& apps_;
  Callbacks callbacks_;
  Timetable timetable_;
  jobs::Core core_;
  RecordStore* store_ = nullptr;
  std::set<std::string> changed_;                 // apps to look at
  std::map<std::uint64_t, std::string> created_;  // apps, by the request that asked for them
  std::map<std::string, std::string> refused_;    // apps that cannot be, and why
  std::map<std::string, Instant> unknown_;        // runs of jobs without a record, until they end
  bool knows_all_ = true;                         // every record could be read
  std::uint64_t requests_ = 0;
  bool performing_ = false;
  bool looking_ = false;
  bool looks_later_ = false;
  ports::TimerId timer_;
  ports::TimerId sweeper_;
  ports::Scope scope_;
};

}  // namespace synod::services
