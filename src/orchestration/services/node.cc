#include "orchestration/services/node.h"

#include <fmt/format.h>

#include "coordination/election/address.h"
#include "orchestration/controllers/apply/routes.h"
#include "orchestration/controllers/certificates/api.h"
#include "orchestration/controllers/content/routes.h"
#include "orchestration/controllers/projects/placement_route.h"
#include "orchestration/controllers/projects/routes.h"
#include "orchestration/controllers/projects/secret_removal.h"
#include "orchestration/operations/listing.h"
#include "orchestration/services/admission/ineffective.h"
#include "orchestration/services/beyond.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/known_secrets.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/metronome/job_json.h"
#include "orchestration/services/metronome/job_metrics.h"
#include "orchestration/services/volumes.h"
#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

// Beside the masters' path, as their own nodes are: clusters that share an ensemble share nothing.
constexpr char records_path[] = ".services";
constexpr char election_path[] = ".services.election";
constexpr char epoch_path[] = ".services.epoch";

// Without certificates whoever reaches the scheduler may do everything, as with Marathon.
access::Rules rules_of(const NodeOptions& options) {
  access::Rules rules;
  rules.by_certificate = options.tls.enabled();
  rules.strangers_may = access::Right::own;
  return rules;
}

// A leader of 0.8.0 looks for the two named features before it plans a volume operation.
Bytes candidate_of(const ports::HostPort& advertised) {
  return json::to_string(json::Value::object(
      {{"address", json::Value::object({{"ip", advertised.host},
                                        {"port", static_cast<std::int64_t>(advertised.port)}})},
       {"features", operations::with_gated_releases({"suspensions", "volume_catalog"})}}));
}

// What the core does in one step of what can wait, in looks at an offer: about two milliseconds.
constexpr std::int64_t work_max = 12'000;

// So long those who read apps wait for the end of a large change.
constexpr Duration between_max = Duration::seconds(3);

// For Lane::steps().
const char* event_in_words(const core::Event& event) {
  return std::holds_alternative<core::Offers>(event)   ? "offers"
         : std::holds_alternative<core::Update>(event) ? "an update of a task"
         : std::holds_alternative<core::Stored>(event) ? "a record that was stored"
         : std::holds_alternative<core::Tick>(event)   ? "what is due"
         : std::holds_alternative<core::Lead>(event)   ? "becoming the leader"
         : std::holds_alternative<core::GoOn>(event)   ? "processing offers and records"
                                                       : "an event of the core";
}

// A master may have stored a secret a moment before the request that names it.
http::Handler with_current_secrets(const std::unique_ptr<rights::Keeper>& keeper,
                                   http::Handler next) {
  return [&keeper, next = std::move(next)](http::Request request, http::Responder responder) {
    if (keeper == nullptr || !request.body.contains(R"("secrets")")) {
      next(std::move(request), std::move(responder));
      return;
    }
    auto held = std::make_shared<std::pair<http::Request, http::Responder>>(std::move(request),
                                                                            std::move(responder));
    keeper->catch_up([next, held] { next(std::move(held->first), std::move(held->second)); });
  };
}

auto admission_of_apps(const core::Core& core, const rights::Doors& doors,
                       const replicas::Controller& replicated, DefinitionBudget& budget) {
  return [&](const access::Pass& pass, const core::App& app) -> std::string {
    // Such apps do not share their volumes' names, as those of a namespace do.
    if (doors.are_on() && core::asks_for_replicas(app) && core::volume_namespace_of(app) == "/") {
      return "with access control, only apps in a namespace can have replicated volumes";
    }
    std::string why = new_ineffective_setting(core, app);
    why = why.empty() ? replicated.why_not(app) : why;
    return why.empty() ? budget.admit(pass, app) : why;
  };
}

auto admission_of_jobs(DefinitionBudget& budget) {
  return [&](const access::Pass& pass, const jobs::Job& job) { return budget.admit(pass, job); };
}

LinkOptions link_options_of(const NodeOptions& options, access::Voucher vouch) {
  LinkOptions link;
  link.user = options.user;
  link.hostname = options.advertised.host;
  link.web_url = http::scheme_of(options.tls) + ports::to_string(options.advertised);
  link.tls = options.tls;
  link.vouch = std::move(vouch);
  return link;
}

}  // namespace

Node::Node(ports::Lane& lane, ports::Network& network, ports::Processes& processes,
           NodeOptions options, Fatal fatal)
    : lane_(lane),
      network_(network),
      processes_(processes),
      options_(std::move(options)),
      fatal_(std::move(fatal)),
      core_(
          options_.planted, history_, {},
          [this](const std::string& pattern, const std::string& value) {
            return patterns_.match(pattern, value);
          },
          work_max),
      api_(
          lane, network, options_.tls, core_, [this] { return leader_status(); },
          [this](const core::Event& event) { submit(event); },
          [this] {
            // Once the answer is on its way.
            lane_.after(Duration::millis(100), scope_.wrap([this] {
              stop(scope_.wrap([this] { fatal_("a user requested a leadership transfer"); }));
            }));
          }),
      jobs_(lane, core_, options_.read_zone,
            {[this](const core::Event& event) { submit(event); },
             [this](const jobs::Reply& reply) { job_api_.on_reply(reply); },
             [this](const std::string& job) {
               applies_.on_change(applies::Kind::job, {access::place_of_job(job)});
             }}),
      job_api_(
          lane, jobs_, [this] { return leader_status(); }, author_of),
      names_(
          lane, network, options_.tls, core_, [this] { return master_address_; },
          [this] { return leader_status().leader; }),
      calls_(lane, network, options_.tls, core_, names_.directory(),
             {[this] { return leader_status().leader; }, [this] { return doors_.are_on(); },
              [this](const core::Event& event) { submit(event); },
              std::bind_front(&autoscale::Controller::count_requests, &autoscaler_)}),
      patience_(lane, [this](const http::Request& request) { return why_not_yet(request); }),
      doors_(lane, rules_of(options_), rights::Doors::Words::marathon, options_.passwords),
      audit_(lane,
             http::named(options_.audit, [this] { return ports::to_string(options_.advertised); })),
      router_(doors_.guard()),
      turns_(lane) {
  doors_.admit(options_.guests);
  doors_.plant(options_.planted);
  core_.plant(options_.planted_in_operations);
  // Of others' tasks the leading master alone knows.
  doors_.also_asks([this](const access::TaskIdentity& shown) {
    return leads_ && shown.framework == stored_framework_id_ &&
           core_.look_up(shown.task).second == nullptr;
  });
  api_.vouch_by(doors_.voucher());
  snapshots_.vouch_by(doors_.voucher());
  api_.take_snapshots_by(std::bind_front(&AgentSnapshots::get, &snapshots_));
  names_.vouch_by(doors_.voucher());
  calls_.vouch_by(doors_.voucher());
  volume_agents_.vouch_by(doors_.voucher());
  node_links_.vouch_by(doors_.voucher());
  add_routes();
  const auto why_no = [this](const core::App& app, const std::string& place) {
    return why_no_secrets(doors_.book().get(), app, place);
  };
  api_.look_for_secrets_by(why_no);
  api_.show_pods_by(pods_);
  api_.check_exposure_by(hosts_);
  job_api_.look_for_secrets_by(why_no);
  api_.admit_by(admission_of_apps(core_, doors_, replicas_, definitions_),
                std::bind_front(&DefinitionBudget::admit_groups, &definitions_));
  job_api_.admit_by(admission_of_jobs(definitions_));
}

EnsembleController::Callbacks Node::ensemble_callbacks() {
  return {[this](const core::Event& event) { submit(event); },
          [this](const std::string& agent, const std::string& data) {
            link_->order_member(agent, data);
          },
          options_.digest_of, options_.planted_ensemble_bug};
}

certificates::Controller::Sources Node::certificate_sources() {
  const auto read = [this](const std::string& node, std::function<void(Result<Bytes>)> done) {
    election_->client().get_data(
        options_.zk.path + rights::records_path + "/" + node, nullptr,
        [done = std::move(done)](const zkclient::Answer<zkclient::Data>& got) {
          const bool is_absent = !got && got.error().code == zkwire::Code::no_node;
          const ErrorCode code = is_absent ? ErrorCode::not_found : ErrorCode::unreachable;
          done(got ? Result<Bytes>(got->data) : Error{code, to_string(got.error())});
        });
  };
  return {
      names_.directory(),
      [this] { return hosts_.issuer(); },
      std::bind_front(&NamesFeed::put_routes, &names_, routing::certificates_row),
      {doors_, [this](auto plan, auto done, auto origin) { rights_->change(plan, done, origin); },
       read},
      [this] { return definitions_.binds(access::Pass(), "/"); }};
}

Result<access::SecretKeys> Node::secret_keys() const {
  return options_.certificate_tools == nullptr ? Error{ErrorCode::not_found, "it has no key file"}
                                               : options_.certificate_tools->secret_keys();
}

content::Keeper::Sources Node::content_sources() {
  const auto named_by_jobs = [this] {
    std::set<content::Reference> objects;
    for (const auto& [id, entry] : jobs_.core().jobs()) {
      objects.merge(content::references_in(json::to_string(job_to_json(entry.job)),
                                           content::namespace_of(access::place_of_job(id))));
    }
    return objects;
  };
  return {std::bind_front(&AgentSnapshots::get, &snapshots_),
          [this] { return leads_ && !silent_ ? master_address_ : std::nullopt; }, doors_.voucher(),
          std::bind_front(&History::text_of, &history_), named_by_jobs};
}

void Node::add_routes() {
  api_.serve(router_, [this](const std::string& app) { return job_api_.carried_run(app); });
  job_api_.serve(router_);
  ensemble_api_.serve(router_, [this](const std::string& name) {
    applies_.on_change(applies::Kind::ensemble, {"/" + name});
  });
  names_.serve(router_);
  calls_.serve(router_);
  port_failures_.serve(router_);
  hosts_.serve(router_, [this](const std::string& name) {
    applies_.on_change(applies::Kind::route, {"/" + name});
  });
  certificates::serve_certificates(
      router_, [this] { return leader_status(); }, certificates_,
      certificate_sources().secrets.read);
  hosts_.also_report(std::bind_front(certificates::problems_of_app, std::cref(certificates_)));
  inventory_.serve(router_, [this] { return leader_status(); });
  api_.find_referrers_by([this] { return inventory_.referrers_of_apps(); });
  api_.also_report([this] { return to_json(inventory_.conditions()); });
  rebalancing_.serve(router_);
  replicas::serve(
      router_, [this] { return leader_status(); }, replicas_);
  autoscaler_.serve(router_, [this] { return leader_status(); });
  volume_api_.serve(router_);
  operations::serve_listing(router_, [this] { return leader_status(); },
                            {&volumes_, &ensembles_, &applies_, &projects_});
  losses_.serve(router_, doors_.voucher());
  rights::Api::serve_rehearsed(router_, doors_);
  audit_.serve(router_);
  serve_beyond(router_, core_, jobs_.core(), doors_, options_.user);
  apply_router_ = router_;
  // Each handler that an apply calls judges the objects that it changes.
  apply_router_.judge_by([this](const http::Request& request, const access::Need&) {
    const access::Pass pass = doors_.renewed(request.pass);
    return pass.is_to_all() ? access::Pass::to_all(request.pass.who()) : pass;
  });
  const auto has_budget = std::bind_front(&DefinitionBudget::binds, &definitions_);
  applies::serve_applies(
      router_, [this] { return leader_status(); }, applies_, lane_, store_trouble_, has_budget);
  projects::serve_projects(
      router_, [this] { return leader_status(); }, projects_, lane_, store_trouble_, has_budget);
  projects::serve_placement(
      router_, [this] { return leader_status(); },
      {lane_, options_.plans != nullptr ? *options_.plans : lane_, network_, options_.tls, core_,
       projects_, std::bind_front(&Node::serve_apply_step, this),
       [this] { return master_address_; }, doors_.voucher()});
  content::serve_content(
      router_, [this] { return leader_status(); }, content_, core_.volumes(),
      static_cast<std::uint64_t>(std::clamp<std::int64_t>(options_.content_quota_mib, 0, INT32_MAX))
          << 20);
  projects::serve_secret_removal(apply_router_, core_, jobs_.core(), rights_);
}

void Node::serve_apply_step(http::Request request, http::Responder responder) {
  const std::string why =
      doors_.book() == nullptr ? "the permissions are not loaded yet" : why_not_yet(request);
  if (!why.empty()) {
    responder.respond(refusal(503, why));
  } else if (const auto lost = doors_.why_lost(request.pass.who(), {})) {
    responder.respond(refusal(403, *lost));
  } else {
    apply_router_(std::move(request), std::move(responder));
  }
}

Node::~Node() { lane_.cancel(timer_); }

Status Node::start() {
  api_.also_show("jobs", [this] { return job_api_.rows(); });
  api_.also_export([this](http::MetricsWriter& out) {
    write_job_metrics(jobs_.core(), out);
    losses_.write_metrics(out);
    replicas::write_metrics(replicas_, out);
  });
  http::ServerOptions server;
  server.tls = http::tls_for_members(options_.tls);
  server.names = {options_.advertised.host};
  server.asks_users = !options_.tls.enabled();
  server.in_pieces = [this](const http::Request& head) { return router_.takes_in_pieces(head); };
  const http::Handler patient =
      with_current_secrets(rights_, patience_.around([this](auto request, auto responder) {
        router_(std::move(request), std::move(responder));
      }));
  // Strangers are told at once: they would wait in the place of those who are heard.
  const http::Handler handler = [this, patient](http::Request request, http::Responder responder) {
    if (doors_.hears(request)) {
      patient(std::move(request), std::move(responder));
    } else {
      router_(std::move(request), std::move(responder));
    }
  };
  api_.ask_again_by(handler);
  server_ =
      std::make_unique<http::Server>(lane_, network_, std::move(server), doors_.around(handler));
  SYNOD_TRY(server_->listen(options_.listen));
  if (options_.advertised.host == "0.0.0.0" || options_.advertised.host == "::") {
    const auto addresses = network_.local_addresses();  // nobody can dial "all"
    options_.advertised.host = addresses.empty() ? "127.0.0.1" : addresses.front().host;
  }
  if (options_.advertised.port == 0) {
    options_.advertised.port = server_->address().port;
  }
  election::ElectionOptions election;
  election.connect = options_.zk;
  election.connect.path.clear();
  election.path = options_.zk.path + election_path;
  election.epoch_path = options_.zk.path + epoch_path;
  election.candidate = candidate_of(options_.advertised);
  election.session_timeout = options_.session_timeout;
  election.adaptive_timeout = options_.adaptive_timeout;
  election_ = std::make_unique<election::Election>(lane_, network_, std::move(election), *this);
  doors_.belong_to_cluster();
  rights_ = std::make_unique<rights::Keeper>(
      lane_, election_->client(), options_.zk.path + rights::records_path,
      election::private_acl_for(options_.zk), [this](std::shared_ptr<const access::Book> book) {
        if (book == nullptr) {
          doors_.await();
          return;
        }
        election_->need_rights(book->state == access::State::on);
        names_.know_rights(*book, !options_.zk.digest.empty());
        doors_.know(book);
        const auto pass_of = [this, &book](access::Who who) {
          if (const auto known = book->names.find(who.name); known != book->names.end()) {
            who.groups = known->second.groups;
          }
          return access::Pass(std::move(who), book, lane_.wall().millis);
        };
        api_.judge_again(pass_of);
        names_.judge_again(pass_of);
      });
  return {};
}

ports::Address Node::address() const { return server_->address(); }

void Node::stop(std::function<void()> done) {
  leads_ = false;
  detector_.reset();
  link_.reset();
  election_->resign(std::move(done));
}

void Node::on_session(const zkclient::Credentials& credentials) {
  rights_->start();  // before anything else is asked of the cluster
  if (options_.guests.credentials) {
    rights_->need_key();
  }
  if (options_.sentinel_command.empty()) {
    return;
  }
  election::SentinelOrder order;
  order.connect = options_.zk;
  order.connect.path.clear();
  order.credentials = credentials;
  order.session_timeout = election_->client().session_timeout();
  sentinel_ = std::make_unique<election::SentinelKeeper>(
      lane_, processes_, options_.sentinel_command, options_.sentinel_environment, order);
}

void Node::on_leader(const std::optional<election::Leader>& leader) {
  tell_store("");
  const auto address = leader ? election::candidate_address(leader->data) : std::nullopt;
  leader_ = address ? ports::to_string(*address) : "";
  names_.follow(address == options_.advertised ? std::nullopt : address);
  lane_.log().info("services", "app scheduler leader: {}", leader_.empty() ? "none" : leader_);
}

void Node::on_elected(const election::Leadership& leadership) {
  api_.on_store("");  // whatever the election was refused before, it no longer is
  candidate_path_ = leadership.candidate_path;
  RecordStore::Callbacks callbacks;
  callbacks.stored = [this](std::uint64_t serial) {
    if (!jobs_.on_stored(serial)) {
      submit(core::Stored{lane_.now(), serial});
    }
  };
  callbacks.refused = [this](const std::string& why) { tell_store(why); };
  callbacks.lost = [this](const std::string& why) { on_lost(why); };
  callbacks.dropped = [this](std::uint64_t serial, const std::string& why) {
    if (!jobs_.on_stored(serial)) {
      submit(core::Stored{lane_.now(), serial, why});
    }
  };
  callbacks.past = [this](const std::string& app) { return history_.text_of(app); };
  RecordStoreOptions records{options_.zk.path + records_path, leadership.candidate_path,
                             election::private_acl_for(options_.zk), options_.planted};
  RecordMoveOptions move{options_.zk.path + ".synod", records.path, records.candidate_path,
                         records.acl};
  store_ = std::make_unique<RecordStore>(lane_, election_->client(), std::move(records),
                                         std::move(callbacks));
  move_ = std::make_unique<RecordMove>(
      lane_, election_->client(), std::move(move), scope_.wrap([this, leadership] {
        store_->load(scope_.wrap(
            [this, leadership](StoreContent content) { loaded(leadership, std::move(content)); }));
      }));
  move_->start();
}

void Node::on_refused(const std::string& why) { tell_store(why); }

std::string Node::why_not_yet(const http::Request& request) const {
  const std::string& path = request.path;
  const bool of_files = path.starts_with("/synod/v1/apply/") ||
                        path.starts_with("/synod/v1/prune/") || path == "/synod/v1/plan/apps" ||
                        path == "/synod/v1/plan/jobs" || path == "/synod/v1/plan/routes" ||
                        path.starts_with("/synod/v1/routes");
  const bool needs_leader =
      of_files || path.starts_with("/synod/v1/applies") || path.starts_with("/v0/") ||
      path.starts_with("/v1/jobs") || path.starts_with("/v1/queue") ||
      path.starts_with("/synod/v1/deployments") || path.starts_with("/synod/v1/ensembles") ||
      path.starts_with("/synod/v1/volume-operations") || path.starts_with("/synod/v1/projects") ||
      (path.starts_with("/v2/") && path != "/v2/info" && path != "/v2/leader");
  if (!needs_leader) {
    return "";
  }
  const Api::LeaderStatus leader = leader_status();
  if (!leader.leads) {
    return !leader.leader.empty() ? ""
                                  : "no app scheduler is the leader at the moment" +
                                        (store_trouble_.empty() ? "" : ": " + store_trouble_);
  }
  if (std::string why = operations::why_wait_for_release(request, releases_.lowest());
      !why.empty()) {
    return why;
  }
  if (!knows_quotas_ && request.body.contains(R"("priority")")) {
    return "the new app scheduler leader has not read the quotas yet";
  }
  // Half of a change is never seen, and none is made of what another one is about to replace.
  // Whoever reads the lists again and again takes an error for the end of a service: one that lasts
  // for long is seen as far as it is.
  const bool is_read = request.method == "GET";
  const bool lasts = between_since_ && lane_.now() - *between_since_ > between_max;
  if (path.starts_with("/synod/v1/deployments") && between_since_) {
    return "a deployment of many apps is being applied";  // those that it has reached may be done
                                                          // already
  }
  if ((of_files || path.starts_with("/v2/")) &&
      ((is_read && between_since_ && !lasts) ||
       (!is_read && (core_.is_taking() || api_.reads_change())))) {
    return "a deployment of many apps is being applied";
  }
  const bool lists = is_read && (path.starts_with("/v2/apps") || path.starts_with("/v2/pods") ||
                                 path.starts_with("/v2/tasks") || path.starts_with("/v2/groups"));
  constexpr std::string_view one = "/v2/apps/";
  const bool is_known =
      path.starts_with(one)
          ? core_.knows_what_runs(lane_.now(), core::absolute_name(path.substr(one.size()), ""))
          : core_.knows_what_runs(lane_.now());
  return lists && !is_known
             ? "task states are not known yet: the new app scheduler leader is still reconciling"
             : "";
}

void Node::tell_store(const std::string& trouble) {
  store_trouble_ = trouble;
  api_.on_store(trouble);
  job_api_.on_store(trouble);
}

// A few apps at a time: others are answered between.
void Node::loaded(const election::Leadership& leadership, StoreContent content) {
  turns_.run([this, leadership, content = std::move(content)]() mutable {
    lane_.working_on("loading the stored state");
    constexpr std::size_t records_max = 20;
    if (!content.past.empty()) {
      auto past = content.past.extract(content.past.begin());
      history_.take(past.key(), std::move(past.mapped()));
      return true;
    }
    if (!content.records.empty()) {
      core::Learn some{lane_.now(), {}};
      while (!content.records.empty() && some.records.size() < records_max) {
        some.records.push_back(std::move(content.records.back()));
        content.records.pop_back();
        if (options_.planted_in_operations == PlantedBug::suspension_lost_at_failover) {
          some.records.back().suspensions.clear();
        }
        ++learnt_;
      }
      core::Effects none;
      core_.step(some, none);
      return true;
    }
    if (!content.jobs.empty()) {
      const auto job = content.jobs.extract(content.jobs.begin());
      jobs_.learn(job.key(), job.mapped());
      return true;
    }
    lead(leadership, std::move(content));
    return false;
  });
}

// `content`: without what was learnt already.
void Node::lead(const election::Leadership& leadership, StoreContent content) {
  const std::string token = fmt::format("{:08x}", lane_.entropy().next() & 0xffffffff);
  lane_.log().info("services", "became the leader: {} apps, framework {}", learnt_,
                   content.framework_id.empty() ? "new" : content.framework_id);
  leads_ = true;
  stored_framework_id_ = content.framework_id;
  LinkOptions link = link_options_of(options_, doors_.voucher());
  LinkCallbacks callbacks;
  callbacks.hear = [this](const core::Event& event) {
    replicas_.was_cluster_restored() ? offer_gate_.hear(event) : hear_master(event);
  };
  callbacks.named = [this](const std::string& id, std::function<void()> stored) {
    const bool is_new = std::exchange(stored_framework_id_, id) != id;
    is_new ? store_->set_framework_id(id, std::move(stored)) : stored();
  };
  callbacks.deposed = [this](const std::string& why) { on_lost(why); };
  callbacks.member_answer = [this](const std::string& agent, const std::string& data) {
    ensembles_.on_message(agent, data);
  };
  link_ = std::make_unique<SchedulerLink>(lane_, network_, std::move(link), std::move(callbacks));
  link_->set_framework_id(content.framework_id);
  const std::set<std::string> unreadable = content.unreadable;
  const std::uint64_t epoch = unstored_catalog_epoch_ = leadership.epoch.value();
  submit(core::Lead{lane_.now(),
                    token,
                    {},
                    std::move(content.plans),
                    std::move(content.groups),
                    history_.newest_ms(),
                    std::move(content.unreadable),
                    std::move(content.intents),
                    lane_.wall().millis,
                    epoch,
                    {std::move(content.volumes), content.catalog_epoch + 1 != epoch},
                    true});
  quotas_ = std::make_unique<QuotaFeed>(
      lane_, network_, election_->client(),
      QuotaFeedOptions{options_.zk.path + ".synod", options_.tls, doors_.voucher(),
                       [this] { return master_address_; },
                       [this](const core::Event& event) { submit(event); }});
  quotas_->start();
  jobs_.lead(*store_, token);
  ensembles_.lead(*store_, content.ensembles);
  names_.lead(leadership, unreadable);
  hosts_.lead(*store_, content, lane_, [this] { return doors_.are_on(); });
  certificates_.lead(*store_, content.orders);
  rebalancing_.lead(
      *store_, content.rebalances,
      options_.new_clusters_rebalance && content.framework_id.empty() && learnt_ == 0);
  volumes_.lead(*store_, content.volume_operations);
  replicas_.lead(*store_, content.replicated);
  applies_.lead(*store_, content.applies);
  projects_.lead(*store_, content.projects);
  calls_.lead();
  autoscaler_.lead();
  auto_removal_.lead();
  event_keeper_.lead();
  releases_.start({std::bind_front(&Node::all_know, this), [this] { return master_address_; },
                   doors_.voucher()});
  definitions_.start([this] { return doors_.are_on() ? master_address_ : std::nullopt; },
                     doors_.voucher());
  images_.lead();
  content_.lead(options_.lists_volumes && unreadable.empty());
  names_.enter(election_->client(), {options_.zk.path, leadership.candidate_path,
                                     election::private_acl_for(options_.zk)});
  names_.tell_others([this] { return zkclient::member_servers(options_.zk); },
                     [this] { return stored_framework_id_; },
                     [this](const std::string& digest) { rebalancing_.hear_agents(digest); });
  detect_master();
}

void Node::detect_master() {
  election::DetectorOptions detector;
  detector.connect = options_.zk;
  detector.session_timeout = options_.session_timeout;
  detector.adaptive_timeout = options_.adaptive_timeout;
  detector_ = std::make_unique<election::Detector>(
      lane_, network_, std::move(detector),
      scope_.wrap([this](const std::optional<election::Leader>& leader) { on_master(leader); }));
}

void Node::on_master(const std::optional<election::Leader>& leader) {
  const auto address = leader ? election::candidate_address(leader->data) : std::nullopt;
  master_ = address ? ports::to_string(*address) : "";
  lane_.log().info("services", "leading master: {}", address ? master_ : "none");
  master_address_ = address;
  follow_master();
}

// Another scheduler may lead by now, with newer wishes: it would lose its subscription to us, and
// its tasks.
void Node::follow_master() {
  if (link_ != nullptr) {
    link_->set_silent(silent_);
    link_->set_master(master_address_);
  }
}

void Node::all_know(const char* feature, const operations::FeatureKnown& done) {
  operations::all_candidates_know(election_->client(), options_.zk.path + election_path, feature,
                                  done);
}

void Node::on_may_speak(bool may_speak) {
  lane_.log().info("services", "{}",
                   may_speak ? "leadership confirmed" : "pausing until leadership is confirmed");
  silent_ = !may_speak;
  follow_master();
}

void Node::on_lost(const std::string& why) {
  leads_ = false;
  fatal_(why);
}

void Node::hear_master(const core::Event& event) {
  const auto* update = std::get_if<core::Update>(&event);
  if (update == nullptr) {
    return submit(event);
  }
  Pods::Heard heard = pods_.hear(*update);
  if (heard.acknowledge) {
    link_->perform(*heard.acknowledge);
  }
  if (heard.update) {
    heard.update->lacks_room =
        update->never_began && content_.has_no_room_for(heard.update->task_id);
    submit(*heard.update);
  }
}

void Node::submit(const core::Event& event) {
  lane_.working_on(event_in_words(event));
  core::Effects effects;
  api_.hear(event);
  names_.hear(event);
  ensembles_.hear(event);
  auto narrowed = ensembles_.without_members_ports(event);
  replicas_.hear(event, &narrowed);
  core_.step(narrowed ? *narrowed : event, effects);
  between_since_ =
      core_.is_between() ? std::optional(between_since_.value_or(lane_.now())) : std::nullopt;
  if (const auto* change = std::get_if<core::Deploy>(&event)) {
    applies_.on_change(*change, effects);
    projects_.on_change(*change);
  }
  if (link_ != nullptr) {
    link_->keep_rooms(room_keeper_.after(core_, event));
    if (std::holds_alternative<core::ChangeVolumes>(event)) {
      link_->set_cordon_exceptions(core::cordon_exceptions(core_));
    }
  }
  store_->gather([&] {
    for (const core::Effect& effect : effects) {
      perform(effect);
    }
    if (unstored_catalog_epoch_ != 0 && !core_.volumes().all().empty()) {
      store_->store_catalog_epoch(std::exchange(unstored_catalog_epoch_, 0));
    }
  });
  jobs_.look();
  preemptor_.hear(event);
  replacements_.look();
  if (options_.lists_volumes) {
    volume_inventory_.hear(event);
  }
  knows_quotas_ = knows_quotas_ || std::holds_alternative<core::SetQuotas>(event);
  const bool is_wish =
      std::holds_alternative<core::Deploy>(event) || std::holds_alternative<core::Lead>(event);
  if (is_wish && !has_role_) {
    take_role();
  }
}

// Volumes are reserved for a role of our own. Once there was a need for it, it stays: what is
// reserved would be out of sight otherwise.
void Node::take_role() {
  if (core::needs_role(core_)) {
    has_role_ = true;
    lane_.after(Duration(), scope_.wrap([this] { link_->set_role(reserving_role); }));
  }
}

void Node::perform(const core::Effect& effect) {
  api_.see(effect);
  names_.see(effect);
  images_.see(effect);
  replicas_.see(effect);
  content_.see(effect);
  if (const auto* store = std::get_if<core::Store>(&effect)) {
    store_->store(*store);
  } else if (const auto* volume = std::get_if<core::StoreVolume>(&effect)) {
    store_->store(*volume);
  } else if (const auto* erase = std::get_if<core::Erase>(&effect)) {
    store_->erase(*erase);
  } else if (const auto* plan = std::get_if<core::StorePlan>(&effect)) {
    store_->store(*plan);
  } else if (const auto* done = std::get_if<core::ErasePlan>(&effect)) {
    store_->erase(*done);
  } else if (const auto* past = std::get_if<core::StorePast>(&effect)) {
    history_.remember(*past);
    store_->store(*past);
    for (const std::string& app : history_.forget_the_oldest()) {
      store_->forget_past(app);
    }
  } else if (const auto* group = std::get_if<core::StoreGroup>(&effect)) {
    store_->store(*group);
  } else if (const auto* intent = std::get_if<core::StoreIntent>(&effect)) {
    store_->store(*intent);
  } else if (const auto* ended = std::get_if<core::EraseIntent>(&effect)) {
    store_->erase(*ended);
  } else if (const auto* timer = std::get_if<core::SetTimer>(&effect)) {
    lane_.cancel(timer_);
    timer_ = lane_.after(timer->at - lane_.now(),
                         scope_.wrap([this] { submit(core::Tick{lane_.now()}); }));
  } else if (std::holds_alternative<core::Continue>(effect)) {
    lane_.after(Duration(), scope_.wrap([this] { submit(core::GoOn{lane_.now()}); }));
  } else if (const auto* reply = std::get_if<core::Reply>(&effect)) {
    jobs_.on_reply(*reply);
    ensembles_.on_reply(*reply);
    volumes_.on_reply(*reply);
  } else if (const auto* note = std::get_if<core::Note>(&effect)) {
    lane_.log().info("services", "{}{} {}", note->app,
                     note->index == 0 ? "" : "." + std::to_string(note->index), note->text);
    jobs_.on_note(*note);
    if (note->kind == "running" || note->kind == core::reconciled_note) {
      shared_networks_.on_running(note->app);
    }
  } else if (link_ != nullptr) {
    for (core::Effect& told : pods_.for_master(effect)) {
      if (auto* accept = std::get_if<core::Accept>(&told)) {
        volumes_.keep_images(accept);
        replicas_.add_aliases(accept);
        if (replicas_.was_cluster_restored()) {
          volume_ops::require_current_copies(core_.volumes(), accept);
        }
      }
      link_->perform(told);
    }
  }
}

Api::LeaderStatus Node::leader_status() const {
  Api::LeaderStatus leader_status;
  leader_status.scheme = http::scheme_of(options_.tls);
  leader_status.leads = leads_ && election_ != nullptr && election_->may_speak();
  leader_status.leader = leader_status.leads ? ports::to_string(options_.advertised) : leader_;
  if (!leader_status.leads && leader_status.leader == ports::to_string(options_.advertised)) {
    leader_status.leader.clear();  // elected, and not ready yet
  }
  leader_status.subscribed = link_ != nullptr && link_->subscribed();
  leader_status.framework_id = link_ == nullptr ? "" : link_->framework_id();
  leader_status.master = master_;
  leader_status.port = options_.advertised.port;
  leader_status.zk = "zk://" + zkclient::servers_text(options_.zk) + options_.zk.path;
  return leader_status;
}

}  // namespace synod::services
