#include "orchestration/master/views/coordinators.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <string_view>
#include <utility>

#include "coordination/zkclient/four_letter.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

// Loopback and racks answer in a millisecond; the page must not wait for a dead one.
constexpr Duration patience = Duration::millis(700);
// Where that leaves no quorum, the servers or this machine may just be busy.
constexpr Duration patience_for_quorum = Duration::seconds(4);
// After such a wait in vain, pages are quick again for so long.
constexpr Duration outage_memory = Duration::seconds(15);
constexpr int silent_looks_max = 5;

std::uint64_t number(std::string_view text, int base = 10) {
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out, base);
  return out;
}

// Lines of "name<separator>value".
std::map<std::string, std::string> lines_of(const std::string& answer, std::string_view separator) {
  std::map<std::string, std::string> out;
  std::size_t at = 0;
  while (at < answer.size()) {
    const std::size_t end = std::min(answer.find('\n', at), answer.size());
    const std::string line = answer.substr(at, end - at);
    const std::size_t cut = line.find(separator);
    if (cut != std::string::npos) {
      out[line.substr(0, cut)] = line.substr(cut + separator.size());
    }
    at = end + 1;
  }
  return out;
}

double decimal(const std::string& text) {
  double out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

}  // namespace

bool read_mntr(const std::string& answer, CoordinatorView& out) {
  auto lines = lines_of(answer, "\t");
  const bool elects = lines["zk_synod_serving"] == "0" && lines["zk_server_state"] != "read-only";
  if (!elects && lines["zk_server_state"].empty()) {
    return false;
  }
  out.state = elects ? "electing" : lines["zk_server_state"];
  out.version = lines["zk_version"];
  out.mntr = std::make_shared<const std::string>(answer);
  out.znodes = number(lines["zk_znode_count"]);
  out.connections = number(lines["zk_num_alive_connections"]);
  const bool counts = lines.contains("zk_global_sessions");
  out.sessions = number(lines[counts ? "zk_global_sessions" : "zk_local_sessions"]);
  out.zxid = number(lines["zk_last_zxid"].substr(0, 2) == "0x" ? lines["zk_last_zxid"].substr(2)
                                                               : lines["zk_last_zxid"],
                    16);
  out.ballot = number(lines["zk_ballot"]);
  out.fsync_p99_ms = decimal(lines["zk_p99_fsynctime"]);
  out.is_state_full = lines["zk_synod_state_full"] == "1";
  // zk_synod_namespace_FIELD{key="/shop"}
  constexpr std::string_view prefix = "zk_synod_namespace_";
  for (const auto& [key, value] : lines) {
    if (key.starts_with(prefix)) {
      const std::size_t name = key.find('"') + 1;
      const std::string field = key.substr(prefix.size(), key.find('{') - prefix.size());
      out.namespaces[key.substr(name, key.rfind('"') - name)][field] = number(value);
    }
  }
  if (lines.contains("zk_synod_etcd_keys")) {
    out.etcd = CoordinatorView::Etcd{
        number(lines["zk_synod_etcd_keys"]), number(lines["zk_synod_etcd_bytes"]),
        number(lines["zk_synod_etcd_quota_bytes"]), lines["zk_synod_etcd_alarm_nospace"] == "1"};
  }
  return true;
}

bool read_srvr(const std::string& answer, CoordinatorView& out) {
  auto lines = lines_of(answer, ": ");
  if (!lines.contains("Mode")) {
    return false;
  }
  out.state = lines["Mode"];
  out.version = lines["Zookeeper version"];
  out.znodes = number(lines["Node count"]);
  out.connections = number(lines["Connections"]);
  const std::string& zxid = lines["Zxid"];
  out.zxid = number(zxid.size() > 2 ? zxid.substr(2) : zxid, 16);
  return true;
}

std::string state_quotas_page(const std::vector<CoordinatorView>& servers,
                              const std::function<bool(const std::string&)>& sees) {
  const CoordinatorView none;
  const CoordinatorView* newest = &none;
  std::int64_t serving = 0;
  std::int64_t enforcing = 0;
  json::Value ticket_servers = json::Value::array();
  json::Value open_etcd_ports = json::Value::array();
  for (const CoordinatorView& server : servers) {
    if (server.state == "unreachable" || server.state == "electing") {
      continue;
    }
    ++serving;
    if (const auto all = server.namespaces.find("/"); all != server.namespaces.end()) {
      ++enforcing;
      newest = server.zxid >= newest->zxid ? &server : newest;
      if (all->second.contains("open_etcd_port")) {
        open_etcd_ports.push(server.endpoint.host);
      }
      if (all->second.contains("admits_tasks") && all->second.at("admits_tasks") != 0) {
        ticket_servers.push(ports::to_string(server.endpoint));
      }
    }
  }
  json::Value namespaces = json::Value::object();
  for (const auto& [name, fields] : newest->namespaces) {
    json::Value one = json::Value::object();
    for (const auto& [field, value] : fields) {
      const bool is_flag = field == "private" || field == "admits_tasks";
      one.set(field,
              is_flag ? json::Value(value != 0) : json::Value(static_cast<std::int64_t>(value)));
    }
    if (name == "/" || sees(name)) {
      namespaces.append_member(name, std::move(one));
    }
  }
  return json::to_string(json::Value::object({{"serving", serving},
                                              {"enforcing", enforcing},
                                              {"ticket_servers", ticket_servers},
                                              {"open_etcd_ports", open_etcd_ports},
                                              {"namespaces", namespaces}}));
}

// One server: mntr, and srvr if that is not allowed.
class Coordinators::Question {
 public:
  // It takes over the connection of an earlier question to that server.
  Question(Coordinators& owner, std::size_t server,
           const std::vector<std::unique_ptr<Question>>& earlier)
      : owner_(owner), server_(server) {
    view_.endpoint = owner.servers_[server];
    if (server < earlier.size() && earlier[server]->view_.endpoint == view_.endpoint) {
      client_ = std::move(earlier[server]->client_);
    }
    ask("mntr");
  }

  void end() {
    if (!std::exchange(ended_, true)) {
      owner_.finish(server_, view_);
    }
  }
  bool serves() const {
    return ended_ && view_.state != "unreachable" && view_.state != "electing";
  }
  bool leads() const { return ended_ && (view_.state == "leader" || view_.state == "standalone"); }

 private:
  void ask(const char* word) {
    word_ = word;
    auto take = [this](const Result<std::string>& answer) {
      if (!answer && answer.error().code != ErrorCode::closed) {
        return end();
      }
      answer_ = answer ? *answer : "";
      owner_.lane_.after(Duration(), scope_.wrap([this] { judge(); }));
    };
    if (client_ != nullptr) {
      return client_->ask_again(word, take);
    }
    client_ = std::make_unique<zkclient::FourLetterWord>(
        owner_.lane_, owner_.network_, view_.endpoint,
        ports::DialOptions{patience_for_quorum, zkclient::tls_towards(owner_.zk_, view_.endpoint)},
        word, take);
  }

  void judge() {
    if (word_ == "mntr" && !read_mntr(answer_, view_)) {
      ask("srvr");
      return;
    }
    if (word_ == "srvr" && !read_srvr(answer_, view_) && !answer_.empty()) {
      // "This ZooKeeper instance is not currently serving requests", or a word not allowed.
      view_.state = "electing";
    }
    end();
  }

  Coordinators& owner_;
  std::size_t server_;
  CoordinatorView view_;
  std::string word_;
  std::string answer_;
  bool ended_ = false;
  std::unique_ptr<zkclient::FourLetterWord> client_;
  ports::Scope scope_;
};

Coordinators::Coordinators(ports::Lane& lane, ports::Network& network, zkclient::ConnectString zk)
    : lane_(lane), network_(network), zk_(std::move(zk)) {
  settle_servers();
}

Coordinators::~Coordinators() { lane_.cancel(timer_); }

void Coordinators::look(Duration age, std::function<void()> done) {
  waiting_.push_back(std::move(done));
  if (open_ > 0) {
    return;
  }
  if (zk_.servers.empty() || (looked_ && lane_.now() - looked_at_ <= age)) {
    answer_later();
    return;
  }
  const auto earlier = std::exchange(questions_, {});
  settle_servers();
  open_ = servers_.size();
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    questions_.push_back(std::make_unique<Question>(*this, i, earlier));
  }
  timer_ = lane_.after(patience, [this, began = lane_.now()] { stop_waiting(began); });
}

void Coordinators::stop_waiting(Instant began) {
  const auto serving = std::ranges::count_if(questions_, &Question::serves);
  const bool has_quorum =
      2 * serving > std::ssize(questions_) && std::ranges::any_of(questions_, &Question::leads);
  if (!has_quorum && lane_.now() >= impatient_until_) {
    if (lane_.now() - began < patience_for_quorum) {
      timer_ = lane_.after(patience / 4, [this, began] { stop_waiting(began); });
      return;
    }
    impatient_until_ = lane_.now() + outage_memory;
  }
  for (const auto& question : questions_) {
    question->end();
  }
}

// Members come and go. Where they are reached by other addresses than they know of themselves,
// those of --zk count: seen by looks in which none has ever answered.
void Coordinators::settle_servers() {
  const auto members = zkclient::member_servers(zk_);
  // Observers say nothing about the quorum, so the members are tried again.
  const bool asks_observers =
      servers_ != members && std::ranges::contains(last_, "observer", &CoordinatorView::state);
  if (members != members_ || asks_observers) {
    members_ = members;
    members_answered_ = false;
    silent_looks_ = 0;
  } else if (looked_ && !members_answered_ && silent_looks_ < silent_looks_max) {
    members_answered_ = std::any_of(last_.begin(), last_.end(), [](const CoordinatorView& view) {
      return !view.state.empty();
    });
    ++silent_looks_;
  }
  const bool reached = members_answered_ || silent_looks_ < silent_looks_max;
  const auto servers = reached ? members : zk_.servers;
  if (servers != servers_) {
    servers_ = servers;
    last_.assign(servers_.size(), {});
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      last_[i].endpoint = servers_[i];
    }
  }
}

void Coordinators::finish(std::size_t server, CoordinatorView view) {
  last_[server] = std::move(view);
  if (--open_ > 0) {
    return;
  }
  lane_.cancel(timer_);
  looked_ = true;
  looked_at_ = lane_.now();
  // On a later turn: a callback may look again, which drops the question that is ending here.
  answer_later();
}

void Coordinators::answer_later() {
  lane_.after(Duration(), scope_.wrap([this] {
    auto waiting = std::move(waiting_);
    waiting_.clear();
    for (auto& callback : waiting) {
      callback();
    }
  }));
}

}  // namespace synod::master
