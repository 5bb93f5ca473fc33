// What users ask of jobs: Metronome's API, and the whole for our own commands.
//
// A change is answered once it is durable. Only the leader answers; others say where it is.
//
// Source   Metronome's routes and controllers; docs/formats/cluster-view.md (/synod/v1/jobs).
// Threads  Confined to the Lane of its Server.
// Memory   Borrows the keeper; keeps the Responders of changes under way.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "orchestration/operations/leader_route.h"
#include "orchestration/services/metronome/job_keeper.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/json/rows.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"

namespace synod::services {

class JobApi {
 public:
  JobApi(ports::Lane& lane, JobKeeper& keeper, operations::FindLeader leader,
         std::function<std::string(const http::Request&)> author_of)
      : lane_(lane),
        keeper_(keeper),
        leader_(std::move(leader)),
        author_of_(std::move(author_of)) {}

  void serve(http::Router& router);
  // Why users may not change the app by its name: it carries a run. "" if it does not.
  std::string carried_run(const std::string& app) const;
  void on_reply(const jobs::Reply& reply);
  // Why a run of the job cannot have the secrets that it names; "": it can.
  using WhyNoSecrets = std::function<std::string(const core::App&, const std::string& place)>;
  void look_for_secrets_by(WhyNoSecrets why_no) { why_no_secrets_ = std::move(why_no); }
  // Why its namespace has no room for the definition; "": it has.
  using Admit = std::function<std::string(const access::Pass&, const jobs::Job&)>;
  void admit_by(Admit admit) { admit_ = std::move(admit); }
  // Of each job what our own commands read of it, for the page.
  json::Rows::Texts rows() const;
  // Why nothing can be stored at the moment; "": it can.
  void on_store(const std::string& trouble);

 private:
  using Success = std::function<http::Response(const jobs::Reply&)>;
  struct Waiting {
    http::Responder responder;
    Success success;
    std::string job;
    std::string run;
  };
  using Work = void (JobApi::*)(const http::Request&, http::Responder);

  void list_jobs(const http::Request& request, http::Responder responder);
  void get_job(const http::Request& request, http::Responder responder);
  void create_job(const http::Request& request, http::Responder responder);
  void change_job(const http::Request& request, http::Responder responder);
  void change_whole_job(const http::Request& request, http::Responder responder);
  void delete_job(const http::Request& request, http::Responder responder);
  void list_schedules(const http::Request& request, http::Responder responder);
  void create_schedule(const http::Request& request, http::Responder responder);
  void get_schedule(const http::Request& request, http::Responder responder);
  void change_schedule(const http::Request& request, http::Responder responder);
  void delete_schedule(const http::Request& request, http::Responder responder);
  void list_runs(const http::Request& request, http::Responder responder);
  void start_run(const http::Request& request, http::Responder responder);
  void get_run(const http::Request& request, http::Responder responder);
  void stop_run(const http::Request& request, http::Responder responder);
  void list_queue(const http::Request& request, http::Responder responder);
  void for_commands(const http::Request& request, http::Responder responder);

  // job_apply.cc
  void apply(const http::Request& request, http::Responder responder);
  void plan(const http::Request& request, http::Responder responder);
  void prune(const http::Request& request, http::Responder responder);

  // Null, and answered, if there is no such job, or no such schedule of it, for the caller, or they
  // may not do to it what they ask.
  const jobs::Record* find(const http::Request& request, http::Responder& responder) const;
  const jobs::Record* find_scheduled(const http::Request& request,
                                     http::Responder& responder) const;
  // The job in the body; nullopt, and answered, if it is none.
  std::optional<jobs::Job> read(const http::Request& request, const std::string& id,
                                http::Responder& responder);
  std::optional<jobs::Schedule> read_schedule(const http::Request& request, const std::string& id,
                                              http::Responder& responder);
  // Once the caller has been judged by its place. `because` in the query says why its schedule
  // rests.
  void put(const http::Request& asked, jobs::Job job, jobs::Must must, http::Responder responder,
           Success success, std::optional<std::string> apply_set = {});
  // Why the caller cannot have the job so. `right`: what they need for it.
  std::optional<http::Response> why_not(const access::Pass& pass, access::Right right,
                                        const jobs::Job& job, jobs::Must must,
                                        const std::string& pause_reason) const;
  static bool may_change(const access::Pass& pass, const std::string& job,
                         http::Responder& responder);
  std::uint64_t keep(http::Responder responder, Waiting waiting);
  bool turn_away(http::Responder& responder) const;
  json::Value with_schedules(const std::string& id) const;
  json::Value schedule_of(const std::string& id) const;
  // What our own commands read of a job.
  json::Value for_commands(const jobs::Record& record) const;
  json::Value embedding(const jobs::Record& record, const http::Request& request) const;

  ports::Lane& lane_;
  JobKeeper& keeper_;
  operations::FindLeader leader_;
  std::function<std::string(const http::Request&)> author_of_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::string trouble_;
  WhyNoSecrets why_no_secrets_;
  Admit admit_;
  std::uint64_t requests_ = 0;
};

}  // namespace synod::services
