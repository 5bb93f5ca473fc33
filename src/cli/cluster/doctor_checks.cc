#include "cli/cluster/doctor_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/apps/ensembles.h"
#include "cli/client/state_quotas.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

constexpr std::int64_t backup_age_max_ms = std::int64_t{25} * 3600 * 1000;  // daily, and an hour
constexpr std::int64_t clock_skew_max_ms = 2000;
constexpr std::int64_t descriptors_min = 65'536;
constexpr std::int64_t disk_free_percent_min = 10;

std::string first_few(const std::vector<std::string>& names) {
  constexpr std::size_t named_max = 5;
  const std::size_t shown = std::min(names.size(), named_max);
  return fmt::format(
      "{}{}", fmt::join(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(shown), ", "),
      shown == names.size() ? "" : fmt::format(" and {} more", names.size() - shown));
}

class Checklist {
 public:
  explicit Checklist(const DoctorFacts& facts) : facts_(facts), servers_(facts.agents) {
    servers_.append_range(facts.coordinators);
  }

  std::vector<Finding> run() {
    check_quorum();
    check_tls();
    check_certificates();
    check_descriptors();
    check_disks();
    check_etcd();
    check_versions();
    if (!facts_.view["masters"].items().empty()) {
      check_masters();
      check_health();
      check_node_loss();
      check_spread();
      check_access();
      check_quotas();
      check_state_quotas();
      check_opt_ins();
      check_backup();
      check_clocks();
      check_root();
    }
    for (const json::Value& notice : facts_.notices.items()) {
      // Nothing can be done for a removed node that is gone for good.
      if (!is_about(notice, "certificate_") && !is_about(notice, "root_") &&
          !is_about(notice, "node_removed") && !is_about(notice, "backup")) {
        add_notice("security", notice);
      }
    }
    for (const std::string& why : facts_.unanswered) {
      add("unchecked", why, "see synod status; with access control on, log in as an owner of /");
    }
    return std::move(findings_);
  }

 private:
  static bool is_about(const json::Value& notice, std::string_view prefix) {
    return notice["id"].as_string().starts_with(prefix);
  }

  void add(const char* check, std::string text, std::string fix = "") {
    findings_.push_back({check, std::move(text), std::move(fix)});
  }

  void add_notice(const char* check, const json::Value& notice) {
    add(check, std::string(notice["text"].as_string()), std::string(notice["step"].as_string()));
  }

  void add_notices(const char* check, std::string_view prefix) {
    for (const json::Value& notice : facts_.notices.items()) {
      if (is_about(notice, prefix)) {
        add_notice(check, notice);
      }
    }
  }

  void pass_unless_found(const char* check, const std::string& text) {
    if (findings_.empty() || findings_.back().check != check) {
      add(check, text);
    }
  }

  void pass_if_all_answered(const char* check, const std::string& text) {
    if (facts_.unanswered.empty()) {
      pass_unless_found(check, text);
    }
  }

  std::string how_to_add_nodes(const std::string& any) const {
    return facts_.nodes["managed"].as_bool()
               ? "on more machines, until there are three: synod join " + any +
                     " --token TOKEN, with a token of `synod node token --control-plane`"
               : "start a coordinator and a master on three machines: see docs/install.md";
  }

  void check_masters() {
    std::set<std::string> hosts;
    for (const json::Value& one : facts_.view["masters"].items()) {
      const std::string_view address = one["address"].as_string();
      hosts.emplace(address.substr(0, address.rfind(':')));
    }
    const bool has_failed = std::ranges::any_of(
        findings_, [](const Finding& one) { return one.check == "quorum" && !one.fix.empty(); });
    if (hosts.size() == 1 && !has_failed) {
      add("masters", "only one machine has a master: without it no task is started or replaced",
          how_to_add_nodes(*hosts.begin()));
    }
  }

  // The time of the last backup says nothing of whether its machine still exists.
  void check_backup_copies() {
    std::size_t copies = 0;
    for (const json::Value& node : facts_.nodes["nodes"].items()) {
      copies +=
          facts_.view["now_at_ms"].as_int() - node["backup_at_ms"].as_int() <= backup_age_max_ms
              ? 1
              : 0;
    }
    add("backup", fmt::format("control plane nodes with a recent backup: {}", copies),
        copies < 2
            ? "each control plane node makes one every hour; synod nodes says why one does not"
            : "");
  }

  void check_quorum() {
    std::map<std::string, std::size_t> by_host;
    std::size_t voters = 0;
    std::size_t most = 0;
    std::vector<std::string> down;
    for (const json::Value& one : facts_.view["coordinators"].items()) {
      const std::string_view address = one["address"].as_string();
      if (one["state"].as_string() == "unreachable") {
        down.emplace_back(address);
      }
      if (one["state"].as_string() != "observer") {
        ++voters;
        const std::string host(address.substr(0, address.rfind(':')));
        most = std::max(most, ++by_host[host.starts_with("127.") ? "localhost" : host]);
      }
    }
    const std::string text =
        fmt::format("{} coordinator{} on {} machine{}", voters, voters == 1 ? "" : "s",
                    by_host.size(), by_host.size() == 1 ? "" : "s");
    if (2 * (voters - most) <= voters) {
      const std::string any = by_host.empty() ? "HOST" : by_host.begin()->first;
      add("quorum", text + ": the loss of one machine stops the cluster",
          facts_.is_local ? "`synod up` is for one machine. Create a cluster that can grow: synod "
                            "join --first ADDRESS"
                          : how_to_add_nodes(any));
    }
    if (!down.empty()) {
      add("quorum", "no response from " + first_few(down),
          facts_.nodes["managed"].as_bool() ? "start it, or remove it: synod node remove HOST"
                                            : "start it, or remove it: synod zk reconfig --remove "
                                              "N --auth digest:super:PASSWORD");
    }
    pass_unless_found("quorum", text);
  }

  void check_health() {
    for (const json::Value& problem : facts_.view["health"]["problems"].items()) {
      const std::string advice(problem["advice"].as_string());
      const bool is_etcd = problem["code"].as_string() == "EtcdNoSpace";
      add("health", std::string(problem["text"].as_string()),
          is_etcd          ? "see the check etcd"
          : advice.empty() ? "synod explain"
                           : advice);
    }
    // These do not fail the check. Other warnings have a check of their own.
    for (const json::Value& one : facts_.view["health"]["conditions"].items()) {
      const std::string_view kind = one["kind"].as_string();
      if (!one["degrades"].as_bool() &&
          (kind == "operation" || kind == "job" || kind == "cluster")) {
        add("health",
            fmt::format("warning: {}. {}", one["cause"].as_string(), one["advice"].as_string()));
      }
    }
    for (const json::Value& ensemble : facts_.ensembles.items()) {
      const std::string name(ensemble["name"].as_string());
      if (needs_attention(ensemble)) {
        add("health", fmt::format("ensemble {}: {}", name, ensemble["message"].as_string()),
            "synod ensemble show " + name);
      }
    }
    pass_unless_found("health", "all servers and apps are healthy");
  }

  // What follows from an app's own volumes or constraints is reported, and does not fail.
  void check_node_loss() {
    for (const json::Value& risk : facts_.loss["risks"].items()) {
      const std::string plan =
          fmt::format("synod plan --lose {}", risk["nodes"].items().front().as_string());
      const bool is_control_plane = risk["cause"].as_string() == "control_plane";
      add("node-loss", std::string(risk["text"].as_string()),
          !risk["fault"].as_bool() ? ""
          : is_control_plane ? "run a coordinator, a master and an app scheduler on each of three "
                               "nodes; see " +
                                   plan
                             : "add a node, or request less; see " + plan);
    }
    if (facts_.loss["survives"].as_bool()) {
      add("node-loss", "the cluster survives the loss of any one node");
    }
    for (const json::Value& one : facts_.loss["stateful"].items()) {
      add("stateful", fmt::format("{}: {}", one["app"].as_string(), one["text"].as_string()));
    }
  }

  void check_spread() {
    for (const json::Value& one : facts_.loss["on_one_node"].items()) {
      add("spread",
          fmt::format("all instances of {} run on one node, {}", one["app"].as_string(),
                      one["agent"].as_string()),
          "synod rebalance; if the app stays, it needs another suitable node or may not move");
    }
    if (!facts_.loss.is_null()) {
      pass_unless_found("spread", "no app has all its replicas on one node");
    }
  }

  void check_tls() {
    const bool has_masters = !facts_.view["masters"].items().empty();
    if (facts_.coordinators_use_tls && (facts_.masters_use_tls || !has_masters)) {
      add("tls", "all servers use mutual TLS");
      return;
    }
    if (facts_.coordinators_unseen) {
      add("tls", "the masters use TLS; the coordinators are not checked without a certificate");
      return;
    }
    add("tls",
        facts_.masters_use_tls
            ? "the coordinators use plaintext"
            : "the servers use plaintext: anyone who reaches them has full access",
        facts_.is_local
            ? "create the cluster with synod up --secure"
            : "synod tls init HOST,ADDRESS..., and configure each server as docs/tls.md describes");
  }

  void check_certificates() {
    add_notices("certificates", "certificate_");
    if (!facts_.tls.is_null() && !facts_.tls["automatic"].as_bool() && !facts_.is_local) {
      add("certificates", "node certificates are neither renewed automatically nor revocable",
          "with Synod's own CA, in its directory: synod tls auto");
    }
    if (facts_.masters_use_tls || facts_.coordinators_use_tls) {
      pass_unless_found("certificates", "none is about to expire");
    }
  }

  void check_access() {
    if (facts_.rights["state"].as_string() == "on") {
      add("access", "access control is on");
    } else if (!facts_.rights.is_null()) {
      add("access", "access control is off", "synod acl on --admin NAME");
    }
  }

  void check_quotas() {
    for (const json::Value& one : facts_.quotas["quotas"].items()) {
      const json::Value& limits = one["limits"];
      if (!limits["mem"].is_null() && limits["max.mem"].is_null() &&
          limits["limits.mem"].is_null()) {
        add("quota",
            fmt::format("tasks of {} can use more memory than its quota",
                        one["folder"].as_string()),
            fmt::format("synod quota {} max.mem={:.0f}MB", one["folder"].as_string(),
                        limits["mem"].as_double()));
      }
    }
  }

  // No failures: an upgrade must not turn a passing doctor into a failing one.
  void check_opt_ins() {
    if (facts_.rights["state"].as_string() != "on") {
      return;
    }
    if (facts_.ingress["keys"].as_string() == "all" && facts_.nodes["managed"].as_bool()) {
      add("ingress",
          "any node can fetch the private keys of ingress certificates; to limit that: synod "
          "ingress enable --keys=chosen");
    }
  }

  void check_backup() {
    for (const json::Value& one : facts_.view["health"]["conditions"].items()) {
      if (one["kind"] == "backup") {
        add("backup", std::string(one["cause"].as_string()),
            std::string(one["advice"].as_string()));
      }
    }
    if (facts_.nodes["managed"].as_bool()) {
      return check_backup_copies();
    }
    const std::int64_t last = facts_.backup["last_at_ms"].as_int();
    const std::int64_t age = std::max<std::int64_t>(facts_.view["now_at_ms"].as_int() - last, 0);
    if (!facts_.backup.is_null()) {
      add("backup",
          last == 0 ? "there is no backup" : "the last backup is " + age_in_words(age) + " old",
          age > backup_age_max_ms ? "synod cluster backup FILE, and schedule it: systemctl enable "
                                    "--now synod-backup.timer"
                                  : "");
    }
  }

  // Only a difference that the round trips cannot explain counts.
  void check_clocks() {
    const ServerFacts* ahead = nullptr;
    const ServerFacts* behind = nullptr;
    const auto least = [](const ServerFacts* one) {
      return one->clock_offset_ms.value_or(0) - one->clock_error_ms;
    };
    const auto most = [](const ServerFacts* one) {
      return one->clock_offset_ms.value_or(0) + one->clock_error_ms;
    };
    for (const ServerFacts& one : facts_.agents) {
      if (one.clock_offset_ms) {
        ahead = ahead == nullptr || least(&one) > least(ahead) ? &one : ahead;
        behind = behind == nullptr || most(&one) < most(behind) ? &one : behind;
      }
    }
    if (ahead != nullptr && behind != nullptr && least(ahead) - most(behind) > clock_skew_max_ms) {
      add("clocks",
          fmt::format("{} is {} ahead of {}", ahead->name,
                      span_in_words(least(ahead) - most(behind)), behind->name),
          "on both machines: timedatectl set-ntp true");
    } else if (ahead != nullptr) {
      add("clocks", "the agents' clocks agree within 2 s");
    }
  }

  void check_disks() {
    for (const ServerFacts& one : servers_) {
      const std::int64_t percent =
          one.disk_total_bytes == 0 ? 100 : one.disk_available_bytes * 100 / one.disk_total_bytes;
      if (one.is_disk_full || percent < disk_free_percent_min) {
        add("disk",
            fmt::format("{} has {}% of its disk free", one.name, one.is_disk_full ? 0 : percent),
            "free space there; the volumes' sizes are in synod volume ls");
      }
    }
    pass_if_all_answered("disk", "no disk is nearly full");
  }

  bool admits_tasks() const { return !facts_.state_quotas["ticket_servers"].items().empty(); }

  void check_state_quotas() {
    for (const NearQuota& one : near_state_quotas(facts_.state_quotas)) {
      add("quota", one.text, one.advice);
    }
  }

  std::vector<EtcdUsage> etcd_usages() const {
    std::vector<EtcdUsage> all;
    for (const ServerFacts& one : facts_.coordinators) {
      if (one.etcd.has_value()) {
        all.push_back(*one.etcd);
      }
    }
    // Secure coordinators answer the master, but not a user without a certificate.
    for (const json::Value& one : facts_.view["coordinators"].items()) {
      if (const json::Value& etcd = one["etcd"]; facts_.coordinators.empty() && !etcd.is_null()) {
        all.push_back({etcd["keys"].as_int(), etcd["size_bytes"].as_int(),
                       etcd["quota_bytes"].as_int(), !etcd["alarms"].items().empty()});
      }
    }
    return all;
  }

  // Quotas may differ between servers: the first that is in trouble is reported.
  void check_etcd() {
    std::string text;
    for (const EtcdUsage& one : etcd_usages()) {
      text = one.text();
      if (one.no_space || one.is_near_quota()) {
        return add(
            "etcd", text,
            admits_tasks()
                ? "synod keys rm --prefix PREFIX and synod keys compact, or raise synod.etcd.quota"
                : std::string("delete keys and run etcdctl compaction REVISION, or raise "
                              "synod.etcd.quota") +
                      (one.no_space ? "; then etcdctl alarm disarm" : ""));
      }
    }
    if (!text.empty()) {
      add("etcd", text);
    }
  }

  void check_descriptors() {
    std::vector<std::string> low;
    for (const ServerFacts& one : servers_) {
      if (one.descriptors_max.value_or(descriptors_min) < descriptors_min) {
        low.push_back(fmt::format("{} ({})", one.name, one.descriptors_max.value_or(0)));
      }
    }
    if (!low.empty()) {
      add("descriptors", "the open file limit is low for " + first_few(low),
          "start the server after ulimit -n 65536, or with LimitNOFILE=1048576 in its unit");
    }
    pass_if_all_answered("descriptors", "the open file limits are at least 65536");
  }

  void check_versions() {
    for (const auto* servers : {&facts_.agents, &facts_.coordinators}) {
      std::map<std::string, std::vector<std::string>> by_version;
      for (const ServerFacts& one : *servers) {
        by_version[one.version].push_back(one.name);
      }
      std::vector<std::string> groups;
      groups.reserve(by_version.size());
      for (const auto& [version, names] : by_version) {
        groups.push_back(first_few(names) + ": " + version);
      }
      if (groups.size() > 1) {
        add("versions", fmt::format("releases are mixed ({})", fmt::join(groups, "; ")),
            "finish the upgrade, one machine at a time: apt install ./synod_VERSION_amd64.deb");
      }
    }
    pass_if_all_answered("versions", "agents, and coordinators, run one release");
  }

  // Null unless the task holds the resources of a member.
  const json::Value* ensemble_of_task(std::string_view task) const {
    for (const json::Value& ensemble : facts_.ensembles.items()) {
      if (task.starts_with(std::string(ensemble["name"].as_string()) + "/member-")) {
        return &ensemble;
      }
    }
    return nullptr;
  }

  bool is_unprivileged(std::string_view agent_id) const {
    return std::ranges::any_of(facts_.agents, [&](const ServerFacts& agent) {
      return agent.agent_id == agent_id && !agent.is_root;
    });
  }

  void check_root() {
    add_notices("root", "root_");
    std::vector<std::string> tasks;
    std::set<std::string> ensembles;
    for (const json::Value& framework : facts_.frameworks["frameworks"].items()) {
      for (const json::Value& task : framework["tasks"].items()) {
        if ((task.find("user") != nullptr ? task : framework)["user"].as_string() != "root" ||
            is_unprivileged(task["slave_id"].as_string())) {
          continue;
        }
        const json::Value* ensemble = ensemble_of_task(task["name"].as_string());
        if (ensemble == nullptr) {
          tasks.emplace_back(task["name"].as_string());
        } else {
          ensembles.emplace((*ensemble)["name"].as_string());
        }
      }
    }
    // With access control on, the namespace decides, and the notices say so.
    if (!tasks.empty() && facts_.rights["state"].as_string() != "on") {
      add("root", "tasks run as root: " + first_few(tasks),
          "set \"user\" in the app, then synod apply FILE");
    }
    if (!ensembles.empty() && facts_.rights["state"].as_string() != "on") {
      add("root", "ensembles run as root: " + first_few({ensembles.begin(), ensembles.end()}),
          "with access control on, new members run as their namespace's user: synod acl on --admin "
          "NAME");
    }
    if (!facts_.frameworks.is_null()) {
      pass_unless_found("root", "no task is set to run as root");
    }
  }

  const DoctorFacts& facts_;
  std::vector<ServerFacts> servers_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> diagnose(const DoctorFacts& facts) { return Checklist(facts).run(); }

}  // namespace synod::cli
