#include "network/dataplane/steering.h"

#include "platform/ports/entropy.h"

namespace synod::dataplane {
namespace {

// Above the kernel's default range of ephemeral ports.
constexpr std::uint32_t slot_port_first = 64'000;
constexpr std::uint32_t slot_port_count = 1536;
// Ports that others held may have become free.
constexpr Duration slot_search_interval = Duration::seconds(1);
constexpr Duration steering_probe_interval = Duration::seconds(1);

}  // namespace

Steering::Steering(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
                   ports::Processes& processes, SteeringOptions options, Handler handler)
    : lane_(lane),
      network_(network),
      datagrams_(datagrams),
      processes_(processes),
      options_(std::move(options)),
      handler_(std::move(handler)) {
  while (options_.is_inherited && take_slot(true)) {
    has_worked_ = true;
  }
  ports_tried_ = 0;
}

Steering::~Steering() {
  lane_.cancel(apply_timer_);
  lane_.cancel(probe_timer_);
}

bool Steering::take_slot(bool inherited_only) {
  while (ports_tried_ < slot_port_count) {
    searched_at_ = lane_.now();
    const std::uint32_t port =
        slot_port_first + (options_.seed % slot_port_count + ports_tried_++) % slot_port_count;
    const ports::Address at{options_.range.at(0), static_cast<std::uint16_t>(port)};
    if (slot_ports_.contains(at.port) || (inherited_only && !options_.is_inherited(at))) {
      continue;
    }
    auto tcp = network_.listen(lane_, at, {}, [](std::unique_ptr<ports::Stream>) {});
    if (!tcp) {
      continue;
    }
    auto udp = datagrams_.open(lane_, at, [](const ports::Address&, ByteView) {});
    if (udp) {
      slots_.push_back({std::move(*tcp), std::move(*udp)});
      slot_ports_.insert(at.port);
      return true;
    }
  }
  return false;
}

std::uint16_t Steering::slot(std::size_t index) {
  if (ports_tried_ == slot_port_count && lane_.now() - searched_at_ >= slot_search_interval) {
    ports_tried_ = 0;
  }
  while (slots_.size() <= index && take_slot(false)) {
  }
  return index < slots_.size() ? slots_[index].tcp->address().port : 0;
}

void Steering::set(const std::string& app, const Translations& translations) {
  const auto known = by_app_.find(app);
  if (known == by_app_.end() ? translations.empty() : known->second == translations) {
    return;
  }
  for (const auto& [from, to] : by_app_[app]) {
    if (claims_[from].erase(app); claims_[from].empty()) {
      claims_.erase(from);
    }
    changed_.insert(from);
  }
  for (const auto& [from, to] : translations) {
    claims_[from][app] = to;
    changed_.insert(from);
  }
  if (translations.empty()) {
    by_app_.erase(app);
  } else {
    by_app_[app] = translations;
  }
  if (is_available_ && !is_frozen_) {
    pending_.insert(app);
    apply_later(Duration());
  }
}

void Steering::set_group(const std::string& group, const GroupRules& rules) {
  const bool is_empty = rules.callers.empty() || rules.targets.empty();
  const auto known = groups_.find(group);
  if ((known == groups_.end() ? is_empty : known->second == rules) || !is_available_ ||
      is_frozen_ || slot(0) == 0) {
    return;
  }
  if (is_empty) {
    groups_.erase(group);
  } else {
    groups_[group] = rules;
  }
  groups_changed_ = true;
  pending_.insert(group);
  apply_later(Duration());
}

void Steering::set_isolation(std::vector<IsolationRule> rules,
                             const std::set<std::string>& groups) {
  if (rules != isolation_ && is_available_ && !is_frozen_ && slot(0) != 0) {
    isolation_ = std::move(rules);
    pending_.insert(groups.begin(), groups.end());
    groups_changed_ = true;
    apply_later(Duration());
  }
}

void Steering::release(const std::set<std::string>& tasks, const std::string& group) {
  if (tasks.empty() || is_frozen_) {
    return;
  }
  to_release_.insert(tasks.begin(), tasks.end());
  if (!is_available_) {
    release_without_rules();
  } else if (slot(0) != 0) {
    pending_.insert(group);
    apply_later(Duration());
  }
}

// This machine cannot isolate networks, and they would be held for ever.
void Steering::release_without_rules() {
  if (release_command_ != nullptr || to_release_.empty()) {
    return;
  }
  release_command_ = std::make_unique<Command>(
      lane_, processes_,
      std::vector<std::string>{"/bin/sh", "-c", release_command(std::exchange(to_release_, {}))},
      "", [this](const Status&) {
        const auto ended = std::move(release_command_);
        release_without_rules();
      });
}

void Steering::install() {
  if (needs_whole_table_ && is_available_ && !is_frozen_ && slot(0) != 0) {
    apply_later(Duration());
  }
}

void Steering::apply_later(Duration delay) {
  if (command_ == nullptr && apply_timer_ == ports::TimerId()) {
    apply_timer_ = lane_.after(delay, [this] { apply(); });
  }
}

// No app has the range's first or last address.
Endpoint Steering::probe_endpoint() const {
  return {{options_.range.at(options_.range.size() - 1), probe_port_}, Protocol::tcp};
}

void Steering::apply() {
  apply_timer_ = {};
  Translations removed;
  Translations added;
  for (const Endpoint& from : std::exchange(changed_, {})) {
    removed.insert(installed_.extract(from));
    if (const auto it = claims_.find(from); it != claims_.end() && it->second.size() == 1) {
      added[from] = installed_[from] = it->second.begin()->second;
    }
  }
  removed.insert(installed_.extract(probe_endpoint()));
  probe_port_ = static_cast<std::uint16_t>(1 + lane_.entropy().next() % (slot_port_first - 1));
  added[probe_endpoint()] = installed_[probe_endpoint()] = slots_.front().tcp->address();
  probe_.reset();
  applying_.merge(pending_);
  pending_.clear();
  const auto done = [this](const Status& status) { on_applied(status); };
  const bool has_groups = std::exchange(groups_changed_, false) || needs_whole_table_;
  const std::string groups =
      has_groups ? groups_update(id(), groups_) + isolation_update(id(), isolation_) : "";
  const bool is_whole = std::exchange(needs_whole_table_, false);
  std::string script = is_whole ? install_script(options_.range, id()) : "nft -f -";
  if (!to_release_.empty()) {
    releasing_ = std::exchange(to_release_, {});
    script = "(" + script + ") || exit\n" + release_command(releasing_);
  }
  command_ = std::make_unique<Command>(lane_, processes_,
                                       std::vector<std::string>{"/bin/sh", "-c", script},
                                       (is_whole ? whole_table(options_.range, id(), installed_)
                                                 : table_update(id(), removed, added)) +
                                           groups,
                                       done);
}

void Steering::on_applied(const Status& status) {
  command_.reset();
  if (!status) {
    to_release_.merge(releasing_);
  }
  releasing_.clear();
  if (!status && !has_worked_) {
    lane_.log().warning("dataplane",
                        "virtual IPs are loopback addresses, because nftables cannot be used: {}",
                        status.error().message);
    is_available_ = false;
    pending_.clear();
    applying_.clear();
    command_ = std::make_unique<Command>(
        lane_, processes_, std::vector<std::string>{"/bin/sh", "-c", uninstall_script(id())}, "",
        [](const Status&) {});
    slots_.clear();  // a successor would take them for a sign of working rules
    release_without_rules();
    return handler_.unavailable();
  }
  if (!status) {
    if (std::exchange(trouble_, status.error().message) != status.error().message) {
      lane_.log().warning("dataplane", "cannot update nftables: {}", trouble_);
    }
    needs_whole_table_ = true;
    apply_later(backoff_.next(lane_.entropy().next()));
    return handler_.applied();
  }
  has_worked_ = true;
  if (probe_timer_ == ports::TimerId()) {
    lane_.log().info("dataplane", "steering virtual IPs in {} by the nftables table synod_vip_{}",
                     to_string(options_.range), id());
    probe_timer_ = lane_.after(steering_probe_interval, [this] { probe(); });
  }
  trouble_.clear();
  backoff_.reset();
  applying_.clear();
  if (!changed_.empty() || groups_changed_ || needs_whole_table_ || !to_release_.empty()) {
    apply_later(Duration());
  }
  handler_.applied();
}

void Steering::probe() {
  probe_timer_ = lane_.after(steering_probe_interval, [this] { probe(); });
  if (command_ != nullptr) {
    return;  // that fails if the port before is missing
  }
  probe_ =
      network_.dial(lane_, probe_endpoint().at, {.timeout = steering_probe_interval / 2},
                    [this](const Result<std::unique_ptr<ports::Stream>>& stream) {
                      if (!stream && command_ == nullptr && !needs_whole_table_) {
                        lane_.log().warning("dataplane", "installing the nftables rules again: {}",
                                            stream.error().message);
                        needs_whole_table_ = true;
                        apply_later(Duration());
                        handler_.lost();
                      }
                    });
}

void Steering::freeze() {
  is_frozen_ = true;
  command_.reset();
  probe_.reset();
  lane_.cancel(apply_timer_);
  lane_.cancel(probe_timer_);
}

void Steering::uninstall(std::function<void()> done) {
  const bool has_rules = !is_frozen_ && !slots_.empty();
  freeze();
  if (!has_rules) {
    apply_timer_ = lane_.after(Duration(), std::move(done));
    return;
  }
  command_ = std::make_unique<Command>(
      lane_, processes_, std::vector<std::string>{"/bin/sh", "-c", uninstall_script(id())}, "",
      [done = std::move(done)](const Status&) { done(); });
}

}  // namespace synod::dataplane
