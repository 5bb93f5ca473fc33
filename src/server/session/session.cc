#include "server/session/session.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <utility>

#include "coordination/zkclient/connect_string.h"
#include "platform/access/credentials.h"
#include "platform/http/members.h"
#include "platform/ports/entropy.h"
#include "platform/ports/socket_path.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/context_file.h"
#include "server/config/coordinators_file.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/liveness_probe.h"
#include "server/config/member_tls.h"
#include "server/config/typed.h"
#include "server/session/in_task.h"
#include "server/session/locate.h"
#include "server/session/own_socket.h"
#include "server/session/word.h"

extern char** environ;

namespace synod::cli {
namespace {

constexpr char idempotency_header[] = "Idempotency-Key";
constexpr Duration master_timeout = Duration::seconds(2);
constexpr Duration change_timeout = Duration::seconds(10);
constexpr Duration extended_timeout_max = Duration::seconds(40);
// How long a change of leader may take: the session of a silent one, and the answer of the next.
constexpr Duration master_patience = Duration::seconds(8);
constexpr Duration master_pause = Duration::millis(30);
constexpr char quorum_path[] = "/synod/v1/quorum";

// A master without a quorum is alive, but will not finish a change.
http::Request probe_beside(const http::Request& request) {
  http::Request probe;
  const bool changes = request.method != "GET" && request.target.starts_with("/synod/v1/");
  probe.target = changes ? quorum_path : "/health";
  if (changes && request.headers.has("Authorization")) {
    probe.headers.set("Authorization", std::string(request.headers.get("Authorization")));
  }
  return probe;
}
// The whole state of a large cluster, from our own masters.
constexpr std::size_t document_size_bytes_max = 256 << 20;
constexpr json::Limits document_limits{.size_bytes_max = document_size_bytes_max,
                                       .values_max = SIZE_MAX};

machine::MachineOptions logging(LogLevel level, machine::Others others) {
  machine::MachineOptions options;
  options.log_level = level;
  options.others = others;
  return options;
}

std::vector<std::string> addresses_of(const ClusterFile& file, const std::string& role) {
  std::vector<std::string> addresses;
  for (const ClusterProcess* process : file.of_role(role)) {
    addresses.push_back(process->address);
  }
  return addresses;
}

// "zk://a:1,b:2/mesos" or "a:1,b" -> {"a:1", "b:2181"}.
Result<std::vector<std::string>> servers_of(const std::string& zk) {
  std::vector<std::string> servers;
  if (!zk.empty()) {
    SYNOD_TRY_ASSIGN(const zkclient::ConnectString connect, zkclient::parse_connect_string(zk));
    for (const ports::HostPort& server : connect.servers) {
      servers.push_back(ports::to_string(server));
    }
  }
  return servers;
}

// What --zk and --master alone tell: nothing is known of the cluster's processes.
Result<Target> remote_target(const TargetOptions& options) {
  Target target;
  target.zk = options.zk;
  std::string master = options.master;
  if (master.starts_with("zk://")) {  // as agents are told it
    target.zk = std::exchange(master, "");
  }
  SYNOD_TRY_ASSIGN(target.coordinators, servers_of(target.zk));
  if (!master.empty()) {
    SYNOD_TRY_ASSIGN(master, master_address(master));
    target.masters = {master};
    if (ports::is_socket_path(master)) {  // the master asks the scheduler for whoever comes so
      target.services = {master};
    }
  }
  return target;
}

}  // namespace

Session::Session() : Session(LogLevel::error) {}
Session::Session(LogLevel level, machine::Others others) : machine_(logging(level, others)) {
  reach_members_by("");
}
Session::~Session() = default;

Result<http::Response> Session::call(const std::string& host_port, http::Request request,
                                     Duration timeout) {
  SYNOD_TRY_ASSIGN(const ports::HostPort to,
                   ports::is_socket_path(host_port)
                       ? Result<ports::HostPort>(ports::HostPort{host_port, 0})
                       : ports::parse_host_port(host_port, 80));
  std::optional<Result<http::Response>> answer;
  http::CallOptions options;
  const bool is_extensible = timeout >= master_timeout && timeout <= change_timeout;
  options.timeout = is_extensible ? extended_timeout_max : timeout;
  options.connect_timeout = timeout;
  options.body_size_bytes_max = document_size_bytes_max;
  sign(to, &request);
  const http::Request health = probe_beside(request);
  const std::string what = request.method + " " + ports::to_string(to) + request.target;
  std::optional<http::Client> plain;
  http::Client& client = ports::is_socket_path(to.host) && tls_.enabled()
                             ? plain.emplace(lane(), machine_.network())
                             : *client_;
  const auto under_way =
      client.request(to, std::move(request), options, [&](Result<http::Response> result) {
        answer = std::move(result);
        machine_.stop();
      });
  std::unique_ptr<http::Call> probe;
  LivenessProbe liveness(
      lane(), timeout,
      [&] {
        probe = client.request(to, health, {}, [&](const Result<http::Response>& got) {
          if (got && json::parse(got->body).value_or({})["trouble"].as_string().empty()) {
            liveness.restart();
          }
        });
      },
      [&] {
        if (!answer) {
          answer = Error{ErrorCode::timed_out, what + ": timed out"};
          machine_.stop();
        }
      });
  if (is_extensible) {
    liveness.restart();
  }
  const Instant began = lane().now();
  // A signal may come in the same turn as the answer.
  interrupted_ = machine_.run() != 0 || !answer || interrupted_;
  if (!answer) {
    return Error{ErrorCode::closed, "interrupted"};
  }
  if (answer->has_value() && (*answer)->status < 500 && timeout <= change_timeout) {
    slowness_.note(lane().now() - began);
  }
  constexpr int unauthorized = 401;
  if (answer->has_value() && (*answer)->status == unauthorized) {
    return *denial_of(**answer, proof_);
  }
  if (displays_text_ && answer->has_value() &&
      (*answer)->headers.get("Content-Type").starts_with("application/json")) {
    (*answer)->body = escape_json_strings((*answer)->body);
  }
  return std::move(*answer);
}

void Session::sign(const ports::HostPort& to, http::Request* request) {
  if (proof_.token.empty() || ports::is_socket_path(to.host)) {
    return;
  }
  if (tls_.enabled() || stays_here(to.host)) {
    // "principal:secret", of servers that have Mesos' --credentials, is no token.
    const std::size_t colon = proof_.token.find(':');
    request->headers.set("Authorization", colon == std::string::npos
                                              ? "Bearer " + proof_.token
                                              : access::basic_of({proof_.token.substr(0, colon),
                                                                  proof_.token.substr(colon + 1)}));
  } else if (!said_why_unsigned_) {
    said_why_unsigned_ = true;
    stdio::println(
        stderr,
        "{} is not reached over HTTPS, so no credentials are sent: the token from {} could be "
        "read in transit. If it has TLS, name its CA: --tls authority.pem",
        ports::to_string(to), proof_.source);
  }
}

Result<json::Value> Session::get(const std::string& host_port, const std::string& target,
                                 Duration timeout) {
  http::Request request;
  request.target = target;
  SYNOD_TRY_ASSIGN(const http::Response response, call(host_port, std::move(request), timeout));
  if (auto denial = denial_of(response, proof_)) {
    return std::move(*denial);
  }
  if (response.status != 200) {
    return Error{response.status == 404 ? ErrorCode::not_found : ErrorCode::internal,
                 http::scheme_of(tls_) + host_port + target + " answered " +
                     std::to_string(response.status) + ": " + response.body.substr(0, 200)};
  }
  return json::parse(response.body, document_limits);
}

bool Session::turn() {
  interrupted_ = machine_.run() != 0;
  return !interrupted_;
}

bool Session::wait(Duration duration) {
  if (interrupted_) {
    return false;  // while a call was under way
  }
  bool rang = false;
  const ports::TimerId timer = lane().after(duration, [&, due = lane().now() + duration] {
    slowness_.note(lane().now() - due);
    rang = true;
    machine_.stop();
  });
  interrupted_ = machine_.run() != 0 || !rang;
  if (!rang) {
    lane().cancel(timer);
  }
  return !interrupted_;
}

void add_target_flags(Flags& flags, TargetOptions* options) {
  flags.set_common(true);
  flags.text("dir=DIR", &options->directory,
             "the cluster's directory (default: SYNOD_DIR, then ./.synod)");
  flags.text("zk=URL", &options->zk, "the coordinators: zk://host:port,.../mesos");
  flags.text("master=ADDRESS", &options->master, "a master: HOST, HOST:PORT or its master.sock");
  flags.text("tls=FILE", &options->tls,
             "client key, certificate and CA in one file, for HTTPS (default: SYNOD_TLS)");
  flags.text("context=NAME", &context_flag(), "a saved cluster: see synod context");
  flags.text("output=text|json", &options->output, "the output format");
  flags.set_common(false);
}

std::string default_directory() {
  const char* named = std::getenv("SYNOD_DIR");
  return named != nullptr && *named != '\0' ? named : ".synod";
}

std::string machine_cluster_directory() {
  const char* named = std::getenv("SYNOD_MACHINE_DIR");
  return absolute_path(named != nullptr && *named != '\0' ? named : "/var/lib/synod-compose");
}

void Session::reach_coordinators_as(const std::string& zk) {
  if (auto connect = zkclient::parse_connect_string(zk); connect) {
    coordinators_ = std::move(connect).value();
  }
}

ports::Tls Session::tls_towards(const ports::HostPort& coordinator) const {
  return zkclient::tls_towards(coordinators_, coordinator);
}

void Session::reach_members_by(const std::string& tls_file) {
  tls_ = tls_of_file(tls_file);
  // Who shows a token needs no certificate, and has the authority's alone.
  const auto text = tls_file.empty() ? std::string() : read_content(tls_file).value_or("");
  if (!text.empty() && !text.contains("PRIVATE KEY")) {
    tls_.certificate_path.clear();
  }
  proof_.by_certificate = !tls_.certificate_path.empty();
  client_ =
      std::make_unique<http::Client>(lane(), machine_.network(), http::ClientOptions{.tls = tls_});
}

namespace {

// A user who has logged in on a node, and may not read its certificate.
bool needs_context(Session& session) {
  const std::string own = own_tls(session.machine().disk());
  return !own.empty() && ::access(own.c_str(), R_OK) != 0 && errno == EACCES &&
         read_context().has_value();
}

// What answers beside a package that was never started is somebody else's cluster.
bool prefers_context(Session& session, const TargetOptions& options) {
  return is_never_started(session.machine().disk()) ? read_context().has_value()
                                                    : options.tls.empty() && needs_context(session);
}

// Of a cluster that no cluster.json describes.
std::string tls_beside(Session& session, const std::string& given) {
  return given.empty() && !needs_context(session) ? own_tls(session.machine().disk()) : given;
}

// Where this machine's servers keep what they know of coordinators.
std::vector<std::string> work_directories(const ClusterFile& file, const std::string& directory) {
  std::vector<std::string> directories;
  for (const ClusterProcess& process : file.processes) {
    directories.push_back(directory + "/" + process.id);
  }
  return directories;
}

// What cluster.json tells: all of a cluster, or one machine's part of it.
Status read_target(const ClusterFile& file, const std::string& directory, Target* target) {
  if (target->zk.empty()) {
    target->zk = with_kept_coordinators(file.zk, work_directories(file, directory));
    target->coordinators = addresses_of(file, "coordinator");
  }
  SYNOD_TRY_ASSIGN(const std::vector<std::string> all, servers_of(target->zk));
  const bool has_others = std::any_of(all.begin(), all.end(), [&](const std::string& server) {
    return !std::ranges::contains(target->coordinators, server);
  });
  const bool has_address =
      std::any_of(file.processes.begin(), file.processes.end(), [](const ClusterProcess& process) {
        const auto at = ports::parse_host_port(process.address, 0);
        return at && !ports::is_loopback({at->host, 0});
      });
  target->joined = has_others && has_address;
  if (target->joined || target->coordinators.empty()) {
    target->coordinators = all;
  }
  if (!target->joined) {
    target->services = addresses_of(file, "services");
    if (target->masters.empty()) {
      target->masters = addresses_of(file, "master");
    }
  }
  return {};
}

// A package that was installed and no more: to look for a quorum would mislead.
Status check_started(Session& session) {
  if (!is_never_started(session.machine().disk())) {
    return {};
  }
  constexpr Duration patience_here = Duration::millis(300);
  const auto answer = ask_word(session, {"127.0.0.1", 2181}, "ruok", patience_here);
  return answer || answer.error().code != ErrorCode::refused
             ? Status()
             : Status(Error{ErrorCode::not_found,
                            "Synod is not running on this machine. Start a single-node cluster "
                            "with `systemctl enable --now synod.target`, join one with `synod join "
                            "HOST`, or try it without systemd with `synod up`"});
}

// Where this machine has no cluster: that of the last login, or else `why_none`.
Result<Target> target_of_context(Session& session, const TargetOptions& options, Error why_none) {
  const std::optional<ClusterContext> context = read_context();
  if (!context.has_value()) {
    return why_none;
  }
  Target target;
  target.masters = context->masters;
  target.tls = tls_beside(session, options.tls);
  target.tls = target.tls.empty() ? context->tls : target.tls;
  target.is_of_context = true;
  return target;
}

Result<Target> target_of_requested_context(Session& session, const TargetOptions& options) {
  if (!context_flag().empty()) {
    set_typed_flags("--context=" + context_flag());
  }
  SYNOD_TRY_ASSIGN(
      Target target,
      target_of_context(session, options,
                        {ErrorCode::not_found, "there is no context \"" + requested_context() +
                                                   "\"; see `synod context ls`"}));
  // This machine's own certificate may be that of another cluster.
  target.tls = options.tls.empty() ? read_context().value_or(ClusterContext()).tls : options.tls;
  return target;
}

Result<Target> look_for_target(Session& session, const TargetOptions& options) {
  if (options.output != "text" && options.output != "json") {
    return Error{ErrorCode::invalid_argument,
                 "--output is text or json, not \"" + options.output + "\""};
  }
  std::string directory = options.directory;
  const bool named = !directory.empty();
  SYNOD_TRY_ASSIGN(Target target, remote_target(options));
  if (!named && (!options.zk.empty() || !options.master.empty())) {
    set_typed_flags(options.master.empty() ? "--zk=" + options.zk : "--master=" + options.master,
                    options.tls.empty() ? "" : "--tls=" + options.tls);
    const bool by_socket = ports::is_socket_path(options.master);
    target.tls = by_socket ? "" : tls_beside(session, options.tls);
    if (const auto context = read_context(); target.tls.empty() && !target.masters.empty() &&
                                             context && context->has_master(target.masters[0])) {
      target.tls = context->tls;
    }
    return target;
  }
  if (named) {
    set_typed_flags("--dir=" + options.directory);
  } else if (!requested_context().empty()) {
    return target_of_requested_context(session, options);
  }
  const char* of_environment = std::getenv("SYNOD_DIR");
  if (const auto task = named || of_environment != nullptr ? std::nullopt : around_task()) {
    target.masters = {task->master};
    target.tls = options.tls.empty() ? task->authority : options.tls;
    return target;
  }
  const bool may_use_context = !named && (of_environment == nullptr || *of_environment == '\0');
  if (!named) {
    directory = default_directory();
  }
  directory = absolute_path(directory);
  ports::Disk& disk = session.machine().disk();
  if (may_use_context && !disk.exists(cluster_file_path(directory)).value_or(true) &&
      disk.exists(cluster_file_path(machine_cluster_directory())).value_or(false) &&
      (installed_zk(disk).empty() || is_never_started(disk))) {
    directory = machine_cluster_directory();
  }
  auto file = read_cluster_file(disk, directory);
  if (!file) {
    if (file.error().code == ErrorCode::not_found) {
      target.zk = named ? "" : installed_zk(session.machine().disk());
      target.zk = with_kept_coordinators(target.zk, installed_work_dirs());
      if (!target.zk.empty() && !(may_use_context && prefers_context(session, options))) {
        SYNOD_TRY(check_started(session));
        SYNOD_TRY_ASSIGN(target.coordinators, servers_of(target.zk));
        target.tls = tls_beside(session, options.tls);
        return target;
      }
      const Error none{ErrorCode::not_found, "no cluster in " + directory +
                                                 "; start one with `synod up`, or select one with "
                                                 "--dir, --zk or --master"};
      return may_use_context ? target_of_context(session, options, none) : none;
    }
    return std::move(file).error();
  }
  target.directory = directory;
  session.slowness().set_data_directory(directory);
  target.tls = options.tls.empty() ? file->tls : options.tls;
  SYNOD_TRY(read_target(*file, directory, &target));
  target.file = std::move(*file);
  return target;
}

// Worth another try, perhaps elsewhere: a change of leader, in which redirects may form a chain.
bool is_passing(const http::Response& response) {
  return response.status > 500 || response.status == 307;
}

struct Attempts {
  bool is_there = false;    // in the last round a master was reached: it may answer yet
  bool is_unknown = false;  // a change may have been made without an answer
};

// One round over the masters, one redirect followed each.
Result<http::Response> ask_each(Session& session, const Target& target,
                                const http::Request& request, Duration timeout,
                                Attempts* attempts) {
  attempts->is_there = false;
  Error last{ErrorCode::unreachable, "no master is known; give one with --master"};
  std::vector<std::string> masters = target.masters;
  if (masters.empty() && !target.zk.empty()) {
    if (target.found->master.empty()) {
      SYNOD_TRY_ASSIGN(target.found->master, leading_master(session, target.zk));
    }
    masters = {target.found->master};
  }
  std::string failures;  // one master may be down, while another knows why none leads
  put_responsive_first(session, "/health", masters, target.found->master);
  for (const std::string& master : masters) {
    auto response = session.call(master, request, timeout);
    if (response && response->status == 307) {
      const auto url = http::parse_url(std::string(response->headers.get("location")));
      if (url) {
        attempts->is_there = true;
        response = session.call(ports::to_string(url->endpoint), request, timeout);
      }
    }
    if (response && !is_passing(*response)) {
      if (auto denial = denial_of(*response, session.proof())) {
        const std::string socket = own_master_socket(session);
        denial->message +=
            socket.empty() ? "" : ". On this node you may also pass --master " + socket;
        return std::move(*denial);
      }
      const bool is_done =
          attempts->is_unknown && request.method == "DELETE" && response->status == 404;
      return is_done ? http::json_response(200, "{}") : *std::move(response);
    }
    if (!response && response.error().code == ErrorCode::permission_denied) {
      return response;
    }
    last = Error{ErrorCode::unreachable,
                 "master " + master +
                     (response ? " answered " + std::to_string(response->status) + ": " +
                                     sentence_of(*response)
                               : ": " + response.error().message)};
    if (session.interrupted()) {
      return Error{ErrorCode::closed, "interrupted"};
    }
    const bool is_unknown = !response && (response.error().code == ErrorCode::timed_out ||
                                          response.error().code == ErrorCode::closed);
    attempts->is_there |= response || is_unknown;
    attempts->is_unknown |=
        request.method != "GET" && (is_unknown || (response && response->status == 502));
    if (attempts->is_unknown && request.headers.get(idempotency_header).empty()) {
      return Error{ErrorCode::timed_out, last.message};
    }
    failures += (failures.empty() ? "" : "; ") + last.message;
    last.message = failures;
  }
  target.found->master.clear();  // another one may lead now
  return last;
}

// A master without a quorum still redirects to the last leader, whose silence explains nothing.
std::optional<Error> explained_by_quorum(Session& session, const Target& target,
                                         const Error& error) {
  for (const std::string& master : target.masters) {
    if (const auto answer = session.get(master, quorum_path, Duration::seconds(3)); answer) {
      const std::string trouble((*answer)["trouble"].as_string());
      return trouble.empty() ? std::nullopt
                             : std::optional(Error{error.code, trouble + ".\n " + error.message});
    }
  }
  return std::nullopt;
}

Result<http::Response> ask_until_answered(Session& session, const Target& target,
                                          const http::Request& request, Attempts* attempts) {
  std::optional<Deadline> deadline = session.deadline(master_patience);
  // A silent master takes connections and answers nothing: at first it is not waited for long.
  Duration timeout = request.method == "GET" ? Duration::millis(500) : change_timeout;
  const bool is_own = target.file && !target.joined;
  bool told = false;
  while (true) {
    const bool was_unknown = attempts->is_unknown;
    auto response = ask_each(session, target, request, timeout, attempts);
    if (attempts->is_unknown && !was_unknown) {
      if (auto lost = !response && deadline->has_passed()
                          ? explained_by_quorum(session, target, response.error())
                          : std::nullopt) {
        return *std::move(lost);
      }
      deadline.emplace(session.deadline(master_patience));  // a silent leader has used it up
    }
    if (response) {
      return response;
    }
    if (response.error().code != ErrorCode::unreachable || !target.patient) {
      return response.error();
    }
    if (!may_recover(session, target) && (is_own || !attempts->is_there)) {
      return is_own ? not_running(target, response.error().message) : response.error();
    }
    if (deadline->has_passed()) {
      return explained_by_quorum(session, target, response.error()).value_or(response.error());
    }
    if (!told && ::isatty(STDERR_FILENO) != 0) {
      told = true;
      stdio::println(stderr, " no master is the leader at the moment; waiting");
    }
    timeout = std::max(timeout, std::min(timeout * 2, master_timeout));
    if (!session.wait(master_pause)) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
}

// What `synod join` wrote names a file that may be for this machine's servers alone: whoever cannot
// read it shows a certificate of their own.
std::string with_certificate(const std::string& zk, const std::string& tls) {
  auto connect = zkclient::parse_connect_string(zk);
  if (!connect || connect->tls.certificate_path.empty() || tls.empty() ||
      ::access(connect->tls.certificate_path.c_str(), R_OK) == 0) {
    return zk;
  }
  connect->tls = tls_of_file(tls);
  return zkclient::whole_text(*connect);
}

}  // namespace

std::vector<std::string> known_servers(const Target& target) {
  std::vector<std::string> servers = target.coordinators;
  servers.append_range(target.masters);
  return servers;
}

Result<Target> find_target(Session& session, const TargetOptions& options) {
  Result<Target> target = look_for_target(session, options);
  if (target) {
    target->zk = with_certificate(target->zk, target->tls);
    const std::string shown =
        zkclient::parse_connect_string(target->zk).value_or({}).tls.certificate_path;
    for (const std::string& file : std::set{target->tls, shown}) {
      SYNOD_TRY(file.empty() ? Status() : check_unexpired(file, session.lane().wall()));
    }
    session.reach_coordinators_as(target->zk);
    session.reach_members_by(target->tls);
    if (session.proof().token.empty()) {
      Proof kept = kept_proof(known_servers(*target));
      kept.by_certificate = session.proof().by_certificate;
      session.show(std::move(kept));
    }
  }
  return target;
}

Error not_running(const Target& target, const std::string& why) {
  return {
      ErrorCode::unreachable,
      fmt::format("no cluster is running in {} ({}); start it with `synod {}`", target.directory,
                  why, target.directory == machine_cluster_directory() ? "compose up -d" : "up")};
}

bool may_recover(Session& session, const Target& target) {
  return target.file && !target.joined
             ? session.machine().processes().alive(target.file->supervisor)
             : target.masters.empty() && !target.zk.empty();
}

Result<http::Response> call_master(Session& session, const Target& target, http::Request request) {
  // Synod's own routes recognize a repetition or set a state, except for changes of the CA.
  if (request.method != "GET" && request.target.starts_with("/synod/v1/") &&
      request.target != "/synod/v1/tls") {
    allow_repetition(session, &request);
  }
  Attempts attempts;
  auto response = ask_until_answered(session, target, request, &attempts);
  if (response || !attempts.is_unknown) {
    return response;
  }
  const Error& error = response.error();
  return Error{error.code == ErrorCode::unreachable ? ErrorCode::timed_out : error.code,
               error.message + "; the request may still have taken effect"};
}

void allow_repetition(Session& session, http::Request* request) {
  request->headers.set(idempotency_header, to_string(session.lane().entropy().uuid()));
}

Result<json::Value> ask_master(Session& session, const Target& target, const std::string& path) {
  http::Request request;
  request.target = path;
  SYNOD_TRY_ASSIGN(const http::Response response, call_master(session, target, request));
  if (response.status != 200) {
    return Error{
        response.status == 404 ? ErrorCode::not_found : ErrorCode::internal,
        "the master returned " + std::to_string(response.status) + ": " + sentence_of(response)};
  }
  return json::parse(response.body, document_limits);
}

int fail(const std::string& command, const Error& error, const std::string& advice) {
  stdio::println(stderr, "synod {}: {}", typed_command(command), as_typed(error.message));
  if (!advice.empty()) {
    stdio::println(stderr, "try: {}", as_typed(advice));
  }
  switch (error.code) {
    case ErrorCode::invalid_argument: return exit_usage;
    case ErrorCode::unreachable:
    case ErrorCode::refused:
    case ErrorCode::closed: return exit_unreachable;
    case ErrorCode::timed_out: return exit_timed_out;
    default: return exit_failed;
  }
}

std::string own_path() {
  std::error_code error;
  const auto path = std::filesystem::read_symlink("/proc/self/exe", error);
  return error ? "synod" : path.string();
}

std::map<std::string, std::string> own_environment() {
  std::map<std::string, std::string> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string assignment = *entry;
    const std::size_t equals = assignment.find('=');
    if (equals != std::string::npos) {
      environment[assignment.substr(0, equals)] = assignment.substr(equals + 1);
    }
  }
  return environment;
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  const auto absolute = std::filesystem::absolute(path, error).lexically_normal().string();
  return error ? path
               : (absolute.size() > 1 && absolute.back() == '/'
                      ? absolute.substr(0, absolute.size() - 1)
                      : absolute);
}

}  // namespace synod::cli
