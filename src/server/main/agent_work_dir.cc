#include "server/main/agent_work_dir.h"

#include <fstream>
#include <utility>
#include <vector>

#include "orchestration/agent/model/options.h"
#include "orchestration/containerizer/paths.h"
#include "platform/access/digest.h"
#include "platform/json/value.h"
#include "platform/machine/disk.h"
#include "platform/machine/posix/untrusted_paths.h"
#include "server/main/container_range.h"

namespace synod::cli {
namespace {

constexpr char firewall_bypass[] = "firewall_bypass";

// Other users of the machine reach what is theirs, and read no lists. Named volumes are reached
// only through containers. What fails is reported by whoever needs the directory.
void close_directories(ports::Disk& disk, const agent::Options& options) {
  const std::string& work_dir = options.work_dir;
  const std::vector<std::pair<std::string, unsigned>> directories{
      {containerizer::journal_directory(work_dir), 0700},
      {containerizer::provisioner_directory(work_dir), 0700},
      {containerizer::sandboxes_directory(work_dir), 0711},
      {work_dir + "/volumes", 0700},
      {options.fetcher_cache_directory, 0711}};
  for (const auto& [directory, mode] : directories) {
    if (disk.make_directories(directory)) {
      static_cast<void>(machine::narrow(directory, mode));
    }
  }
  // The instances of all teams, which earlier releases left open to every task.
  static_cast<void>(machine::narrow(work_dir + "/names", 0600));
}

// Tasks of a machine that was set up earlier start as they did, until an operator says otherwise.
Result<bool> decide_flag(ports::Disk& disk, const std::string& work_dir, const std::string& name,
                         std::string wanted) {
  if (!wanted.empty() && wanted != "on" && wanted != "off") {
    return Error{ErrorCode::invalid_argument, "--" + name + " must be on or off"};
  }
  const auto journal = disk.list(containerizer::journal_directory(work_dir));
  if (!journal) {
    return wanted != "off";  // the agent reports why it cannot use this directory
  }
  const std::string path = work_dir + "/meta/" + name;
  const auto stored = ports::read_file(disk, path, 16);
  if (!stored && stored.error().code != ErrorCode::not_found) {
    return stored.error();
  }
  if (wanted.empty() && stored) {
    return !stored->starts_with("off");
  }
  if (wanted.empty()) {
    if (!journal->empty()) {
      return false;
    }
    wanted = "on";
  }
  if (!stored || *stored != wanted + "\n") {
    SYNOD_TRY(ports::write_file_atomically(disk, path, wanted + "\n"));
  }
  return wanted == "on";
}

// A full disk must not keep the agent from starting.
void write_on(ports::Disk& disk, const std::string& path) {
  if (ports::read_file(disk, path, 16).value_or("") != "on\n") {
    static_cast<void>(ports::write_file_atomically(disk, path, "on\n"));
  }
}

// This release would not start such a member, and the cluster would lose its quorum.
Status check_no_adopted_member(ports::Disk& disk, const std::string& work_dir) {
  constexpr std::size_t file_size_max = 1 << 16;
  const std::string members = work_dir + "/members/";
  for (const std::string& key : disk.list(members).value_or({})) {
    const std::string member = members + key;
    const Bytes text = ports::read_file(disk, member + "/member.json", file_size_max).value_or("");
    const json::Value stored = json::parse(text).value_or({});
    const json::Value order = json::parse(stored["order"].as_string()).value_or({});
    if (order["holds_cluster"].as_bool() && !key.ends_with(".removed")) {
      return Error{ErrorCode::unsupported,
                   member +
                       " holds the cluster's state, and adoption was removed. With Synod 0.8.0, "
                       "first run: synod ensemble release NAME"};
    }
  }
  return {};
}

}  // namespace

Status prepare_work_dir(ports::Disk& disk, const RememberedFlags& flags, agent::Options* options) {
  SYNOD_TRY(check_no_adopted_member(disk, options->work_dir));
  // The cache is emptied at each start, and a directory of the operator's may hold other files.
  std::string& cache = options->fetcher_cache_directory;
  cache = cache.empty()
              ? options->work_dir + "/fetch"
              : cache + "/synod-" + access::to_hex(access::sha256(options->work_dir)).substr(0, 16);
  close_directories(disk, *options);
  machine::distrust_below(containerizer::sandboxes_directory(options->work_dir));
  machine::distrust_below(cache);
  SYNOD_TRY(decide_flag(disk, options->work_dir, firewall_bypass, flags.firewall_bypass));
  // Up to 0.6.0 the flag left the ports of replicas behind the firewall. An upgrade opens none.
  SYNOD_TRY(decide_flag(disk, options->work_dir, "replica_firewall_bypass", flags.firewall_bypass));
  // After a rollback, 0.8.0 takes a journal without this file for an unhardened node's.
  if (const auto journal = disk.list(containerizer::journal_directory(options->work_dir));
      journal && journal->empty()) {
    write_on(disk, options->work_dir + "/meta/task_hardening");
  }
  // Executors measure the free space through this file.
  write_on(disk, options->work_dir + "/meta/disk_guard");
  if (flags.chooses_container_network) {
    SYNOD_TRY_ASSIGN(
        options->network_prefix,
        choose_container_prefix(disk, options->work_dir, options->network_prefix, flags.overlay));
  }
  return {};
}

bool may_bypass_firewall(const std::string& endpoint_file) {
  std::ifstream file(endpoint_file.substr(0, endpoint_file.rfind('/') + 1) + firewall_bypass);
  std::string word;
  return file >> word && word != "off";
}

}  // namespace synod::cli
