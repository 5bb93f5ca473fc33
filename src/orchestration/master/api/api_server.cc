#include "orchestration/master/api/api_server.h"

#include <algorithm>

#include "orchestration/master/api/agent_credentials.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/secrets_key_notice.h"
#include "orchestration/master/views/task_notices.h"
#include "platform/access/identity.h"
#include "platform/http/members.h"
#include "platform/http/own_address.h"

namespace synod::master {

namespace {
// Requests that wait for the Controller; more are told to come again.
constexpr std::size_t exchanges_max = 20'000;

// Top folders in which somebody has a right of their own.
std::size_t count_teams(const access::Book& book) {
  std::set<std::string> folders;
  for (const auto& [place, grants] : book.places) {
    folders.insert(access::top_of(place));
  }
  folders.erase("/");
  return folders.size();
}

// Only the leading master knows whether a task still runs, and the others do not relay these.
bool needs_leader_for_identity(const http::Request& request) {
  const std::string_view shown = request.headers.get("Authorization");
  const auto paths = {"/synod/v1/rights", "/synod/v1/secrets", "/synod/v1/tokens",
                      "/synod/v1/names",  "/synod/v1/znodes",  "/synod/v1/audit"};
  return access::looks_like_identity(shown.substr(shown.find(' ') + 1)) &&
         std::any_of(paths.begin(), paths.end(),
                     [&request](const char* path) { return request.path.contains(path); });
}

// A standby with the wrong key would store a secret that no other master can decrypt.
bool needs_leader(const http::Request& request, const NoticeFacts& facts) {
  return needs_leader_for_identity(request) ||
         (request.method != "GET" && request.path.contains("/synod/v1/secrets") &&
          !secrets_key_notices(facts).empty());
}

http::ServerOptions server_options(const Options& options, const http::Router& router) {
  http::ServerOptions out;
  out.tls = http::tls_for_members(options.tls);
  out.names = {options.hostname};
  out.asks_users = !options.tls.enabled();
  out.in_pieces = [&router](const http::Request& head) { return router.takes_in_pieces(head); };
  return out;
}

// Of a joined machine a master listens on that machine's address alone: its operators call by it.
access::Rules with_own_addresses(access::Rules rules, const ports::Network& network) {
  rules.is_own_address = http::own_addresses_of(network);
  return rules;
}
}  // namespace

ApiServer::ApiServer(ports::Lane& lane, ports::Network& network, const Options& options,
                     Identity identity, ports::Sender<ToController> controller,
                     ports::Lane* readers, rights::Api::Change change_rights,
                     const rights::Secrets::Read& read_secret,
                     const operations::LeaderSession& session)
    : lane_(lane),
      options_(options),
      identity_(std::move(identity)),
      controller_(std::move(controller)),
      subscribers_(lane,
                   [this](core::Stream stream) {
                     reports_.closed(stream);
                     tell(Closed{stream});
                   }),
      coordinators_(lane, network, options.zk),
      relay_(lane, network, options.tls),
      rules_(with_own_addresses(rules_of(options), network)),
      doors_(lane, rules_, rights::Doors::Words::plain, options.passwords),
      change_rights_(std::move(change_rights)),
      rights_(lane, doors_, change_rights_),
      people_(lane, network, doors_, options.signatures,
              [this](const access::Person& person, rights::People::Bound bound) {
                rights_.bind(person, std::move(bound));
              }),
      secrets_(lane, doors_, change_rights_, read_secret, options.secret_keys),
      audit_(lane, http::named(options.audit, [this] { return address_of(identity_); })),
      router_(doors_.guard(), "master"),
      server_(lane, network, server_options(options, router_),
              doors_.around([this](http::Request request, http::Responder responder) {
                if (!needs_leader(request, {options_, doors_.book().get()}) ||
                    !turn_away(request, responder)) {
                  router_(std::move(request), std::move(responder));
                }
              })),
      apps_rows_(lane, network, options.tls),
      readers_(readers == nullptr ? lane : *readers),
      readers_options_(std::make_shared<const Options>(options)),
      rows_(std::make_shared<PageRows>(identity_.id.substr(0, identity_.id.find('-')))),
      change_streams_(lane,
                      [this](PageRows::Ask ask, std::function<void(PageRows::Answer)> then) {
                        look_at_rows(std::move(ask), std::move(then));
                      }),
      operator_streams_(lane, [this](FollowChanges follow) { return tell(follow); }),
      znodes_(lane, network, options.zk) {
  doors_.admit(options.guests);
  doors_.plant(options.planted_task_bug);
  doors_.also_asks([this](const access::TaskIdentity& shown) { return has_ended(shown); });
  add_routes();
  rights_.serve(router_);
  secrets_.serve(router_);
  audit_.serve(router_);
  describe_routes();
  notice_sources_ = {secrets_key_notices, agent_credential_notices, task_notices};
  add_extensions(read_secret, session);
  rights_.give_users_of(options.task_users);
  rights_.asks_for_provider([this] { return people_.why_no_provider(); });
  rights_.also_asks([this] { return why_no_rights(); });
  rights_.asks_before_off([read = read_secret](const std::function<void(Status)>& then) {
    read(rights::nodes_record, [then](const auto& record) { then(rights::may_turn_off(record)); });
  });
  rights_.links_by([this](const std::string& name, const std::string& token) {
    const std::string path = people_.once(name, token);
    return path.empty() ? path : http::scheme_of(options_.tls) + address_of(identity_) + path;
  });
  apps_rows_.vouch_by(doors_.voucher());
  if (options_.keep_rows) {
    last_known_ = std::make_shared<const std::string>(options_.kept_rows);
    remember_later();
  }
}

Status ApiServer::listen() {
  SYNOD_TRY(server_.listen(options_.listen));
  if (!options_.own_socket.empty()) {
    if (const Status heard = server_.listen({options_.own_socket, 0}); !heard) {
      lane_.log().warning("master", "cannot listen on the break-glass socket: {}",
                          heard.error().message);
    }
  }
  if (identity_.port == 0) {
    identity_.port = server_.address().port;
  }
  return {};
}

bool ApiServer::tell(ToController message) {
  if (controller_.try_send(std::move(message))) {
    ++messages_sent_;
    return true;
  }
  lane_.log().warning("master", "the core's queue is full, a call was rejected");
  return false;
}

Exchange ApiServer::remember(http::Responder responder) {
  if (exchanges_.size() >= exchanges_max) {
    responder.respond(http::text_response(503, "Too many pending calls"));
    return Exchange();
  }
  const Exchange exchange(++exchanges_made_);
  exchanges_.emplace(exchange, std::move(responder));
  return exchange;
}

void ApiServer::receive(ToApiServer message) {
  // Order must hold, so behind one held message all wait; only these pass.
  if (const auto* fresh = std::get_if<Fresh>(&message)) {
    on(*fresh);
    return;
  }
  if (auto* apps = std::get_if<AppsLeaderStatus>(&message)) {  // true of whoever is asked
    on(std::move(*apps));
    return;
  }
  if (auto* rights = std::get_if<RightsKnown>(&message)) {
    on(std::move(*rights));
    return;
  }
  const auto* leader_status = std::get_if<LeaderStatus>(&message);
  if (leader_status != nullptr && leader_status->role == LeaderStatus::Role::following) {
    held_.clear();  // what was decided by a right that is gone is never said
  }
  const bool leading =
      leader_status_.role == LeaderStatus::Role::leading && leader_status == nullptr;
  if (leading && (!is_fresh() || !held_.empty())) {
    held_.push_back(std::move(message));
    return;
  }
  std::visit([this](auto&& body) { on(std::forward<decltype(body)>(body)); }, std::move(message));
}

void ApiServer::on(const Fresh& message) {
  fresh_until_ = message.until;
  while (!held_.empty() && is_fresh()) {
    ToApiServer next = std::move(held_.front());
    held_.pop_front();
    std::visit([this](auto&& body) { on(std::forward<decltype(body)>(body)); }, std::move(next));
  }
}

void ApiServer::on(Answer message) {
  auto it = exchanges_.find(message.exchange);
  if (it == exchanges_.end()) {
    is_picture_outdated_ = extensions_.take(message) || is_picture_outdated_;
    return;
  }
  const bool json = !message.body.empty() && message.body.front() == '{';
  http::Response response = json ? http::json_response(message.status, std::move(message.body))
                                 : http::text_response(message.status, std::move(message.body));
  if (!message.code.empty()) {
    response.headers.set("Synod-Error-Code", message.code);
  }
  it->second.respond(std::move(response));
  is_picture_outdated_ = is_picture_outdated_ || message.changes_picture;
  exchanges_.erase(it);
  if (orders_.erase(message.exchange) != 0) {
    picture_at_ = Instant();
  }
}

void ApiServer::on(Say message) {
  for (const core::Effect& effect : message.effects) {
    if (const auto* to_framework = std::get_if<core::ToFramework>(&effect)) {
      perform(*to_framework);
    } else if (const auto* to_agent = std::get_if<core::ToAgent>(&effect)) {
      perform(*to_agent);
    } else if (const auto* close = std::get_if<core::CloseStream>(&effect)) {
      perform(*close);
    }
  }
}

void ApiServer::on(LeaderStatus message) {
  const bool led = leader_status_.role == LeaderStatus::Role::leading;
  leader_status_ = std::move(message);
  if (!led && leader_status_.role == LeaderStatus::Role::leading) {
    watch_coordinators();
  }
  if (led && leader_status_.role != LeaderStatus::Role::leading) {
    subscribers_.cut_all();
    picture_ = nullptr;
    for (auto& [target, pages] : std::exchange(rendering_, {})) {
      std::move(pages.begin(), pages.end(), std::back_inserter(waiting_pages_));
    }
    for (LeaderPage& page : waiting_pages_) {
      page.responder.respond(http::text_response(503, "No leader elected"));
    }
    waiting_pages_.clear();
    waiting_looks_.clear();
    texts_.clear();
    rows_wanted_.clear();
    rows_asked_.clear();
    round_ = 0;
    judge_again();
    picture_asked_ = false;
  }
}

void ApiServer::on(AppsLeaderStatus message) {
  if (apps_leader_ != message.leader) {
    apps_leader_ = std::move(message.leader);
    app_health_ = std::make_shared<const AppHealth>();
    app_health_at_.reset();
  }
}

void ApiServer::on(NewPicture message) {
  picture_ = std::move(message.picture);
  statistics_.queued = messages_sent_ - std::min(messages_sent_, picture_->statistics.received);
  picture_at_ = lane_.now();
  is_picture_outdated_ = false;
  ++pictures_;
  picture_asked_ = false;
  rendered_.clear();
  std::vector<LeaderPage> pages = std::move(waiting_pages_);
  waiting_pages_.clear();
  for (LeaderPage& page : pages) {
    serve(std::move(page));
  }
  for (const auto& look : std::exchange(waiting_looks_, {})) {
    look();
  }
}

void ApiServer::on(RightsKnown message) {
  if (message.book == nullptr) {
    doors_.await();
  } else {
    const bool were_on = doors_.are_on();
    const AgentRights before = agents_rights();
    doors_.know(std::move(message.book));
    reports_.set_teams(doors_.are_on() && count_teams(*doors_.book()) > 1);
    if (were_on || doors_.are_on()) {
      judge_again();
      check_frameworks();
      watch_unconfirmed_root();
    }
    if (!were_on && doors_.are_on() && !options_.guests.wanted_open.empty()) {
      lane_.log().warning("master", "{} has no effect while access control is on",
                          options_.guests.wanted_open);
    }
    // At once: whoever asks an agent itself would be heard until the next ping.
    if (before != agents_rights() && leader_status_.role == LeaderStatus::Role::leading) {
      subscribers_.write_to_agents(agent_rights(leader_status_.leadership, agents_rights()));
    }
  }
}

void ApiServer::perform(const core::ToFramework& effect) {
  Subscriber* subscriber = subscribers_.find(effect.stream);
  if (subscriber == nullptr) {
    return;
  }
  if (std::holds_alternative<core::Subscribed>(effect.body) ||
      std::holds_alternative<core::Update>(effect.body)) {
    is_picture_outdated_ = true;
  }
  if (const auto* subscribed = std::get_if<core::Subscribed>(&effect.body)) {
    subscriber->framework = subscribed->framework;
    subscriber->audit("done", subscribed->framework.value, "");
  } else if (const auto* error = std::get_if<core::FrameworkError>(&effect.body);
             error != nullptr && subscriber->framework.empty()) {
    subscriber->audit("refused", "", error->message);
  }
  subscribers_.write(
      *subscriber, framework_event(effect, subscriber->framework, identity_, subscriber->encoding));
  if (std::holds_alternative<core::Subscribed>(effect.body)) {
    subscribers_.start_heartbeats(*subscriber, Duration::seconds(heartbeat_seconds),
                                  [this](Subscriber& to) {
                                    if (is_fresh()) {
                                      subscribers_.write(to, heartbeat_event(to.encoding));
                                    }
                                  });
  }
}

void ApiServer::perform(const core::ToAgent& effect) {
  Subscriber* subscriber = subscribers_.find(effect.stream);
  if (subscriber == nullptr) {
    return;
  }
  if (std::holds_alternative<core::Registered>(effect.body)) {
    is_picture_outdated_ = true;
    subscriber->agent = effect.agent;
    reports_.registered(effect.stream, effect.agent);
  } else if (const auto* refused = std::get_if<core::Refused>(&effect.body)) {
    subscriber->audit("refused", effect.agent.value, refused->message);
  }
  subscribers_.write(*subscriber, agent_event(effect, subscriber->id, identity_, agents_rights(),
                                              walls_for(effect)));
}

void ApiServer::perform(const core::CloseStream& effect) {
  reports_.closed(effect.stream);
  subscribers_.close(effect.stream);
}

}  // namespace synod::master
