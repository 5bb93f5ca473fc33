// Keeps the records of Compose projects, and runs their operations. Like applies, these take no
// lock: the routes that they call do.
//
// Threads  Confined to its Lane.
#pragma once

#include <memory>

#include "orchestration/controllers/projects/core/operation.h"
#include "orchestration/operations/runner.h"
#include "orchestration/services/core/core.h"
#include "platform/http/server.h"

namespace synod::projects {

// Without a caller.
http::Request http_request_of(Call call);

class ProjectController final : public operations::Controller {
 public:
  struct Entry {
    Operation operation;
    std::string author;
    access::Who caller;
    std::int64_t changed_ms = 0;
    // Not stored.
    std::size_t size_bytes = 0;  // of its request
    std::uint64_t calls = 0;
    std::shared_ptr<void> call = {};
    http::Response response = {};
  };

  // `routes`: the scheduler's, which judge the caller that a request's pass names.
  ProjectController(const operations::Host& host, const services::core::Core& core,
                    http::Handler routes, std::function<void(const services::core::Event&)> submit);

  void lead(operations::Store& store, const std::map<std::string, Bytes>& znodes);

  const std::map<std::string, Entry>& entries() const { return operations_; }
  const Projects& projects() const { return projects_; }
  // Whether the path lies inside the directory of a project of that group.
  bool has_path(const std::string& group, const std::string& path) const;
  // By the ID of a service, the name of the agent whose host paths it has written to.
  json::Value directories_of(const Key& key) const;
  const Entry* find(const std::string& id) const;
  // `stored` is called once it is durable. An id that is known starts nothing.
  Status begin(const std::string& id, Request request, const http::Request& from,
               std::function<void()> stored);
  // An `up` that still waits for its orphans must not undo this change of a service.
  void on_change(const services::core::Deploy& change);
  void cancel(const std::string& id, const std::string& why, std::function<void()> stored = {});

  operations::Decision decide(const std::string& id, const operations::Progress& progress) override;
  std::vector<operations::Summary> summaries() const override;

 private:
  Status load(const std::string& znode, const Bytes& text);
  json::Value::Array apps_for(const Request& request, const access::Pass& pass) const;
  operations::Action next_action(const std::string& id, Entry& entry);
  operations::Decision suspend(const std::string& id, Entry& entry, Duration age);
  // False: it must be called again.
  bool set_suspended(const std::string& id, const Entry& entry, bool is_wanted);
  void notice_starts(const services::core::Deploy& change);
  void give_up_directories(const Key& key);
  void save(const Key& key, const Projects& changed);

  ports::Lane& lane_;
  const services::core::Core& core_;
  const http::Handler routes_;
  const std::function<void(const services::core::Event&)> submit_;
  operations::Store* store_ = nullptr;
  Projects projects_;
  std::map<std::string, Entry> operations_;
  operations::Runner runner_;
};

}  // namespace synod::projects
