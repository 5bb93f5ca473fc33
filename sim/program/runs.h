// From a seed to a verdict: which kind of cluster a seed runs, made of the real parts.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/ensembles/core/decide.h"
#include "platform/base/planted.h"
#include "platform/base/planted_tasks.h"
#include "sim/coordination/scenario.h"
#include "sim/verdict.h"

namespace synod::sim {

// One of them at most.
struct Planted {
  PlantedBug bug = PlantedBug::none;
  PlantedTaskBug task_bug = PlantedTaskBug::none;
  services::ensembles::PlantedBug ensemble_bug = services::ensembles::PlantedBug::none;
};

struct RunOptions {
  std::uint64_t seed = 1;
  // "coordination", "resources", "auth", "ensembles", "placement", "operations"; empty: one of the
  // first two.
  std::string kind;
  Planted planted;
  // Ensembles only: see coordination/scenario.h.
  std::string aim;
  coordination::Reductions less;
  bool trace = false;    // every event's lines to standard output
  bool twice = false;    // whatever the seed says
  bool verbose = false;  // the last log lines of every process if something is found
};

// Runs it twice, once in twenty seeds, and says so if the digests differ.
Verdict run_seed(const RunOptions& options);

struct NamedBug {
  Planted bug;
  const char* name = "";
  const char* kind = "";
  // Takes more than some hundred seeds, or nobody has seen yet how many: left out of short hunts.
  bool seldom = false;
};
const std::vector<NamedBug>& planted_bugs();
// nullptr for an unknown or empty name.
const NamedBug* find_bug(const std::string& name);

}  // namespace synod::sim
