// `synod logs`: what tasks print, from the agents that ran them (docs/formats/agent-http.md).
#include "cli/tasks/logs_command.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "cli/client/named.h"
#include "cli/tasks/last_lines.h"
#include "cli/tasks/local_logs.h"
#include "cli/tasks/log_subject.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

constexpr Duration follow_interval = Duration::millis(200);
// As often the scheduler is asked while nothing ends.
constexpr Duration subject_interval = Duration::seconds(1);

struct LogsOptions {
  TargetOptions target;
  std::vector<std::string> names;
  bool follow = false;
  bool previous = false;
  std::function<std::string(const std::string&)> prefix_of;
  bool merges_streams = false;
  std::string only;
  std::int64_t tail = -1;
  LogTimes times;
  std::set<Launch> skipped;
  std::set<std::string> muted;
  std::function<bool()> is_over;

  bool as_json() const { return target.output == "json"; }
};

class Printer {
 public:
  Printer(Session& session, const LogsOptions& options, LogSubject& subject, AgentBook& agents)
      : session_(session),
        options_(options),
        subject_(subject),
        agents_(agents),
        merge_(options.times, [this](const LogTail& tail) { return file_of(tail); }) {}

  // Prints what is there of each. An error of one does not keep the others back.
  Status print(const std::map<Launch, std::string>& launches) {
    add(launches);
    Status all = skip_old_lines();
    for (Status& printed : print_new()) {
      if (!printed) {
        all = std::move(printed);
      }
    }
    return all;
  }

  // Until all has ended and nothing comes after it.
  int follow(const std::map<Launch, std::string>& earlier = {}) {
    add(earlier);
    add(subject_.launches());
    // A task that has not started yet has no old lines.
    if (const Status skipped = skip_old_lines();
        !skipped && skipped.error().code == ErrorCode::permission_denied) {
      return fail("logs", skipped.error());
    }
    do {
      const Result<bool> is_over = print_round();
      if (!is_over) {
        return fail("logs", is_over.error());
      }
      if (*is_over) {
        print_new();
        break;
      }
    } while (session_.wait(follow_interval));
    return exit_success;
  }

  // Returns whether following is over. It fails only for lack of permission.
  Result<bool> print_round() {
    bool ended = false;
    const std::vector<Status> statuses = print_new();
    for (const Status& printed : statuses) {
      if (!printed && printed.error().code == ErrorCode::permission_denied) {
        return printed.error();
      }
    }
    for (std::size_t i = 0; i < tails_.size(); ++i) {
      std::unique_ptr<LogTail>& tail = tails_[i];
      // One that never began, or whose agent is lost, has nothing more to say.
      if (tail->is_over() || (!statuses[i] && !subject_.is_current(tail->launch()))) {
        ended = true;
        tail.reset();
      }
    }
    std::erase(tails_, nullptr);
    if (!ended && !tails_.empty() && session_.lane().now() - looked_ < subject_interval) {
      return false;
    }
    const bool is_over = options_.is_over && options_.is_over();
    look();
    return options_.is_over ? is_over : tails_.empty() && !subject_.goes_on();
  }

  void look() {
    subject_.look();
    looked_ = session_.lane().now();
    add(subject_.launches());
  }

 private:
  // --tail is for what exists now; tasks that start later are printed whole.
  Status skip_old_lines() {
    if (options_.merges_streams && options_.tail > 0) {
      held_ = std::make_unique<LastLines>();
    }
    Status all;
    for (const auto& tail : tails_) {
      Status skipped = options_.tail < 0
                           ? Status()
                           : tail->skip_to_last(static_cast<std::uint64_t>(options_.tail));
      if (!skipped) {
        all = std::move(skipped);
      }
    }
    return all;
  }

  void add(const std::map<Launch, std::string>& launches) {
    for (const auto& [launch, name] : launches) {
      if (options_.skipped.contains(launch) ||
          options_.muted.contains(name.substr(0, name.rfind('.'))) ||
          !known_.emplace(launch, name).second) {
        continue;
      }
      for (const char* stream : {"stdout", "stderr"}) {
        if (options_.only.empty() || options_.only == stream) {
          tails_.push_back(std::make_unique<LogTail>(agents_, launch, stream));
          if (options_.times.are_shown) {
            tails_.back()->show_times();
          }
          if (options_.as_json()) {
            tails_.back()->print_json(name);
          } else if (options_.prefix_of) {
            tails_.back()->prefix_lines(options_.prefix_of(name));
          }
        }
      }
    }
  }

  std::FILE* file_of(const LogTail& tail) const {
    if (held_ != nullptr) {
      return held_->file_for(known_.at(tail.launch()));
    }
    return tail.stream() == "stderr" && !options_.as_json() && !options_.merges_streams ? stderr
                                                                                        : stdout;
  }

  std::vector<Status> print_new() {
    std::vector<Status> statuses = merge_.print(tails_);
    for (const auto& tail : tails_) {
      if (!options_.follow || tail->is_over()) {
        tail->finish_line(file_of(*tail));
      }
    }
    if (const auto held = std::move(held_)) {
      print_verbatim(stdout, held->last(static_cast<std::uint64_t>(options_.tail)));
    }
    return statuses;
  }

  Session& session_;
  const LogsOptions& options_;
  LogSubject& subject_;
  AgentBook& agents_;
  LogMerge merge_;
  std::map<Launch, std::string> known_;
  std::unique_ptr<LastLines> held_;  // until the old lines are printed
  std::vector<std::unique_ptr<LogTail>> tails_;
  Instant looked_ = session_.lane().now();
};

LogsOptions options_of_merged(const MergedLogs& logs) {
  LogsOptions options;
  options.follow = logs.follow;
  options.tail = logs.tail;
  options.times = logs.times;
  options.prefix_of = logs.prefix_of;
  options.merges_streams = true;
  options.skipped = logs.skipped;
  options.muted = logs.muted;
  options.is_over = logs.is_over;
  return options;
}

class MergedLogStream final : public LogStream {
 public:
  MergedLogStream(Session& session, const Target& target, const MergedLogs& logs)
      : session_(session),
        options_(options_of_merged(logs)),
        subject_(session, target, ""),
        agents_(session, target) {}

  bool open(const MergedLogs& logs) {
    if (!subject_.find_members(logs.names)) {
      return false;
    }
    std::map<Launch, std::string> launches = logs.earlier;
    launches.insert(subject_.launches().begin(), subject_.launches().end());
    static_cast<void>(printer_.print(launches));  // follow() reports what lasts
    return true;
  }

  void poll() override {
    if (session_.lane().now() - polled_ >= follow_interval) {
      static_cast<void>(printer_.print_round());
      polled_ = session_.lane().now();
    }
  }

  void catch_up() override {
    printer_.look();
    static_cast<void>(printer_.print_round());
  }

  int follow() override { return printer_.follow(); }

 private:
  Session& session_;
  const LogsOptions options_;
  LogSubject subject_;
  AgentBook agents_;
  Printer printer_{session_, options_, subject_, agents_};
  Instant polled_ = session_.lane().now();
};

// The exit code, if no master answers and this machine has some of the logs. It is that of a
// failure: instances on other nodes are missing. Each kind of name would wait for its own timeout,
// so this comes before the search.
std::optional<int> print_without_master(Session& session, const Target& target,
                                        const LogsOptions& options) {
  const bool is_local =
      !target.is_of_context && options.target.zk.empty() && options.target.master.empty();
  const bool is_plain = !options.as_json() && !options.follow && !options.previous &&
                        !options.prefix_of && !options.times.are_shown && !options.times.since_ms;
  if (!is_local || !is_plain) {
    return std::nullopt;
  }
  const auto servers = ask_master(session, target, "/synod/v1/cluster?servers_only=true");
  if (servers ||
      (servers.error().code != ErrorCode::unreachable &&
       servers.error().code != ErrorCode::timed_out) ||
      !print_local_logs(target, plain_name(options.names.front()), options.only, options.tail)) {
    return std::nullopt;
  }
  std::fflush(stdout);
  return fail("logs", with_context("these are only the logs on this machine", servers.error()));
}

int print_logs(Session& session, const Target& target, const LogsOptions& options) {
  if (const auto exit = print_without_master(session, target, options)) {
    return *exit;
  }
  LogSubject subject(session, target, options.names.front());
  if (const Status found = subject.find(); !found) {
    return fail("logs", found.error(), "synod ps");
  }
  AgentBook agents(session, target);
  Printer printer(session, options, subject, agents);
  if (options.follow) {
    return printer.follow();
  }
  auto launches = options.previous ? subject.previous(agents)
                                   : Result<std::map<Launch, std::string>>(subject.launches());
  if (!launches) {
    return fail("logs", launches.error());
  }
  if (launches->empty() && subject.is_stopped()) {
    launches = subject.previous(agents);
    if (!launches) {
      return fail("logs", with_context(options.names.front() + " is stopped", launches.error()));
    }
  }
  const std::string& name = options.names.front();
  const Status printed = launches->empty()
                             ? Error{ErrorCode::not_found, name + " has not been started yet"}
                             : printer.print(*launches);
  if (printed) {
    return exit_success;
  }
  // It may have run on a node that is lost.
  Error error = printed.error();
  const json::Value app = find_app(session, target, plain_name(name)).value_or({});
  if (const std::string why(app["why"]["text"].as_string());
      !why.empty() && error.code != ErrorCode::permission_denied) {
    error.message = (launches->empty() ? name + " has no task" : error.message) + ": " + why;
  }
  return fail("logs", error, launches->empty() ? "synod explain " + name : "");
}

}  // namespace

int print_merged_logs(Session& session, const Target& target, const MergedLogs& logs) {
  LogSubject subject(session, target, "");
  if (!subject.find_members(logs.names)) {
    return logs.names.empty() ? exit_success
                              : fail(logs.command, Error{ErrorCode::not_found,
                                                         logs.names.front() + " was not found"});
  }
  const LogsOptions options = options_of_merged(logs);
  AgentBook agents(session, target);
  Printer printer(session, options, subject, agents);
  auto launches = subject.previous_of_stopped(agents);
  launches.insert(logs.earlier.begin(), logs.earlier.end());
  if (logs.follow) {
    return printer.follow(launches);
  }
  launches.insert(subject.launches().begin(), subject.launches().end());
  const Status printed = printer.print(launches);
  return printed || printed.error().code == ErrorCode::not_found
             ? exit_success
             : fail(logs.command, printed.error());
}

std::unique_ptr<LogStream> open_log_stream(Session& session, const Target& target,
                                           const MergedLogs& logs) {
  auto stream = std::make_unique<MergedLogStream>(session, target, logs);
  return stream->open(logs) ? std::move(stream) : nullptr;
}

int logs_main(const std::vector<std::string>& arguments) {
  LogsOptions options;
  bool prefix = false;
  bool timestamps = false;
  std::string since;
  Flags flags("logs");
  add_target_flags(flags, &options.target);
  flags.toggle("follow,-f", &options.follow,
               "stream new lines, also those of replacement instances");
  flags.toggle("previous,-p", &options.previous,
               "the logs of the previous run: before a restart, a crash or a deployment");
  flags.toggle("prefix", &prefix, "begin each line with the name of its task");
  flags.toggle("timestamps,-t", &timestamps, "begin each line with its time");
  flags.text("since=DURATION|TIME", &since, "only lines since then: 10m, or 2024-05-01T10:00:00Z");
  flags.text("stream=stdout|stderr", &options.only, "print only this stream");
  flags.number("tail,-n", &options.tail,
               "only the last N lines of each stream of each task; -1 is all");
  flags.rest(
      "NAME", &options.names,
      "an app (web), one of its tasks (web.1), a namespace, a task id, or a job: its last run");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (options.names.size() != 1 ||
      (options.only != "" && options.only != "stdout" && options.only != "stderr")) {
    return fail("logs",
                Error{ErrorCode::invalid_argument, options.names.size() != 1
                                                       ? "expected the name of one app, task or job"
                                                       : "--stream is stdout or stderr"},
                "synod logs web.1 --stream=stderr");
  }
  if (options.follow && options.previous) {
    return fail("logs",
                Error{ErrorCode::invalid_argument, "--previous and --follow cannot be combined"});
  }
  if (prefix) {
    options.prefix_of = [](const std::string& name) { return name + " | "; };
  }
  Session session;
  const auto times = log_times_of(timestamps, since, session.lane().wall());
  if (!times) {
    return fail("logs", times.error());
  }
  options.times = *times;
  const auto target = find_target_of(session, options.target, options.names);
  return target ? print_logs(session, *target, options) : fail("logs", target.error());
}

}  // namespace synod::cli
