// Asks the master about our tasks: after a subscription, until there is an answer, and every few
// minutes (I7 in core.h).
//
// Purity  Same calls, same effects.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/events.h"

namespace synod::services::core {

class Reconciler {
 public:
  // Our tasks, for the duration of a call.
  struct Tasks {
    const std::map<std::string, std::pair<std::string, std::uint32_t>>& by_id;
    std::function<const Instance&(const std::string&)> instance_of;
  };

  void subscribed(Instant now);
  void disconnected();
  void ask(const Tasks& all, std::vector<std::string> tasks, Instant now, Effects& effects);
  void answered(const std::string& task) { unanswered_.erase(task); }
  bool awaits(const std::string& task) const { return unanswered_.contains(task); }

  // A new master is asked about all tasks, some at a time. Returns about how many.
  bool has_work() const { return asked_.has_value(); }
  std::size_t ask_about_more(const Tasks& all, Instant now, Effects& effects);

  Instant due() const;
  void tick(const Tasks& all, Instant now, Effects& effects);

 private:
  // Tasks asked about together.
  struct Question {
    std::uint64_t number = 0;
    std::vector<std::string> tasks;
    Duration pause;
  };

  void sweep(const Tasks& all, Instant now, Effects& effects);

  std::multimap<Instant, Question> questions_;       // by when to ask again
  std::map<std::string, std::uint64_t> unanswered_;  // task id -> the newest question's number
  std::uint64_t questions_made_ = 0;
  Instant sweep_at_ = Instant::max();  // never, while there is no subscription
  std::string swept_;                  // the last task that the sweep under way has asked about
  // The last one that a new master was asked about; nullopt: it was about all.
  std::optional<std::string> asked_;
};

// Tasks that no instance waits for any more, and that may still write to a named volume. Their app
// starts nothing on their agent until they have ended. The next leader learns of them from the
// master.
class Strays {
 public:
  // Does nothing unless there is such a task, and the app has named volumes.
  void add(const App& app, const std::string& task, const std::string& agent_id);
  // True if it was one.
  bool ended(const std::string& task);
  // Their agents, by task.
  const std::map<std::string, std::string>& of(const std::string& app) const;

 private:
  std::map<std::string, std::map<std::string, std::string>> by_app_;
};

}  // namespace synod::services::core
