// What users ask the service scheduler: Marathon's REST API, and the whole for our own commands.
//
// Requests become events of the core, its replies their answers: a change is answered once it is
// durable. Only the leader answers for apps; others hand requests on. What is long is made a few
// apps at a time: whatever else comes is done between.
//
//   api_apps.cc     /v2/apps, /synod/v1/apply/apps, /synod/v1/prune/apps
//   api_tasks.cc    /v2/tasks, /v2/apps/ID/tasks
//   api_groups.cc   /v2/groups
//   api_pods.cc     /v2/pods
//   api_cluster.cc  deployments, queue, info, leader, metrics
//   api_console.cc  what the page and our own commands read
//   api_status.cc   /synod/v1/deployments, /synod/v1/health
//   api_leave.cc    /synod/v1/leave, /synod/v1/volumes
//   api_plan.cc     /synod/v1/plan
//   api_quotas.cc   /synod/v1/quotas
//
// Rights   Handlers judge themselves what a call names, by Request::pass (reach.h): an app that the
// caller may not see is answered as one that does not exist.
//
// Source   Marathon 1.10 (docs/compatibility-mesos.md says what differs),
// docs/formats/cluster-view.md. Threads  Confined to its Lane. Memory   Open requests; notes of
// apps (notes.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/operations/leader_route.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/draft.h"
#include "orchestration/services/explain/api_rooms.h"
#include "orchestration/services/explain/notes.h"
#include "orchestration/services/explain/views_why.h"
#include "orchestration/services/forecast/change_forecast.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/app_texts.h"
#include "orchestration/services/marathon/console/app_rows.h"
#include "orchestration/services/marathon/events.h"
#include "orchestration/services/marathon/exposure_rules.h"
#include "orchestration/services/marathon/forward.h"
#include "orchestration/services/marathon/group_json.h"
#include "orchestration/services/marathon/reach.h"
#include "orchestration/services/marathon/views.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/pod_instances.h"
#include "platform/base/unique_function.h"
#include "platform/http/long_answer.h"
#include "platform/http/prometheus.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/json/rows.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::services {

class Api {
 public:
  struct LeaderStatus : operations::Leader {
    bool subscribed = false;
    std::string framework_id;
    std::string zk;      // without credentials
    std::string master;  // that leads; may be empty
    std::uint16_t port = 0;
  };

  Api(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, const core::Core& core,
      std::function<LeaderStatus()> leader_status, std::function<void(const core::Event&)> submit,
      std::function<void()> resign);

  // Rows of another kind that the page follows, such as jobs.
  void also_show(std::string kind, std::function<json::Rows::Texts()> rows) {
    others_[std::move(kind)] = std::move(rows);
  }

  // Metrics of the leader that others have, such as those of jobs.
  void also_export(std::function<void(http::MetricsWriter&)> write) {
    other_metrics_ = std::move(write);
  }

  // The conditions of other kinds than apps.
  void also_report(std::function<json::Value()> conditions) { conditions_ = std::move(conditions); }
  Notes& notes() { return notes_; }

  // Adds all routes. `carried_run` says why an app may not be changed by its name: it carries a run
  // of a job; "" if it does not.
  void serve(http::Router& router, std::function<std::string(const std::string& app)> carried_run);
  // Who takes what was handed on to a leader that did not answer.
  void vouch_by(const access::Voucher& vouch) {
    forward_.vouch_by(vouch);
    rooms_.vouch_by(vouch);
  }
  // Why the app cannot have the secrets that it names; "": it can.
  using WhyNoSecrets = std::function<std::string(const core::App&, const std::string& place)>;
  void look_for_secrets_by(WhyNoSecrets why_no) { why_no_secrets_ = std::move(why_no); }
  // Why its namespace has no room for the definition; "": it has.
  using Admit = std::function<std::string(const access::Pass&, const core::App&)>;
  using AdmitGroups = std::function<std::string(const access::Pass&, const core::GroupChanges&)>;
  void admit_by(Admit admit, AdmitGroups groups) {
    admit_ = std::move(admit);
    admit_groups_ = std::move(groups);
  }
  void take_snapshots_by(forecast::SnapshotSource source) { snapshots_ = std::move(source); }
  void ask_again_by(http::Handler handler) { forward_.ask_again_by(std::move(handler)); }
  // Who knows what the containers of pods do; outlives it.
  void show_pods_by(const Pods& pods) { pods_ = &pods; }
  // Borrows them.
  void check_exposure_by(const ExposureRules& rules) { exposure_ = &rules; }
  using Referrers = std::function<std::map<std::string, std::string>()>;
  // Inventory::referrers_of_apps().
  void find_referrers_by(Referrers find) { referrers_ = std::move(find); }
  // A change of many apps is being read: what others change meanwhile would be forgotten by it.
  bool reads_change() const { return reading_ != 0; }

  // Before the core hears it.
  void hear(const core::Event& event);
  // What the core has done.
  void see(const core::Effect& effect);
  // Why nothing can be stored at the moment; "": it can.
  void on_store(const std::string& trouble);
  // The rules are others, or a grant has ended: streams go on by what their callers may now.
  void judge_again(const std::function<access::Pass(const access::Who&)>& pass_of) {
    events_.judge_again(pass_of);
  }

 private:
  using Success = std::function<http::Response()>;
  struct Waiting {
    http::Responder responder;
    Success success;
  };
  using Work = void (Api::*)(const http::Request&, http::Responder);
  using Entry = core::Core::Entry;

  // Wraps a handler that only the leader may run. Others hand the request on, or say where to ask.
  enum class Elsewhere { forward, redirect, redirect_if_alive };
  http::Handler leader_only(Work work, Elsewhere elsewhere);
  // For the leader, of one app that carries no run.
  http::Handler own_apps_only(Work work);
  void on_reply(const core::Reply& reply);
  void on_note(const core::Note& note);

  // api.cc: changes
  // Names and times the change, and answers once it is durable. What `success` says is asked then.
  void deploy(const http::Request& request, http::Responder responder, core::Deploy change,
              Success success = nullptr, bool force_otherwise = false, int status = 200);
  void submit_change(core::Deploy change, http::Responder responder, Success success, int status);
  // Calls `each` with 0 to count - 1, then `then`. Where these are many, others have turns between.
  void in_turns(std::size_t count, UniqueFunction<void(std::size_t)> each,
                UniqueFunction<void()> then);
  // True if it was answered: nothing can be stored at the moment.
  bool turn_away(http::Responder& responder) const;
  // Why nobody may have the app so: it is too large, or wishes more of its machines than its place
  // has.
  std::optional<http::Response> why_not(const access::Pass& pass, const core::App& app) const;
  // 409, if it asks for a host that is another namespace's.
  std::optional<http::Response> host_conflict(const access::Pass& pass,
                                              const core::Deploy& change) const;
  std::vector<std::string> warnings_of(const core::App& app) const;
  std::uint64_t keep(http::Responder responder, Success success);
  // Refuses a change for what is there or is not. Said once that is durable: the next leader may
  // see it otherwise.
  void refuse(http::Responder responder, http::Response refused);
  void refuse_waiting();
  // Null if there is none, or it is being taken down.
  const Entry* find(const std::string& name) const;
  // Nor is there one for those who may not see it.
  const Entry* find(const http::Request& request, const std::string& name) const;

  // A text made of what `text_of` says of each app, in their order; "": nothing. Each app is told
  // once, as it is when its turn comes; one that comes or goes meanwhile may be missing.
  struct List {
    std::string head;
    std::string between;
    std::string tail;
    std::function<std::string(const Entry&)> text_of;
    std::string group = {};  // that holds them
  };
  void answer_in_turns(List list, http::Response response, http::Responder responder);

  // api_console.cc
  void services(const http::Request& request, http::Responder responder);
  void changes(const http::Request& request, http::Responder responder);
  // Calls back once `around_` is up to date, also on room for what waits: soon, or at once.
  void look_around(std::function<void()> then, bool needs_snapshot = false);
  // `is_alone`: with what is too much for lists.
  json::Value app_head(const Entry& entry, bool is_alone) const;
  http::MoreText apps_in_detail(std::string head, const std::optional<std::string>& only,
                                bool with_instances, const access::Pass& pass);
  void history(const http::Request& request, http::Responder responder);
  // Rows of apps are made later, a few at a time.
  void refresh_rows();
  void see_for_rows(const core::Effect& effect);

  // api_apps.cc
  void list_apps(const http::Request& request, http::Responder responder);
  void create_app(const http::Request& request, http::Responder responder);
  void change_apps(const http::Request& request, http::Responder responder);
  void get_app(const http::Request& request, http::Responder responder);
  void change_app(const http::Request& request, http::Responder responder);
  void delete_app(const http::Request& request, http::Responder responder);
  void prune(const http::Request& request, http::Responder responder);
  void post_to_app(const http::Request& request, http::Responder responder);
  void get_version(const http::Request& request, const std::string& name,
                   const std::string& version, http::Responder responder);
  json::Value view_for(const http::Request& request, const Entry& entry,
                       const Embedded& embedded) const;
  core::App read_change(const http::Request& request, const json::Value& json,
                        const std::string& name, Faults* faults) const;
  // What is wrong with one of several is told with its number in the list, or with its name.
  enum class PathsBy { number, name };
  // Several apps of one request, while they are read.
  struct Reading {
    http::Request request;  // without its body
    http::Responder responder;
    json::Value json;
    core::Deploy change = {};
    Faults faults = {};
    std::map<const json::Value*, ReadApp> apps = {};  // of a group
  };
  // `then` comes once all are read, if nothing is wrong with them.
  void read_changes(std::shared_ptr<Reading> reading, PathsBy paths, UniqueFunction<void()> then);
  void read_one_change(Reading& reading, std::size_t index, PathsBy paths) const;
  void tell_post(const http::Request& request, const core::App& app);

  // api_tasks.cc
  void list_tasks(const http::Request& request, http::Responder responder);
  void end_tasks(const http::Request& request, http::Responder responder);
  void get_app_tasks(const http::Request& request, const std::string& name,
                     http::Responder responder);
  void delete_app_tasks(const http::Request& request, const std::string& name,
                        const std::string& task, http::Responder responder);
  void answer_tasks(const http::Request& request, const std::string& group,
                    std::function<bool(const Entry&)> is_told, http::Responder responder);
  // How the tasks end: by themselves, or with their places.
  struct Chosen {
    std::vector<std::string> tasks;
    bool one = false;  // answered as "task"
  };
  void end(const http::Request& request, const Chosen& chosen, http::Responder responder);

  // api_groups.cc
  void tell_group(const Asked& asked, const std::vector<std::string>& parts, const Reach& reach,
                  http::Responder responder);
  void get_group(const http::Request& request, http::Responder responder);
  std::optional<http::Response> forbid_group(const http::Request& request,
                                             const core::Deploy& change, const std::string& group,
                                             bool by_name) const;
  void read_group(const std::shared_ptr<Reading>& reading, const std::string& name,
                  UniqueFunction<void()> then);
  void create_group(const http::Request& request, http::Responder responder);
  void change_group(const http::Request& request, http::Responder responder);
  void delete_group(const http::Request& request, http::Responder responder);

  // api_pods.cc
  const Entry* find_pod(const http::Request& request, const std::string& name) const;
  json::Value pod_status(const http::Request& request, const Entry& entry) const;
  void list_pods(const http::Request& request, http::Responder responder);
  void get_pod(const http::Request& request, http::Responder responder);
  void put_pod(const http::Request& request, http::Responder responder);
  void delete_pod(const http::Request& request, http::Responder responder);
  void end_pod_instances(const http::Request& request, const Entry& entry, const std::string& which,
                         http::Responder responder);

  // api_status.cc
  void deployment_status(const http::Request& request, http::Responder responder);
  void app_health(const http::Request& request, http::Responder responder);
  void restore_failure_notes();

  // api_leave.cc
  void leave(const http::Request& request, http::Responder responder);
  void list_volumes(const http::Request& request, http::Responder responder);
  void check_volumes(const http::Request& request, http::Responder responder);
  void place_volumes(const http::Request& request, http::Responder responder);

  // api_plan.cc
  void plan(const http::Request& request, http::Responder responder);
  // What the change would do, without doing it; or it is refused.
  void draft(const std::shared_ptr<Reading>& reading, std::function<void(core::Draft&)> then);
  void tell_plan(const std::shared_ptr<Reading>& reading, core::Draft& draft);
  // `forecast`: null if no master has answered.
  void answer_plan(const std::shared_ptr<Reading>& reading, const std::string& steps,
                   const std::shared_ptr<const forecast::ChangeForecast>& forecast);
  void plan_if_read(const http::Request& request, http::Responder responder);

  // api_quotas.cc
  void quotas(const http::Request& request, http::Responder responder);

  // api_cluster.cc
  void serve_cluster(http::Router& router);
  // Null if there is none that they see anything of.
  const core::Plan* find_plan(const http::Request& request, const std::string& id) const;
  void list_deployments(const http::Request& request, http::Responder responder);
  void hold_deployment(const http::Request& request, http::Responder responder);
  void delete_deployment(const http::Request& request, http::Responder responder);
  void list_queue(const http::Request& request, http::Responder responder);
  void end_delay(const http::Request& request, http::Responder responder);
  void listen(const http::Request& request, http::Responder responder);
  void metrics(const http::Request& request, http::Responder responder);
  using Gauges = std::map<std::string, std::uint64_t>;  // Marathon's
  http::Response prometheus_metrics(const http::Request& request, const Gauges& gauges,
                                    const std::string& of_apps) const;
  http::Response json_metrics(const http::Request& request, const Gauges& gauges) const;
  void give_leadership_up(const http::Request& request, http::Responder responder);
  json::Value info() const;

  ports::Lane& lane_;
  const core::Core& core_;
  std::function<LeaderStatus()> leader_status_;
  std::function<void(const core::Event&)> submit_;
  std::function<void()> resign_;
  std::function<std::string(const std::string& app)> carried_run_;
  Forward forward_;
  Events events_;
  Failures failures_;
  Surroundings around_;
  Rooms rooms_;
  forecast::SnapshotSource snapshots_ = [](auto, const auto& done) { done(nullptr); };
  Diagnoses diagnoses_{core_};
  std::map<std::string, std::function<json::Rows::Texts()>> others_;  // by kind
  std::function<void(http::MetricsWriter&)> other_metrics_;
  std::optional<json::Rows> rows_;  // since somebody follows
  AppRows app_rows_;
  Instant rows_at_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::multimap<std::uint64_t, Waiting> refused_;  // by the last request that came before
  std::string trouble_;                            // of the store
  WhyNoSecrets why_no_secrets_;
  Admit admit_;
  AdmitGroups admit_groups_;
  const Pods* pods_ = nullptr;
  const ExposureRules* exposure_ = nullptr;
  Referrers referrers_ = [] { return std::map<std::string, std::string>(); };
  Notes notes_;
  std::function<json::Value()> conditions_ = json::Value::array;
  std::map<std::string, std::int64_t> noted_changes_;  // by app: its changed_ms
  AppTexts texts_;
  std::uint64_t requests_ = 0;
  std::uint32_t reading_ = 0;  // changes of many apps
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::services
