// Runs the stored applies of the leading app scheduler. They take no lock: a change of an app is
// accepted during every other operation.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/controllers/apply/record.h"
#include "orchestration/operations/runner.h"
#include "orchestration/services/core/core.h"
#include "platform/http/server.h"

namespace synod::applies {

class ApplyController final : public operations::Controller {
 public:
  struct Entry {
    Record record;
    // Not stored.
    std::map<std::size_t, Rollout> rollouts = {};
    std::map<std::size_t, std::vector<std::string>> warnings = {};
    std::shared_ptr<void> call = {};
    std::string postponed = {};  // why its current request was answered with 503
    Instant changed_at = {};
    std::set<std::size_t> degraded_ensembles = {};  // steps that are not waited for
    bool is_hold_confirmed = false;                 // the held step is known to change something
  };

  // `routes`: the scheduler's, which judge the caller that a request's pass names.
  ApplyController(const operations::Host& host, const services::core::Core& core,
                  http::Handler routes);

  void lead(operations::Store& store, const std::map<std::string, Bytes>& znodes);

  const std::map<std::string, Entry>& all() const { return all_; }
  // `stored` is called once it is durable. An id that is known starts nothing.
  void begin(Record record, const access::Pass& pass, std::function<void()> stored);
  // A deployment that has begun continues.
  void cancel(const std::string& id, const std::string& author, std::function<void()> stored);

  // A request has changed these objects. To be called before that change is stored, so that no
  // leader finds it beside steps that would undo it.
  void on_change(Kind kind, const std::set<std::string>& paths);
  // `effects`: the core's response to it.
  void on_change(const services::core::Deploy& change, const services::core::Effects& effects);

  void observe(const std::string& id, ports::Scope& scope,
               const std::function<void(synod::Status)>& done) override;
  operations::Decision decide(const std::string& id, const operations::Progress& progress) override;
  std::vector<operations::Summary> summaries() const override;

 private:
  operations::Action call(Entry& entry, std::string name, http::Request request);
  std::optional<std::string> answer_of(Entry& entry, const operations::Outcomes& outcomes,
                                       std::vector<operations::Action>* actions);
  operations::Decision expire(const Entry& entry);
  void set_status(Entry& entry, Status status);

  ports::Lane& lane_;
  const services::core::Core& core_;
  const http::Handler routes_;
  std::map<std::string, Entry> all_;
  std::set<std::pair<std::int64_t, std::string>> ended_;  // the oldest first
  std::set<std::string> steps_znodes_;                    // by id
  bool is_submitting_ = false;  // begin() has ordered the applies among themselves
  operations::Runner runner_;
};

// Empty once it has ended.
std::string waits_for(const ApplyController::Entry& entry);

}  // namespace synod::applies
