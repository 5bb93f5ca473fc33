#include "cli/duties/repository.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/waiting.h"
#include "platform/base/text/strings.h"
#include "server/config/content.h"
#include "server/duties/node_duties.h"

namespace synod::cli {
namespace {

constexpr std::size_t error_tail_size = 250;
constexpr std::size_t utc_time_size = 19;

struct ErrorTail final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override {
    text += bytes;
    text.erase(0, text.size() - std::min(text.size(), error_tail_size));
  }
  void on_eof() override {}
  void on_drained() override {}
  void on_closed(const Error& /*reason*/) override {}

  std::string text;
};

// Its parent may be writable for everybody.
Status make_private_directory(const std::string& path) {
  ::mkdir(path.c_str(), S_IRWXU);
  struct stat facts {};
  const bool is_private = ::lstat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode) &&
                          facts.st_uid == ::geteuid() && (facts.st_mode & 077U) == 0;
  return is_private ? Status()
                    : Error{ErrorCode::io, "cannot make the private directory " + path +
                                               "; SYNOD_STAGING_DIR names another place"};
}

}  // namespace

Status run_quietly(Session& session, ports::ProcessSpec spec, Duration limit) {
  ports::Processes& processes = session.machine().processes();
  spec.descriptors.push_back({2, ports::Descriptor::Kind::pipe_out, ""});
  SYNOD_TRY_ASSIGN(const auto child, processes.spawn(session.lane(), spec));
  ErrorTail errors;
  const auto pipe = child->take_pipe(2);
  pipe->attach(session.lane(), errors);
  std::optional<ports::ExitStatus> exit;
  const auto watch = processes.watch(session.lane(), child->id(),
                                     [&exit](const ports::ExitStatus& status) { exit = status; });
  for (Waiting waiting(session, limit); !exit;) {
    if (!waiting.goes_on()) {
      static_cast<void>(processes.signal(child->id(), ports::signal_terminate));
      return Error{ErrorCode::timed_out, "stopped: " + waiting.how_it_ended()};
    }
  }
  const std::string said(text::trim(errors.text));
  return exit->code == 0 ? Status()
                         : Error{ErrorCode::io, said.empty() ? ports::to_string(*exit) : said};
}

Result<std::unique_ptr<Repository>> Repository::open(Session& session, const json::Value& access,
                                                     const std::string& parent) {
  if (!is_installed("restic")) {
    return Error{ErrorCode::unsupported, "this machine lacks restic (apt install restic)"};
  }
  std::unique_ptr<Repository> made(new Repository(session));
  auto& environment = made->environment_ = own_environment();
  const std::string chosen = environment["SYNOD_STAGING_DIR"];
  for (const auto& [name, value] : access["env"].members()) {
    environment[name] = value.as_string();
  }
  for (const char* name :
       {"RESTIC_PASSWORD_FILE", "RESTIC_PASSWORD_COMMAND", "RESTIC_REPOSITORY_FILE"}) {
    environment.erase(name);
  }
  environment["RESTIC_REPOSITORY"] = access["repository"].as_string();
  environment["RESTIC_PASSWORD"] = access["password"].as_string();
  environment["TZ"] = "UTC";  // so that the times of snapshots compare as texts
  ports::Disk& disk = session.machine().disk();
  const std::string base = absolute_path(chosen.empty() ? parent : chosen);
  const std::string staging = fmt::format("{}/synod-staging-{}", base, ::geteuid());
  SYNOD_TRY(disk.make_directories(base));
  SYNOD_TRY(make_private_directory(staging));
  SYNOD_TRY_ASSIGN(made->lock_, disk.lock(staging));
  made->directory_ = staging + "/files";
  static_cast<void>(disk.remove_tree(made->directory_).ok());
  SYNOD_TRY(make_private_directory(made->directory_));
  return made;
}

Repository::~Repository() {
  if (lock_ != nullptr) {
    static_cast<void>(session_.machine().disk().remove_tree(directory_).ok());
  }
}

Status Repository::restic(Words arguments, const std::string& output) {
  ports::ProcessSpec spec;
  // A coordinator may run beside it.
  arguments.insert(arguments.begin(), {"nice", "-n5", "restic"});
  spec.argv = std::move(arguments);
  spec.env = environment_;
  spec.directory = directory_;
  if (!output.empty()) {
    std::remove(path_of(output).c_str());
    spec.descriptors = {{1, ports::Descriptor::Kind::append_file, path_of(output)}};
  }
  const Status done = run_quietly(session_, std::move(spec));
  return done.ok() ? done : with_context("restic", done.error());
}

// Without a lock, as fetch(): a lost node may have left one, and the access may be read-only.
Result<std::vector<Repository::Snapshot>> Repository::snapshots() {
  SYNOD_TRY(restic({"snapshots", "--no-lock", "--json", "--host=synod", "--tag=synod"}, "list"));
  SYNOD_TRY_ASSIGN(const std::string text, read_content(path_of("list")));
  SYNOD_TRY_ASSIGN(const json::Value listed,
                   json::parse(text, {.size_bytes_max = text.size(), .values_max = SIZE_MAX}));
  std::vector<Snapshot> all;
  for (const json::Value& one : listed.items()) {
    std::map<std::string_view, std::string> tags;
    for (const json::Value& tag : one["tags"].items()) {
      const auto parts = text::split(tag.as_string(), '=');
      tags[parts.front()] = parts.back();
    }
    all.push_back({std::string(one["id"].as_string()),
                   std::string(one["time"].as_string().substr(0, utc_time_size)), tags["app"],
                   tags["instance"]});
    for (const json::Value& path : one["paths"].items()) {
      all.back().members.emplace_back(text::split(path.as_string(), '/').back());
    }
  }
  std::ranges::sort(all, std::greater(), &Snapshot::time);
  return all;
}

Status Repository::save(const std::string& tags, const Words& members) {
  Words arguments = {"backup", "--quiet", "--force", "--host=synod", "--tag=synod," + tags};
  arguments.insert(arguments.end(), members.begin(), members.end());
  Status saved = restic(std::move(arguments));
  for (const std::string& member : members) {
    std::remove(path_of(member).c_str());
  }
  return saved;
}

Status Repository::fetch(const Snapshot& snapshot, const std::string& member) {
  return restic({"dump", "--no-lock", "--quiet", snapshot.id, "/" + member}, member);
}

}  // namespace synod::cli
