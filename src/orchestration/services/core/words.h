// What happened to an instance, in the words that notes and answers carry.
#pragma once

#include <cstdint>
#include <string>

#include "orchestration/services/core/core.h"
#include "platform/base/instant.h"

namespace synod::services::core {

// "exit status 3 (TASK_FAILED, from the executor)", "its machine a1 was lost", or "TASK_LOST" when
// nobody said why. `instance` is as it was before.
std::string end_in_words(const Update& event, const Instance& instance);
// How long an instance ran: what fails at once is worth its milliseconds.
// "2 s", "1500 ms"
std::string in_words(Duration span);
std::string lived_in_words(Duration lived);

std::string unknown_app(const std::string& name);

// Before the restart that follows the n-th failure in a row, n from 1.
Duration pause_after(const App& app, std::uint32_t failures);
// The same, but none before the first restart of an app that asks for no longer pause than usual.
Duration restart_pause(const App& app, std::uint32_t failures);
// An instance that runs so long after its n-th failure in a row has recovered: they are forgotten.
// Less than what it waited for says nothing, or one that fails every minute looks well in between.
Duration recovers_after(const App& app, std::uint32_t failures);
// Whether failures count towards its limit however long it ran before each.
bool counts_attempts(const App& app);
// "restarting in 1 s (1 of 5), then 2 s, 4 s ...": as many of the later pauses as will be.
std::string restarts_in_words(const App& app, std::uint32_t failures);

}  // namespace synod::services::core
