#include "cli/duties/repository.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <set>

#include "platform/base/text/strings.h"
#include "server/config/secret_file.h"
#include "server/duties/node_duties.h"

namespace synod::cli {
namespace {

constexpr std::size_t utc_time_size = 19;
// Not `synod`, so that a stream is not taken for a backup of the cluster.
constexpr char stream_tag[] = "synod-stream";
constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
constexpr Duration probe_time_max = Duration::seconds(45);
constexpr Duration listing_time_max = Duration::seconds(600);
constexpr int staging_slots = 100;
// A file, not a tag: 0.8.0 would take each tag for another instance, and expire nothing.
constexpr char number_prefix[] = "number-";
// Their ids are arguments. The next pruning takes the rest.
constexpr std::size_t forgotten_max = 10'000;

}  // namespace

Result<Bytes> read_all(const PieceSource& source) {
  for (Bytes all;;) {
    SYNOD_TRY_ASSIGN(const Bytes piece, source());
    if (piece.empty()) {
      return all;
    }
    all += piece;
  }
}

Result<json::Value> parse_own_json(const Result<Bytes>& text) {
  return text ? json::parse(*text, {.size_bytes_max = text->size(), .values_max = SIZE_MAX})
              : text.error();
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
  // Its parent may be writable for everybody.
  if (!disk.make_own_directory(staging, ports::Disk::Passage::closed)) {
    return Error{ErrorCode::io, "cannot make the private directory " + staging +
                                    "; SYNOD_STAGING_DIR names another place"};
  }
  for (int slot = 1; made->lock_ == nullptr; ++slot) {
    const std::string own = fmt::format("{}/{}", staging, slot);
    SYNOD_TRY(disk.make_passing_directories(own));
    if (auto lock = disk.lock(own); lock || slot == staging_slots) {
      SYNOD_TRY_ASSIGN(made->lock_, std::move(lock));
    }
    made->directory_ = own + "/files";
  }
  static_cast<void>(disk.remove_tree(made->directory_).has_value());
  SYNOD_TRY(disk.make_passing_directories(made->directory_));
  // restic drops the mark from a password file. 0.7.0 has created repositories with it.
  if (std::string& password = environment["RESTIC_PASSWORD"];
      password.starts_with(byte_order_mark) && !made->probe(false, false)) {
    password = std::string(text::trim(std::string_view(password).substr(byte_order_mark.size())));
  }
  return made;
}

Repository::~Repository() {
  if (lock_ != nullptr) {
    static_cast<void>(session_.machine().disk().remove_tree(directory_).has_value());
  }
}

Result<std::unique_ptr<Program>> Repository::start(Words arguments, Program::Pipe pipe,
                                                   Duration limit) {
  const std::string name = "restic " + arguments.front();
  ports::ProcessSpec spec;
  // A coordinator may run beside it.
  arguments.insert(arguments.begin(), {"nice", "-n5", "restic", "--quiet"});
  if (!uses_cache) {
    arguments.emplace_back("--no-cache");
  }
  spec.argv = std::move(arguments);
  spec.env = environment_;
  spec.directory = directory_;
  return Program::start(session_, std::move(spec), {pipe, limit, name, meanwhile});
}

Result<Bytes> Repository::restic(Words arguments, Duration limit) {
  SYNOD_TRY_ASSIGN(const auto program,
                   start(std::move(arguments), Program::Pipe::reads_output, limit));
  return read_all([&program] { return program->read(); });
}

// Taking a lock shows that this machine can write.
Result<std::string> Repository::probe(bool may_create, bool writes) {
  const Words read = {"cat", "config", writes ? "--no-lock=false" : "--no-lock"};
  // It comes first, since restic retries for long if the bucket does not exist yet.
  const auto created = may_create ? restic({"init"}, probe_time_max) : Bytes();
  const auto config = parse_own_json(restic(read, probe_time_max));
  if (config) {
    return std::string((*config)["id"].as_string());
  }
  return Error{ErrorCode::io, (created ? "" : created.error().message.substr(0, 250) + "; then ") +
                                  config.error().message};
}

// Without a lock, as read(): a lost node may have left one, and the access may be read-only.
Result<std::vector<Repository::Snapshot>> Repository::snapshots() {
  SYNOD_TRY_ASSIGN(const json::Value listed,
                   parse_own_json(restic({"snapshots", "--no-lock", "--json", "--host=synod",
                                          "--tag=synod", "--tag", stream_tag},
                                         listing_time_max)));
  streams_.clear();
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
    const std::string run =
        tags.contains("number") ? tags["number"] : all.back().member_after(number_prefix);
    all.back().number = std::strtoll(run.c_str(), nullptr, 10);
    if (tags.contains(stream_tag)) {
      streams_[all.back().member_after("")] = all.back();
      all.pop_back();
    }
  }
  sort_newest_first(&all);
  const auto run = std::ranges::find_if(
      all, [](const Snapshot& one) { return std::ranges::contains(one.members, places_member); });
  // Not worth a failure: no backup could be restored once that file is damaged.
  if (run != all.end() && std::ranges::contains(all, 0, &Snapshot::number)) {
    sort_newest_first(&all, read_all(read(*run, places_member)).value_or(""));
  }
  return all;
}

Status Repository::save(const std::string& tags, const Words& files, Words marks,
                        const std::string& time) {
  Words arguments = {"backup", "--force", "--host=synod", "--tag=synod," + tags};
  if (!time.empty()) {
    arguments.push_back("--time=" + time.substr(0, utc_time_size));
    std::ranges::replace(arguments.back(), 'T', ' ');
  }
  marks.push_back(number_prefix + std::to_string(number));
  for (const std::string& mark : marks) {
    SYNOD_TRY(write_secret(path_of(mark), mark));
  }
  arguments.append_range(files);
  arguments.append_range(marks);
  SYNOD_TRY(restic(std::move(arguments)));
  return {};
}

Status Repository::save_stream(const std::string& name, const PieceSource& source) {
  const std::string tags = fmt::format("--tag={},number={}", stream_tag, number);
  SYNOD_TRY_ASSIGN(const auto program, start({"backup", "--force", "--host=synod", tags, "--stdin",
                                              "--stdin-filename=" + name},
                                             Program::Pipe::writes_input));
  return program->write_all(source);
}

PieceSource Repository::read(const Snapshot& snapshot, const std::string& name) {
  const std::string id = streams_.contains(name) ? streams_.at(name).id : snapshot.id;
  return [this, id, name, program = std::shared_ptr<Program>()]() mutable -> Result<Bytes> {
    if (program == nullptr) {
      SYNOD_TRY_ASSIGN(program,
                       start({"dump", "--no-lock", id, "/" + name}, Program::Pipe::reads_output));
    }
    return program->read();
  };
}

Status Repository::fetch(const Snapshot& snapshot, const std::string& member) {
  SYNOD_TRY_ASSIGN(NewFile file, NewFile::create(session_.machine().disk(), path_of(member)));
  for (const PieceSource source = read(snapshot, member);;) {
    SYNOD_TRY_ASSIGN(const Bytes piece, source());
    if (piece.empty()) {
      return file.commit();
    }
    SYNOD_TRY(file.append(piece));
  }
}

// restic removes either all locks, or those that it knows to be stale.
Status Repository::unlock(const json::Value& abandoned_hosts, bool is_alone) {
  SYNOD_TRY(restic({"unlock"}, probe_time_max));
  if (abandoned_hosts.items().empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const Bytes listed, restic({"list", "locks", "--no-lock"}, probe_time_max));
  const Words ids = text::to_strings(text::fields(listed));
  const auto is_abandoned = [&](const std::string& id) {
    const json::Value lock =
        parse_own_json(restic({"cat", "lock", id, "--no-lock"}, probe_time_max)).value_or({});
    return std::ranges::contains(abandoned_hosts.items(), lock["hostname"]) &&
           (is_alone || lock["exclusive"].as_bool());
  };
  if (!ids.empty() && std::ranges::all_of(ids, is_abandoned)) {
    SYNOD_TRY(restic({"unlock", "--remove-all"}, probe_time_max));
  }
  return {};
}

Status Repository::prune(std::int64_t keep_s, std::int64_t every_s) {
  SYNOD_TRY_ASSIGN(std::vector<Snapshot> kept, snapshots());
  Words ids = expired_snapshots(kept, keep_s, every_s);
  ids.resize(std::min(ids.size(), forgotten_max));
  const std::set<std::string> expired(ids.begin(), ids.end());
  std::erase_if(kept, [&expired](const Snapshot& one) { return expired.contains(one.id); });
  // Before their streams, so that a copy that is listed stays whole.
  ids.insert(ids.begin(), "forget");
  SYNOD_TRY(expired.empty() ? Bytes() : restic(ids));
  // restic skips a snapshot that it cannot load. So a stream stays if either list refers to it.
  SYNOD_TRY_ASSIGN(const std::vector<Snapshot> listed, snapshots());
  kept.append_range(listed);
  std::set<std::string> members;
  for (const Snapshot& one : kept) {
    members.insert_range(one.members);
  }
  // One of the last run may be of a job that was given up, and yet finishes.
  const auto run = std::ranges::find(listed, "", &Snapshot::app);
  Words forget = {"forget", "--prune"};
  for (const auto& [name, stream] : streams_) {
    if (!members.contains(copy_prefix + name.substr(0, name.find('.'))) && run != listed.end() &&
        (stream.number == 0 ? stream.time < run->time : stream.number < run->number) &&
        forget.size() < forgotten_max) {
      forget.push_back(stream.id);
    }
  }
  if (forget.size() > 2 || !expired.empty()) {
    SYNOD_TRY(restic(forget.size() > 2 ? forget : Words{"prune"}));
  }
  return {};
}

}  // namespace synod::cli
