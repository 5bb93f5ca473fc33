// Instances whose agent is lost: when their task has certainly stopped, and when they start
// elsewhere with empty volumes.
//
// No timer decides that, because the agent may have returned unheard. The timer only asks the
// master, whose answer has the age of the agent's leases.
//
// Source  docs/decisions/scheduler.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Its task may still run on a lost agent, and the master will tell when it no longer can.
bool awaits_fence(const App& app, const Instance& instance);
// It is no longer wanted, but whatever follows it must not start yet.
bool holds_place(const Core::Entry& entry, const Instance& instance);
// When the master is to be asked about its home; Instant::max(): there is no need.
Instant plan_question(const Core::Entry& entry, Instance& instance);

// The time of plan_question() has come.
void ask_about_home(const App& app, bool is_subscribed, Instant now, Instance& instance,
                    Effects& effects);

// The instance's task has just ended by this update, which may only mean that it is lost. True: it
// may still run, and is the instance's `lost_task`.
bool begin_doubt(const App& app, const Update& event, Instance& instance);
// By an update of its lost task. If not, the next question is planned.
bool has_surely_stopped(const App& app, const Update& event, Instance& instance);
// Returns its next phase, if that changes.
std::optional<Phase> end_doubt(const App& app, const Update& event, Instance& instance,
                               Effects& effects);

// The app that has asked about a home; empty if the update answers no such question.
std::string asker_of(const Update& event);
enum class HomeVerdict : std::uint8_t { none, ask_again, replace };
HomeVerdict judge_home(const Core::Entry& entry, const Update& event, Instance& instance,
                       Effects& effects);

}  // namespace synod::services::core
