// The half of a master that the world talks to: HTTP, event streams, JSON and protobuf.
//
// Every request is checked in the order of Mesos (1.11, master/http.cpp,
// `Master::Http::scheduler`); what only the core knows is asked of the Controller, and the answer
// leaves when the Controller's comes. Nothing is said in the name of the leader after the instant
// up to which the Controller has vouched for leading: what comes later waits until it vouches
// again.
//
// What is long to write is written on the readers' Lane, of what does not change any more: no call
// waits for who reads.
//
// Threads  Confined to its Lane. receive() is called there (through a Sender).
// Memory   Owns server and streams; holds requests under way.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/master/api/apps_rows.h"
#include "orchestration/master/api/change_streams.h"
#include "orchestration/master/api/extensions.h"
#include "orchestration/master/api/operator_streams.h"
#include "orchestration/master/api/subscribers.h"
#include "orchestration/master/model/messages.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/coordinator_watch.h"
#include "orchestration/master/views/coordinators.h"
#include "orchestration/master/views/notices.h"
#include "orchestration/master/views/overview.h"
#include "orchestration/master/views/page_rows.h"
#include "orchestration/master/views/reports.h"
#include "orchestration/master/zkbrowser/znodes.h"
#include "orchestration/rights/api.h"
#include "orchestration/rights/people.h"
#include "orchestration/rights/secrets.h"
#include "platform/access/access.h"
#include "platform/access/at_task.h"
#include "platform/access/identity.h"
#include "platform/http/proxy_relay.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/ports/network.h"
#include "platform/ports/sender.h"

namespace synod::mesos::internal {
class AgentCall;
}

namespace mesos::v1::scheduler {
class Call;
}
namespace mesos::v1::master {
class Call;
}

namespace synod::master {

inline constexpr char agent_proxy_path[] = "/synod/v1/agents/";

class ApiServer {
 public:
  // `readers`: where long texts are made; nullptr: here.
  ApiServer(ports::Lane& lane, ports::Network& network, const Options& options, Identity identity,
            ports::Sender<ToController> controller, ports::Lane* readers = nullptr,
            rights::Api::Change change_rights = nullptr,
            const rights::Secrets::Read& read_secret = nullptr,
            const operations::LeaderSession& session = nullptr);
  ~ApiServer() { lane_.cancel(framework_check_); }
  ApiServer(const ApiServer&) = delete;
  ApiServer& operator=(const ApiServer&) = delete;

  // Afterwards identity() names the real port.
  Status listen();
  // As long as it has not met its cluster it cannot know who may do what (rights::Doors).
  void belong_to_cluster() { doors_.belong_to_cluster(); }
  const Identity& identity() const { return identity_; }

  void receive(ToApiServer message);
  // The rules are others, or a grant has ended: who follows what changes asks anew.
  void judge_again();
  const http::Router& routes() const { return router_; }

 private:
  using Work = void (ApiServer::*)(const http::Request&, http::Responder);
  struct LeaderPage {
    http::Request request;
    http::Responder responder;
  };

  // api_server.cc: the Controller's messages; who may be answered what
  void on(Answer message);
  void on(Say message);
  void on(LeaderStatus message);
  void on(const Fresh& message);
  void on(AppsLeaderStatus message);
  void on(NewPicture message);
  void on(RightsKnown message);
  void on(const ChangesBegin& message) { operator_streams_.begin(message); }
  void on(const Changes& message) { operator_streams_.tell(message); }
  AgentRights agents_rights() const { return {doors_.are_on(), doors_.local()}; }
  void perform(const core::ToFramework& effect);
  void perform(const core::ToAgent& effect);
  void perform(const core::CloseStream& effect);
  bool is_fresh() const { return lane_.now() <= fresh_until_; }
  // Sends to the Controller; false if it has no room.
  bool tell(ToController message);
  ApiStatistics statistics() const {
    return {statistics_.queued, statistics_.resource_requests, operator_streams_.size()};
  }
  Exchange remember(http::Responder responder);

  // api_table.cc
  static access::Rules rules_of(const Options& options);
  void add_routes();
  void add_leader_routes();
  void add_log_ins();
  void describe_routes();
  http::Handler to(Work work);
  http::Handler to_leader(http::Handler work);
  http::Handler from_machines(Work work);
  http::Handler by_way_to_leader(http::Handler work);

  // api_routes.cc
  void redirect_to_leader(const http::Request& request, http::Responder responder);
  std::string why_no_leader() const;
  // True if it was answered: redirected, or told that nobody leads.
  bool turn_away(const http::Request& request, http::Responder& responder) const;
  void handle_scheduler(const http::Request& request, http::Responder responder);
  // The answer to a caller who may not make this call as that framework.
  std::optional<http::Response> refuse_call(const http::Request& request, Subscriber* subscriber,
                                            const FrameworkCall& call);
  void subscribe_framework(const ::mesos::v1::scheduler::Call& call, const http::Request& request,
                           http::Responder responder);
  void handle_agent(const http::Request& request, http::Responder responder);
  void subscribe_agent(const mesos::internal::AgentCall& call, const http::Request& request,
                       http::Responder responder);
  void handle_teardown(const http::Request& request, http::Responder responder);
  static std::optional<json::Value> order_in(const http::Request& request,
                                             http::Responder& responder);
  void handle_resources(const http::Request& request, http::Responder responder);
  void obey_if_clear(Result<core::EventBody> event, const access::Pass& pass,
                     http::Responder responder);
  // Whatever is built on it is fenced by --acls: so it wants to know who asks.
  void obey_operator(core::EventBody event, const access::Pass& pass, http::Responder responder);
  void handle_kill(const http::Request& request, http::Responder responder);
  void handle_operator(const http::Request& request, http::Responder responder);
  void handle_explain(const http::Request& request, http::Responder responder);

  // api_frameworks.cc
  void on(FrameworkStands message);
  std::optional<std::string> why_not_stay(Subscriber& framework);
  // Now, and each second while access control is on.
  void check_frameworks();

  // api_operator.cc
  std::optional<std::string> why_no_operator(const http::Request& request) const;
  void handle_quota(const http::Request& request, http::Responder responder);
  void handle_weights(const http::Request& request, http::Responder responder);
  void handle_maintenance(const http::Request& request, http::Responder responder);
  void handle_machines(const http::Request& request, http::Responder responder);
  void handle_policy(const http::Request& request, http::Responder responder,
                     const ::mesos::v1::master::Call& read, const char* method,
                     Result<core::EventBody> (*event_of)(const std::string&));
  void obey_call(const ::mesos::v1::master::Call& call, const http::Request& request,
                 http::Responder responder);

  // api_handed_on.cc
  static bool from_console(const http::Request& request);
  // For one task alone, and as long as the caller may.
  struct BesideTask {
    access::AtTask at;
    std::function<std::optional<Bytes>()> why_over;
  };
  // `beside`: nullopt: for all that the agent has.
  void pass_to_agent(const http::Request& request, http::Responder responder,
                     const std::optional<BesideTask>& beside = std::nullopt);
  void pass_to_output(const http::Request& request, http::Responder responder);
  void pass_to_runs(const http::Request& request, http::Responder responder);
  // True if the request was refused: it would change something, and a page of another site may have
  // made it.
  static bool refuse_foreign_page(const http::Request& request, http::Responder& responder);
  void pass_to_apps(const http::Request& request, http::Responder responder);
  void pass_to_znodes(const http::Request& request, http::Responder responder);
  // True if it was answered, or is on its way.
  bool pass_to_leader(const http::Request& request, http::Responder& responder);
  // Why they cannot be switched on; "": they can.
  std::string why_no_rights() const;
  void tell_rights(const http::Request& request, http::Responder responder);

  // api_secrets.cc: for agents that start what may have them
  void give_secret(const http::Request& request, http::Responder responder);
  void give_secret(const core::AgentId& agent, const json::Value& asked, int looks,
                   const std::shared_ptr<http::Responder>& to);
  void tell_changed_secrets(const json::Value& asked, http::Responder responder) const;
  // `again`: the last picture did not have them all.
  void give_identities(const core::AgentId& agent, const json::Value& asked, bool again,
                       const std::shared_ptr<http::Responder>& to);

  // api_certificates.cc: the same for certificates of apps
  void certify(const http::Request& request, http::Responder responder);
  void certify(const core::AgentId& agent, const json::Value& asked, int looks,
               const std::shared_ptr<http::Responder>& to);

  // Why the scheduler of apps is not asked, and with what the caller is answered; nullopt: it is.
  struct NotAsked {
    int status = 503;
    std::string text;
  };
  std::optional<NotAsked> why_not_ask_apps() const;

  // api_at_task.cc
  struct AskedTask {
    core::FrameworkId framework;
    core::TaskId task;
    access::Right right;
  };
  void ask_agent(const http::Request& request, http::Responder responder);
  void ask_agent_for_owner(const http::Request& request, const AskedTask& asked,
                           http::Responder responder);

  // api_walls.cc
  // Whose tasks the call would start, though nobody has chosen a Unix user for them.
  std::set<std::string> folders_without_user(const core::EventBody& event,
                                             const Subscriber* subscriber) const;
  // Once they have one.
  void tell_with_users(FrameworkCall message, const std::set<std::string>& folders);
  // Ends it once all agents can hand the volumes over (rights/unconfirmed_root.h).
  void watch_unconfirmed_root();
  // For a launch; "": nothing holds it.
  std::string walls_for(const core::ToAgent& effect) const;

  // api_changes.cc
  Names names() const;
  // Calls back once the picture is fresh: at once, or when the Controller has sent one.
  void with_picture(std::function<void()> then);
  // The same with one that has all that clients were told.
  void with_exact_picture(std::function<void()> then);
  // The same with one that is made from now on, unless one is on its way.
  void with_newer_picture(std::function<void()> then);
  Moment moment();
  // Calls back, perhaps at once, when app_health_ is no older than that.
  void with_app_health(Duration age_max, std::function<void()> then);
  // Runs `make` on the readers' Lane, where it must touch nothing of this object, and hands its
  // text to `then` here.
  void render(std::function<std::string()> make, std::function<void(std::string)> then);
  // Calls back with what changed in the rows; questions that come meanwhile go together.
  void look_at_rows(PageRows::Ask ask, std::function<void(PageRows::Answer)> then);
  void begin_round();
  void go_round(std::uint64_t number);
  void end_round(std::uint64_t number, const PageRows::Result& result);
  // While this master leads: for the history.
  void watch_coordinators();
  void follow_changes(const http::Request& request, http::Responder responder);
  ChangeStreams& streams_for(const access::Pass& pass);
  void answer_rows(const access::Pass& pass, const std::string& since, Instant until,
                   const std::shared_ptr<http::Responder>& to);
  // api_last_known.cc
  void remember_later();
  void remember();
  void remember(std::string rows);
  // Why nobody can say how things are; "": somebody can.
  std::string why_nobody_knows() const;
  // True if it was answered by what was known before.
  bool tell_last_known(const http::Request& request, http::Responder& responder);

  void tell_task(const http::Request& request, http::Responder responder);
  void tell_history(const http::Request& request, http::Responder responder);

  // api_notices.cc
  void add_extensions(const rights::Secrets::Read& read, const operations::LeaderSession& session);
  void tell_state_quotas(const http::Request& request, http::Responder responder);
  void tell_notices(const http::Request& request, http::Responder responder);

  // api_pages.cc
  void tell_health(const http::Request& request, http::Responder responder);
  void tell_version(const http::Request& request, http::Responder responder);
  void tell_flags(const http::Request& request, http::Responder responder);
  void tell_metrics(const http::Request& request, http::Responder responder);
  void tell_metrics_as_text(const http::Request& request, http::Responder responder);
  void tell_cluster(const http::Request& request, http::Responder responder);
  // `packed`: the same in fewer bytes, for who takes it so; or nullptr.
  static void tell_asset(const Asset& asset, const Bytes* packed, http::Responder responder);
  void serve(LeaderPage page);
  void answer_long_pages(std::vector<LeaderPage> pages, std::string text, Instant made_at);
  void answer_page(LeaderPage& page, std::string body, Instant made_at);
  std::function<std::string()> writer_of(const http::Request& request);
  bool has_fresh_picture() const;
  // By the last picture; a new one is asked for, so that who asks again is judged by that.
  bool has_ended(const access::TaskIdentity& shown);
  // False if the Controller has no room: who waits for a page was told so.
  bool ask_for_picture();
  std::string local_metrics() const;
  std::string flags_page() const;
  std::string version_page() const;

  ports::Lane& lane_;
  const Options& options_;
  Identity identity_;
  ports::Sender<ToController> controller_;
  Subscribers subscribers_;
  Coordinators coordinators_;
  CoordinatorWatch coordinator_watch_;
  AgentReports reports_;
  http::Relay relay_;
  const access::Rules rules_;
  rights::Doors doors_;
  std::unique_ptr<access::IdentitySigner> signer_;  // once somebody has asked
  const rights::Api::Change change_rights_;
  rights::Api rights_;
  rights::People people_;
  rights::Secrets secrets_;
  http::Audit audit_;
  http::Router router_;
  http::Server server_;

  LeaderStatus leader_status_;
  std::optional<ports::HostPort> apps_leader_;
  Instant fresh_until_;
  std::deque<ToApiServer> held_;  // while not fresh
  std::map<Exchange, http::Responder> exchanges_;
  std::uint64_t exchanges_made_ = 0;
  std::shared_ptr<const Picture> picture_;  // the last one; shared with the Controller that made it
  Instant picture_at_;
  std::uint64_t pictures_ = 0;  // so far
  // A client was told something newer, which Mesos' endpoints must show. Ours may lag a little.
  bool is_picture_outdated_ = false;
  std::set<Exchange> orders_;  // of operators: who has given one and then looks sees what it did
  bool picture_asked_ = false;
  std::vector<LeaderPage> waiting_pages_;
  std::vector<std::function<void()>> waiting_looks_;
  std::map<std::string, std::string> rendered_;                      // of picture_, by target
  std::map<std::string, std::vector<LeaderPage>> rendering_;         // who waits for it
  std::map<std::uint64_t, std::function<void(std::string)>> texts_;  // wanted of the readers
  std::uint64_t texts_wanted_ = 0;
  AppsRows apps_rows_;
  std::shared_ptr<const AppHealth> app_health_ = std::make_shared<const AppHealth>();
  std::optional<Instant> app_health_at_;
  bool is_app_health_asked_ = false;
  std::vector<std::function<void()>> waiting_for_app_health_;
  ports::Lane& readers_;
  std::shared_ptr<const Options> readers_options_;  // shared: a text may outlive this object
  std::shared_ptr<PageRows> rows_;                  // the readers'; shared with what runs there

  // A round brings the rows up to date.
  struct WantedRows {
    PageRows::Ask ask;
    std::function<void(PageRows::Answer)> then;
  };
  std::vector<WantedRows> rows_wanted_;  // of the next round
  std::vector<WantedRows> rows_asked_;   // of the one under way
  std::uint64_t round_ = 0;              // under way; 0: none
  std::uint64_t rounds_ = 0;
  PageRows::Round told_;  // for the round under way
  std::string apps_number_;
  Instant usage_told_at_;
  std::shared_ptr<const std::string> last_known_;  // shared with the readers
  ChangeStreams change_streams_;                   // while rights are open
  struct PartStreams {
    access::Pass pass;
    std::unique_ptr<ChangeStreams> streams;
  };
  std::map<std::string, PartStreams> part_streams_;  // by key_of()
  OperatorStreams operator_streams_;
  ApiStatistics statistics_;
  std::uint64_t messages_sent_ = 0;  // to the Controller
  Znodes znodes_;
  std::vector<std::function<std::vector<Notice>(const NoticeFacts&)>> notice_sources_;
  Extensions extensions_;
  ports::TimerId framework_check_;
  bool watches_root_ = false;
  ports::Scope scope_;
};

}  // namespace synod::master
