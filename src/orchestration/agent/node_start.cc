// The start of an agent, step by step between the two Lanes.
#include <algorithm>

#include "orchestration/agent/disk/disk_guard.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/model/node_labels.h"
#include "orchestration/agent/node_parts.h"
#include "orchestration/agent/runner/journal_salvage.h"
#include "orchestration/agent/runner/look_up.h"
#include "orchestration/agent/runner/volume_recovery.h"
#include "orchestration/agent/views.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/v1.h"
#include "platform/http/members.h"
#include "platform/ports/entropy.h"

namespace synod::agent {

namespace {

constexpr int lock_attempts_max = 30;
constexpr Duration lock_attempt_interval = Duration::millis(100);
constexpr std::size_t open_to_size_max = 4096;
constexpr std::size_t executor_keys_size_max = 16 << 20;

std::string own_host(const Options& options, const ports::Network& network) {
  if (options.ip != "0.0.0.0" && options.ip != "::") {
    return options.ip;
  }
  // Loopback comes last: it is no address for others.
  const auto addresses = network.local_addresses();
  if (std::ranges::contains(addresses, options.advertise_ip, &ports::Address::host)) {
    return options.advertise_ip;
  }
  return addresses.empty() ? "127.0.0.1" : addresses.front().host;
}

std::string advertised_host(const Options& options, const ports::Network& network) {
  return options.advertise_ip.empty() ? own_host(options, network) : options.advertise_ip;
}

// Each is busy for a while, and waits for the disk and for others in between.
std::size_t starts_at_once(const ports::Host& host) {
  return static_cast<std::size_t>(std::max<std::int64_t>(2 * host.cpus_milli() / 1000, 2));
}

// 0: whatever it gets.
std::uint16_t advertised_port(const Options& options) {
  return options.advertise_port != 0 ? options.advertise_port : options.port;
}

core::Options core_options(const Options& options, std::uint64_t seed) {
  core::Options made;
  made.seed = seed;
  made.update_retry_min = options.update_retry_min;
  made.executor_registration_timeout = options.executor_registration_timeout;
  made.executor_reregistration_timeout = options.executor_reregistration_timeout;
  made.registration_backoff = options.registration_backoff_factor;
  made.accept_new_lineage = options.accept_new_lineage;
  made.planted = options.planted;
  return made;
}

}  // namespace

Node::Node(const Options& options, const NodePorts& ports, NodeHandler handler)
    : options_(options),
      ports_(ports),
      handler_(std::move(handler)),
      history_(options.completed_executors_max) {
  core_ = std::make_unique<core::Core>(core_options(options_, ports_.lane.entropy().next()));
  link_ = std::make_unique<MasterLink>(
      ports_.lane, ports_.network, options_.version,
      MasterLinkHandler{[this](const mesos::internal::MasterEvent& event) { on_event(event); },
                        [this](const std::string& reason) {
                          if (source_ != nullptr) {
                            source_->refresh();
                          }
                          step(core::MasterLost{reason, master_.has_value()});
                        },
                        [this](Instant asked) { renew_leases(asked); }},
      options_.tls);
  leases_ = std::make_unique<Leases>(
      ports_.lane, *core_, [this] { link_->request_lease(); },
      [this](core::LimitReached expired) { step(std::move(expired)); });
  if (options_.credential) {
    link_->show(access::basic_of(*options_.credential));
  }
  executor_api_ = std::make_unique<ExecutorApi>(
      ports_.lane, *core_,
      ExecutorApiHandler{[this](core::EventBody body) { on_executor_event(std::move(body)); },
                         [this] { return agent_info(); },
                         [this](const core::ExecutorKey& key, const std::string& data) {
                           on_executor_message(key, data);
                         },
                         [this] { return advertised_.host; },
                         [this](const core::ExecutorKey& key, const http::Request& request) {
                           return is_from_executor(key, request);
                         },
                         [this] { link_->request_lease(); }});
  views_ = std::make_unique<Views>(*this);
}

const http::Router& Node::routes() const { return views_->routes(); }

Node::~Node() {
  ports_.lane.cancel(wake_timer_);
  ports_.lane.cancel(measure_timer_);
  if (journal_ != nullptr) {
    // What it holds belongs to the other Lane.
    (void)ports_.journal_lane.try_post([home = std::move(journal_)] {
      home->writer.reset();
      home->lock.reset();
    });
  }
}

Status Node::start() {
  SYNOD_TRY_ASSIGN(given_, total_resources(options_, ports_.host));
  SYNOD_TRY_ASSIGN(attributes_, resources::parse_attributes(options_.attributes));
  hostname_ = options_.hostname.empty() ? ports_.host.name() : options_.hostname;
  boot_id_ = ports_.host.boot_id();
  started_at_ = ports_.lane.now();
  started_wall_ = ports_.lane.wall();
  SYNOD_TRY_ASSIGN(
      source_,
      make_master_source(
          MasterSourceOptions{options_.master, options_.zk_session_timeout, options_.coordinators},
          ports_.lane, ports_.network,
          [this](std::optional<ports::HostPort> master) { on_master(std::move(master)); }));
  auto back = scope_.wrap([this](const std::shared_ptr<Opened>& result) { opened(result); });
  ports_.journal_lane.post([disk = &ports_.disk, lane = &ports_.lane,
                            journal_lane = &ports_.journal_lane, options = options_,
                            fresh_id = ports_.lane.entropy().next(), back] {
    open_when_free(*journal_lane, *disk, options, fresh_id, lock_attempts_max,
                   [lane, back](const std::shared_ptr<Opened>& result) {
                     lane->post([back, result]() mutable { back(result); });
                   });
  });
  return {};
}

// A child of an agent that was killed in the middle of a fork holds its lock a little longer.
void Node::open_when_free(ports::Lane& journal_lane, ports::Disk& disk, const Options& options,
                          std::uint64_t fresh_id, int attempts,
                          const std::function<void(const std::shared_ptr<Opened>&)>& done) {
  auto result = std::make_shared<Opened>();
  storage::RecordJournalOptions journal;
  journal.room_size_bytes = options.journal_room_bytes;
  result->status = [&]() -> Status {
    const std::string directory = containerizer::journal_directory(options.work_dir);
    SYNOD_TRY(finish_salvage(disk, directory));
    SYNOD_TRY(disk.make_directories(directory));
    SYNOD_TRY_ASSIGN(result->lock, disk.lock(options.work_dir));
    recover_volumes(disk, options.work_dir, journal_lane.log());
    SYNOD_TRY_ASSIGN(result->masters_only,
                     disk.exists(containerizer::masters_only_file(options.work_dir)));
    const std::string open_to = containerizer::open_to_file(options.work_dir);
    SYNOD_TRY_ASSIGN(const bool is_told, disk.exists(open_to));
    if (is_told) {
      SYNOD_TRY_ASSIGN(result->open_to, ports::read_file(disk, open_to, open_to_size_max));
    }
    const std::string labels = node_labels_file(options.work_dir);
    SYNOD_TRY_ASSIGN(const bool has_labels, disk.exists(labels));
    if (has_labels) {
      SYNOD_TRY_ASSIGN(result->labels, ports::read_file(disk, labels, 64 << 10));
    }
    const std::string keys = containerizer::executor_key_file(options.work_dir);
    SYNOD_TRY_ASSIGN(const bool has_keys, disk.exists(keys));
    if (has_keys) {
      SYNOD_TRY_ASSIGN(result->executor_keys, ports::read_file(disk, keys, executor_keys_size_max));
    }
    auto found = storage::RecordJournal::open(disk, directory, journal, fresh_id);
    if (!found && found.error().code == ErrorCode::corrupt) {
      SYNOD_TRY_ASSIGN(const std::string aside, salvage_journal(disk, directory, fresh_id + 1));
      journal_lane.log().error("agent",
                               "the journal is damaged ({}). It is kept in {}, and the agent "
                               "continues from its intact part",
                               found.error().message, aside);
      found = storage::RecordJournal::open(disk, directory, journal, fresh_id);
    }
    SYNOD_TRY_ASSIGN(storage::OpenedJournal opened, std::move(found));
    if (options.keeps_identity) {
      result->identity = std::make_unique<IdentityCopy>(disk, journal_lane.log(), options.work_dir);
      SYNOD_TRY(result->identity->reconcile(opened));
    }
    result->journal = std::move(opened.journal);
    result->records = std::move(opened.records);
    return {};
  }();
  if (!result->status && result->status.error().code == ErrorCode::busy && attempts > 1) {
    journal_lane.after(lock_attempt_interval,
                       [&journal_lane, &disk, options, fresh_id, attempts, done] {
                         open_when_free(journal_lane, disk, options, fresh_id, attempts - 1, done);
                       });
    return;
  }
  result->cgroups = containerizer::detect_cgroups(disk, options.cgroups, fresh_id);
  done(result);
}

Status Node::replay(const std::vector<Bytes>& records) {
  for (const Bytes& bytes : records) {
    SYNOD_TRY_ASSIGN(const core::Record record, core::decode_record(bytes));
    SYNOD_TRY(core_->replay(record));
    history_.take(record);
  }
  return {};
}

void Node::opened(const std::shared_ptr<Opened>& opened) {
  if (!opened->status) {
    const Error& error = opened->status.error();
    return end(error.code == ErrorCode::busy
                   ? Error{ErrorCode::busy, "another agent uses --work_dir=" + options_.work_dir}
                   : with_context("--work_dir=" + options_.work_dir, error));
  }
  if (const Status replayed = replay(opened->records); !replayed) {
    return end(replayed.error());
  }
  if (const auto fits = total(); !fits) {
    return end(
        with_context("the agent has fewer resources than before. Give it --resources with at least "
                     "what was reserved, or another --work_dir",
                     fits.error()));
  }
  masters_only_ = opened->masters_only;
  labels_ = resources::parse_attributes(opened->labels).value_or({});
  attributes_ = with_labels(attributes_, labels_);
  // An agent of a release that asked no master was open to all users of its machine.
  open_to_ = !opened->open_to.empty()                               ? opened->open_to
             : core_->agent_id().empty() || options_.keeps_identity ? access::for_owner
                                                                    : access::for_everyone;
  take_executor_keys(opened->executor_keys);
  opened_ = opened;
  make_writer(opened);
  LookUp what{ports_.journal_lane,       ports_.disk, ports_.processes,
              opened->cgroups,           boot_id_,    options_.work_dir,
              advertised_port(options_), {}};
  for (const auto& [id, process] : core_->unfinished_containers()) {
    const auto key = sandbox_key(core_->agent_id(), core_->find(id)->spec, id);
    what.containers.push_back({id, process,
                               containerizer::sandbox_directory(options_.work_dir, key),
                               containerizer::cgroup_name(key), key.parent});
  }
  auto back =
      scope_.wrap([this](const std::vector<core::ContainerFound>& found) { checked(found); });
  // What does not run as journaled is ended wholly before its tasks are spoken of.
  ports_.journal_lane.post([lane = &ports_.lane, what, back] {
    look_up(what, [lane, back](std::vector<core::ContainerFound> found) {
      lane->post([back, found = std::move(found)]() mutable { back(found); });
    });
  });
}

void Node::make_writer(const std::shared_ptr<Opened>& opened) {
  journal_ = std::make_shared<JournalHome>();
  auto durable = scope_.wrap([this](std::uint64_t seq, bool is_long) { on_durable(seq, is_long); });
  auto full = scope_.wrap([this](bool is_full) {
    journal_full_ = is_full;
    set_pressure();
  });
  auto failed = scope_.wrap([this](const Error& error) { end(with_context("journal", error)); });
  // Positions count on from what was replayed.
  ports_.journal_lane.post([home = journal_, opened, lane = &ports_.lane,
                            journal_lane = &ports_.journal_lane, durable, full, failed] {
    home->lock = std::move(opened->lock);
    home->identity = std::move(opened->identity);
    const auto tell = [lane](std::function<void()> task) { lane->post(std::move(task)); };
    JournalHandler handler;
    handler.durable = [tell, durable, weak = std::weak_ptr<JournalHome>(home)](std::uint64_t seq) {
      const auto alive = weak.lock();
      const bool is_long = alive != nullptr && alive->writer->is_long();
      tell([durable, seq, is_long]() mutable { durable(seq, is_long); });
    };
    handler.full = [tell, full](bool is_full) {
      tell([full, is_full]() mutable { full(is_full); });
    };
    handler.failed = [tell, failed](const Error& error) {
      tell([failed, error]() mutable { failed(error); });
    };
    home->writer = std::make_unique<JournalWriter>(*journal_lane, std::move(opened->journal),
                                                   std::move(handler));
  });
}

std::string Node::identities_directory() const {
  const bool can = options_.make_key && !options_.secrets_directory.empty();
  return can ? options_.secrets_directory + ".identities" : "";
}

containerizer::Options Node::containerizer_options(const containerizer::Cgroups& cgroups) const {
  containerizer::Options made;
  made.work_dir = options_.work_dir;
  made.program = options_.program;
  made.cgroups = cgroups;
  made.cgroups_enable_cfs = options_.cgroups_enable_cfs;
  made.revocable_cpu_low_priority = options_.oversubscription.cpu_low_priority;
  made.switch_user = options_.switch_user;
  made.is_root = options_.is_root;
  made.own_user = options_.own_user;
  made.agent_endpoint = to_string(advertised_);
  made.executor_socket = options_.executor_socket;
  made.executor_key = executor_key_;
  made.recovery_timeout = options_.recovery_timeout;
  made.executor_reregistration_timeout =
      std::min(options_.executor_reregistration_timeout, Duration::seconds(2));
  made.executor_shutdown_grace_period = options_.executor_shutdown_grace_period;
  made.environment = options_.executor_environment;
  made.java_library = options_.java_library;
  made.rotation = options_.rotation;
  made.frameworks_home = options_.frameworks_home;
  made.runtime = images_options().runtime;
  made.default_registry = options_.default_registry;
  made.sandbox_directory = options_.sandbox_directory;
  made.capabilities = options_.capabilities;
  made.open_files_max = options_.open_files_max;
  made.network_prefix = options_.network_prefix;
  made.agent_ip = options_.ip;
  made.resolver = options_.resolver;
  made.container_resolver = options_.container_resolver;
  made.overlay_prefix = options_.overlay_prefix;
  made.mesh = {options_.xds_port, options_.region, options_.zone, identities_directory()};
  made.seccomp_profiles = options_.seccomp_profiles;
  made.node_facts = {{"node.hostname", hostname_},
                     {"node.ip", advertised_.host},
                     {"node.region", options_.region},
                     {"node.zone", options_.zone}};
  for (const resources::Attribute& attribute : attributes_) {
    made.node_facts["node.attribute." + attribute.name] =
        resources::to_string(attribute).substr(attribute.name.size() + 1);
  }
  return made;
}

NetworksOptions Node::networks_options() const {
  NetworksOptions made;
  made.directory = containerizer::provisioner_directory(options_.work_dir) + "/network";
  made.environment = options_.own_environment;
  made.is_possible = options_.is_root && !options_.runtime.empty();
  return made;
}

ImagesOptions Node::images_options() const {
  ImagesOptions made;
  made.directory = containerizer::provisioner_directory(options_.work_dir);
  made.runtime = options_.runtime.substr(0, options_.runtime.find(' '));
  made.is_root = options_.is_root;
  made.program = options_.program;
  made.credentials = options_.docker_config;
  made.credentials_file = options_.docker_config_file;
  made.environment = options_.own_environment;
  made.unused_max = options_.image_unused_max;
  made.stall_timeout = options_.fetcher_stall_timeout;
  return made;
}

ArtifactOptions Node::artifact_options() const {
  ArtifactOptions made;
  made.cache_directory = options_.fetcher_cache_directory.empty()
                             ? options_.work_dir + "/fetch"
                             : options_.fetcher_cache_directory;
  made.cache_bytes_max = options_.fetcher_cache_bytes;
  made.stall_timeout = options_.fetcher_stall_timeout;
  made.environment = environment_of_programs();
  return made;
}

// Of ours only what finds programs and servers: some of them run as the tasks' users.
std::map<std::string, std::string> Node::environment_of_programs() const {
  std::map<std::string, std::string> made = {{"LC_ALL", "C.UTF-8"}};
  for (const auto& [name, value] : options_.own_environment) {
    if (name == "PATH" || name.ends_with("_proxy") || name.ends_with("_PROXY") ||
        name.starts_with("SSL_CERT_") || name == "CURL_CA_BUNDLE") {
      made[name] = value;
    }
  }
  return made;
}

void Node::make_launcher() {
  const LauncherPorts ports{ports_.lane, ports_.files_lane, ports_.disk, ports_.processes};
  const auto report = [this](core::EventBody body) {
    if (const auto* gone = std::get_if<core::ContainerGone>(&body)) {
      views_->operators().container_gone(*gone);
    }
    step(std::move(body));
  };
  removal_ = std::make_unique<Removal>(
      ports, containerizer::program_directory(options_.work_dir, "rm"), options_.own_environment);
  sandboxes_ = std::make_unique<Sandboxes>(ports, ports_.host, options_.work_dir,
                                           options_.sandboxes, *removal_);
  volumes_ = std::make_unique<Volumes>(
      ports, *removal_, *sandboxes_, options_.work_dir,
      [this](const std::vector<std::string>& volumes) { step(core::VolumesRemoved{volumes}); });
  images_ = std::make_unique<Images>(ports, images_options(), *removal_);
  images_->on_pulled([this](Duration took) { image_pulls_.add(took); });
  networks_ = std::make_unique<Networks>(ports, networks_options());
  artifacts_ = std::make_unique<Artifacts>(ports, artifact_options(), *removal_);
  questions_ = std::make_unique<Questions>(ports_.lane, ports_.network, options_.tls, [this] {
    return Questions::Master{link_->master(), link_->stream_id()};
  });
  const std::string& in_memory = options_.secrets_directory;
  secrets_ = std::make_unique<TaskSecrets>(ports, *questions_, in_memory);
  identities_ =
      std::make_unique<TaskIdentities>(ports, *questions_, options_.tls,
                                       in_memory.empty() ? "" : in_memory + "/" + identities_folder,
                                       [this] { return masters_only_; });
  certificates_ = std::make_unique<TaskCertificates>(ports, *questions_, identities_directory(),
                                                     options_.make_key);
  launcher_ =
      std::make_unique<Launcher>(ports, containerizer_options(opened_->cgroups), boot_id_,
                                 Launcher::Stores{*images_, *networks_, *artifacts_, *sandboxes_,
                                                  *secrets_, *identities_, *certificates_},
                                 starts_at_once(ports_.host), report);
  warden_ = std::make_unique<Warden>(
      ports, launcher_->options(), *core_,
      WardenOptions{options_.enforce_disk_quota, options_.disk_count_interval,
                    environment_of_programs()},
      report);
  disk_guard_ = std::make_unique<DiskGuard>(
      ports, DiskGuard::Host{launcher_->options(), *core_, *images_, *artifacts_, masters_only_,
                             environment_of_programs(), report});
  load_watch_ = std::make_unique<LoadWatch>(ports, options_.oversubscription, *core_, report);
}

void Node::checked(const std::vector<core::ContainerFound>& found) {
  if (Status listening = listen(); !listening) {
    return end(listening.error());
  }
  make_launcher();
  isolation_ = containerizer::in_words(opened_->cgroups, options_.cgroups);
  opened_.reset();
  std::set<std::string> groups;
  for (const auto& [key, executor] : core_->executors()) {
    if (executor.spec.group) {
      groups.insert(to_string(executor.spec.group->container));
    }
  }
  step(core::RecoveryChecked{boot_id_, found});
  recovery_time_ = ports_.lane.now() - started_at_;
  images_->start(launcher_->containers());
  secrets_->start(launcher_->containers());
  identities_->start(launcher_->containers());
  certificates_->start(launcher_->containers());
  networks_->start(std::move(groups), launcher_->containers());
  volumes_->start();
  views_->operators().start();
  sandboxes_->start([this] { return launcher_->containers(); });
  write_endpoint();
  measure_now();
  ports_.lane.log().info("agent", "listening on {}, work_dir {}, resources {}",
                         to_string(advertised_), options_.work_dir, to_string(*total()));
  handler_.ready(advertised_);
  if (master_) {
    warn_if_unreachable();
    step(core::MasterDetected{});
  }
}

Status Node::listen() {
  http::ServerOptions server;
  server.tls = http::tls_for_members(options_.tls);
  server.names = {options_.hostname};
  server.asks_users = !options_.tls.enabled();
  server.in_pieces = [this](const http::Request& head) { return routes().takes_in_pieces(head); };
  server_ =
      std::make_unique<http::Server>(ports_.lane, ports_.network, std::move(server),
                                     [this](http::Request request, http::Responder responder) {
                                       routes()(std::move(request), std::move(responder));
                                     });
  SYNOD_TRY(server_->listen(ports::Address{options_.ip, options_.port}));
  advertised_.host = advertised_host(options_, ports_.network);
  advertised_.port = advertised_port(options_);
  if (advertised_.port == 0) {
    advertised_.port = server_->address().port;
  }
  if (options_.executor_socket.empty()) {
    return {};
  }
  executor_socket_ = std::make_unique<ExecutorSocket>(ports_.lane, ports_.network, routes());
  SYNOD_TRY(executor_socket_->listen(options_.executor_socket));
  return options_.open_socket_to_all(options_.executor_socket);
}

// For executors that outlived us, should we come back on another port. Not the advertised address:
// a NAT may not lead that back to this machine.
void Node::write_endpoint() {
  const ports::Address reached{own_host(options_, ports_.network), server_->address().port};
  ports_.files_lane.post([disk = &ports_.disk, log = &ports_.lane.log(),
                          path = containerizer::endpoint_file(options_.work_dir),
                          text = to_string(reached) + "\n"] {
    if (Status written = ports::write_file_atomically(*disk, path, text); !written) {
      log->warning("agent", "{}: {}", path, to_string(written.error()));
    }
  });
}

}  // namespace synod::agent
