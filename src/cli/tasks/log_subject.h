// What `synod logs NAME` means: the launches of an app, of one of its instances, of a job's run, or
// of another framework's task; now, and as later ones take their places.
//
// Threads  The main thread only: it asks, as all of Session does.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/client/logs.h"

namespace synod::cli {

class LogSubject {
 public:
  LogSubject(Session& session, const Target& target, std::string typed)
      : session_(session), target_(target), typed_(std::move(typed)) {}

  // Asks who it is. not_found: nobody knows the name.
  Status find();
  // Instead: it is all of these apps or instances. False if none exists.
  bool find_members(const std::vector<std::string>& names);
  // Asks anew for launches; of an error the last answer stays.
  void look();

  // Those that count now, or did since find(), by the names that people know them by.
  const std::map<Launch, std::string>& launches() const { return launches_; }
  // Whether another launch may follow: an app is wanted, a run is not over.
  bool goes_on() const { return goes_on_; }
  // It is an app that is scaled to 0.
  bool is_stopped() const { return is_stopped_; }
  // False of one that another has replaced, or that will never begin.
  bool is_current(const Launch& launch) const { return current_.contains(launch); }

  // The last that has ended of each instance, by the agents that ran them. not_found tells why
  // there is none.
  Result<std::map<Launch, std::string>> previous(AgentBook& agents) const;
  // The same of those members that are stopped.
  std::map<Launch, std::string> previous_of_stopped(AgentBook& agents) const;

 private:
  enum class Kind { app, job, task, group };

  bool read_app(const json::Value& app, bool first);
  bool read_job(const json::Value& job, bool first);
  bool find_task();
  void gather_members();
  void add(const Launch& launch, const std::string& name);
  void add_current(const Launch& launch, const std::string& name, const json::Value& app);
  Result<std::map<Launch, std::string>> previous_run() const;

  Session& session_;
  const Target& target_;
  std::string typed_;
  Kind kind_ = Kind::task;
  std::string name_;        // of the app or job
  std::string instance_;    // "web.1"; empty: all of the app
  std::string run_;         // of the job
  std::int64_t heard_ = 0;  // the last note
  std::map<Launch, std::string> launches_;
  std::set<Launch> current_;
  bool goes_on_ = false;
  bool is_stopped_ = false;
  std::vector<LogSubject> members_;  // of a namespace: the apps that it had at first
};

}  // namespace synod::cli
