#include "orchestration/controllers/certificates/core/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "network/routing/issuer.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/utc.h"

namespace synod::certificates {
namespace {

// Five attempts in the first hour: Let's Encrypt allows that many failures of a host.
constexpr std::int64_t first_backoff_ms = 15'000;
constexpr std::int64_t backoff_ms_max = first_backoff_ms << 8U;
constexpr std::int64_t warning_ms = 14LL * 86'400'000;
// Let's Encrypt's limit for an account.
constexpr std::int64_t account_orders_max = 300;
constexpr std::int64_t account_window_ms = 3LL * 3'600'000;

WallTime renewal_of(const Certificate& one) {
  return {one.expires.millis - (one.expires.millis - one.begins.millis) / 3};
}

WallTime warning_of(const Certificate& one) {
  return std::max(renewal_of(one), WallTime{one.expires.millis - warning_ms});
}

// No CA issues by HTTP-01 for a wildcard, an address or a name without a domain.
bool can_be_ordered(const std::string& host) {
  const std::size_t dot = host.rfind('.');
  return !host.starts_with('*') && dot != std::string::npos && !host.ends_with(".synod") &&
         host.find_first_not_of("0123456789", dot + 1) != std::string::npos;
}

std::string payer_of(const View& view, const std::string& host) {
  const auto roots = view.roots.find(host);
  const auto& apps = roots != view.roots.end() ? roots->second : view.routed.at(host);
  return std::string(names::core::namespace_of(*apps.begin()));
}

// "/shop"; empty if the secret is no namespace's.
std::string_view supplier_of(std::string_view secret) {
  const std::string_view scope = scope_of(secret).value_or("");
  return scope.substr(0, scope.find('/', 1));
}

// A budget must not let a certificate expire, unless its renewal keeps failing.
bool is_free_renewal(const View& view, const std::string& host) {
  const auto order = view.orders.find(host);
  return view.certificates.contains(view.issuer->folder + host) &&
         (order == view.orders.end() || order->second.problem.empty() ||
          order->second.attempts < 2);
}

bool is_current(const View& view, const Charge& charge) {
  return view.issuer && charge.folder == view.issuer->folder &&
         std::abs(view.now.millis - charge.at.millis) < account_window_ms;
}

class Planner {
 public:
  explicit Planner(const View& view) : view_(view) { plan_.until = {view.now.millis + 60'000}; }

  Plan run() {
    for (const auto& [host, apps] : view_.routed) {
      if (const auto above = names::core::wildcards_above(host); !host.starts_with('*')) {
        candidates_[host];
        below_[above.empty() ? "" : above.front()].push_back(host);
      }
    }
    for (const auto& [secret, certificate] : view_.certificates) {
      add_candidate(secret, certificate);
    }
    for (const auto& [host, secrets] : candidates_) {
      if (HostState state = state_of(host, secrets); state.is_due || !state.secret.empty()) {
        if (const std::string_view supplier = supplier_of(state.secret); !supplier.empty()) {
          plan_.suppliers[host] = supplier;
        }
        plan_.hosts[host] = std::move(state);
      }
    }
    choose_deletions();
    choose_orders();
    return std::move(plan_);
  }

 private:
  bool has_passed(WallTime time) {
    plan_.until = time > view_.now ? std::min(plan_.until, time) : plan_.until;
    return time <= view_.now;
  }

  bool is_valid(const Certificate& one) {
    return has_passed(one.begins) && !has_passed(one.expires);
  }

  bool is_of_issuer(const std::string& secret) const {
    return view_.issuer && secret.starts_with(view_.issuer->folder);
  }

  // The host, or else the nearest wildcard above it that is routed; "" if neither is.
  std::string routed_name_of(const std::string& host) const {
    std::vector<std::string> names = names::core::wildcards_above(host);
    names.insert(names.begin(), host);
    const auto found = std::ranges::find_if(
        names, [this](const std::string& name) { return view_.routed.contains(name); });
    return found == names.end() ? "" : *found;
  }

  // Whether an app or HTTPRoute in the scope has the nearest route for the host.
  bool routes(std::string_view scope, const std::string& host) const {
    const auto found = view_.routed.find(routed_name_of(host));
    return found != view_.routed.end() &&
           std::ranges::any_of(found->second, [&](const std::string& app) {
             return names::core::is_below("/" + app, scope) &&
                    names::core::may_serve(view_.owners, host, app);
           });
  }

  // A host that namespaces share belongs to the one that routes "/".
  // Precondition: the secret is a candidate for the host.
  bool is_of_owner(const std::string& secret, const std::string& host) const {
    const std::string_view scope = scope_of(secret).value_or("");
    if (scope.empty() || names::core::assignment_of(view_.owners, host) != nullptr) {
      return true;
    }
    const std::string name = routed_name_of(host);
    const auto roots = view_.roots.find(name);
    return std::ranges::all_of(roots != view_.roots.end() ? roots->second : view_.routed.at(name),
                               [top = supplier_of(secret)](const std::string& app) {
                                 return names::core::is_below("/" + app, top);
                               });
  }

  void add_candidate(const std::string& secret, const Certificate& certificate) {
    const auto scope = scope_of(secret);
    bool is_used = false;
    for (const std::string& name : certificate.hosts) {
      if (name == "*" || !names::core::is_route_host(name)) {
        continue;
      }
      std::vector<std::string> hosts = below_[name];
      hosts.push_back(name);
      for (const std::string& host : hosts) {
        if (scope ? scope->empty() || routes(*scope, host) : view_.routed.contains(host)) {
          candidates_[host].push_back(secret);
          is_used = true;
        }
      }
    }
    if (scope && !is_used) {
      plan_.unused.insert(secret);
    }
  }

  // Higher is better.
  auto rank_of(const std::string& secret, const std::string& host) {
    const Certificate& one = view_.certificates.at(secret);
    const auto scope = scope_of(secret);
    const bool is_owners = is_of_owner(secret, host);
    const auto last = view_.suppliers.find(host);
    const bool came_first =
        !is_owners && last != view_.suppliers.end() && last->second == supplier_of(secret);
    return std::tuple(is_valid(one), is_owners, came_first, scope ? scope->size() + 1 : 0,
                      is_of_issuer(secret), one.expires);
  }

  HostState state_of(const std::string& host, const std::vector<std::string>& secrets) {
    HostState state;
    bool is_covered = false;
    bool has_successor = false;
    for (const std::string& secret : secrets) {
      const Certificate& one = view_.certificates.at(secret);
      const bool is_usable =
          scope_of(secret) ? is_valid(one) && is_of_owner(secret, host) : is_of_issuer(secret);
      is_covered = is_covered || (is_usable && !has_passed(renewal_of(one)));
      has_successor = has_successor || (is_usable && !has_passed(warning_of(one)));
      if (state.secret.empty() || rank_of(secret, host) > rank_of(state.secret, host)) {
        state.secret = secret;
      }
    }
    state.is_due = !is_covered && view_.issuer && view_.routed.contains(host) &&
                   can_be_ordered(host) && routing::is_in_zones(view_.issuer->zones, host);
    if (const Order* order = order_of(host); state.is_due && order != nullptr) {
      state.problem = order->problem;
    }
    if (state.problem.empty() && !state.secret.empty() && !state.is_due && !has_successor) {
      state.problem = expiry_problem(view_.certificates.at(state.secret));
    }
    state.is_expired = !state.secret.empty() && !routed_name_of(host).empty() &&
                       has_passed(view_.certificates.at(state.secret).expires);
    return state;
  }

  std::string expiry_problem(const Certificate& one) {
    if (!has_passed(one.begins)) {
      return "its certificate is not valid before " + text::utc_seconds(one.begins);
    }
    return has_passed(warning_of(one))
               ? fmt::format("its certificate {} {}",
                             has_passed(one.expires) ? "expired" : "expires",
                             text::utc_seconds(one.expires))
               : "";
  }

  const Order* order_of(const std::string& host) const {
    const auto found = view_.orders.find(host);
    return found != view_.orders.end() && view_.issuer &&
                   found->second.issuer == view_.issuer->version
               ? &found->second
               : nullptr;
  }

  // A time far ahead was set by a clock that was wrong.
  bool is_backing_off(const Order& order) {
    return order.next_at.millis <= view_.now.millis + backoff_ms_max && !has_passed(order.next_at);
  }

  // One that is not routed stays until it expires: its app may return, and orders are rate-limited.
  void choose_deletions() {
    std::set<std::string_view> presented;
    for (const auto& [host, state] : plan_.hosts) {
      presented.insert(state.secret);
    }
    const auto is_ours = [this](const auto& one) { return is_of_issuer(one.first); };
    stored_ = static_cast<std::size_t>(std::ranges::count_if(view_.certificates, is_ours));
    const bool is_full = stored_ + orders_at_once_max >= limits::folder_secrets.value;
    for (const auto& [secret, one] : view_.certificates) {
      if (!secret.starts_with(acme_folder) || presented.contains(secret)) {
        continue;
      }
      const bool is_routed = view_.routed.contains(secret.substr(secret.rfind('/') + 1));
      if (has_passed(one.expires) || (is_full && !is_routed)) {
        plan_.to_delete.push_back(secret);
      }
    }
  }

  // Among several, or with budgets, a namespace leaves room for an eighth of what it has.
  // Certificates that are not routed do not count: they give way.
  std::set<std::string> full_namespaces() const {
    std::map<std::string, std::size_t> held;
    std::size_t all = orders_at_once_max;
    for (const auto& [host, apps] : view_.routed) {
      const bool has_one = view_.issuer && view_.certificates.contains(view_.issuer->folder + host);
      held[payer_of(view_, host)] += has_one ? 1 : 0;
      all += has_one ? 1 : 0;
    }
    std::set<std::string> full;
    for (const auto& [name, count] : held) {
      if ((held.size() > 1 || view_.has_budgets) &&
          all + count / 8 > limits::folder_secrets.value) {
        full.insert(name);
      }
    }
    return full;
  }

  void choose_orders() {
    const std::set<std::string> full = full_namespaces();
    std::map<std::string, std::int64_t> used;  // by namespace
    std::int64_t left = account_orders_max;
    for (const Charge& charge : view_.charges) {
      if (is_current(view_, charge)) {
        ++used[charge.name_space];
        --left;
      }
    }
    // Those that fail come last; then the namespace that has ordered least comes first.
    std::set<std::tuple<std::int64_t, std::int64_t, std::string>> waiting;
    for (auto& [host, state] : plan_.hosts) {
      const Order* order = order_of(host);
      if (!state.is_due || view_.running.contains(host)) {
        continue;
      }
      const bool is_new = !view_.certificates.contains(view_.issuer->folder + host);
      if (is_new && stored_ + orders_at_once_max > limits::folder_secrets.value) {
        state.problem = "no certificate is ordered: " + limits::past(limits::folder_secrets);
      } else if (is_new && full.contains(payer_of(view_, host))) {
        state.problem = "no certificate is ordered: the remaining ones are for other namespaces";
      } else if (order == nullptr || !is_backing_off(*order)) {
        // A namespace takes no more than it leaves, and for retries a third of that.
        const std::int64_t attempts = order == nullptr ? 0 : order->attempts;
        const std::int64_t own = used[payer_of(view_, host)];
        if (own * (attempts == 0 ? 1 : 3) < left || is_free_renewal(view_, host)) {
          waiting.emplace(attempts, own, host);
        } else {
          state.problem += state.problem.empty() ? "the order" : "; the next";
          state.problem +=
              " waits, because its namespace has used its share of the CA's rate limit";
        }
      }
    }
    for (const auto& [attempts, own, host] : waiting) {
      // Hosts that have failed leave half of the slots to the others.
      if (view_.running.size() + plan_.to_order.size() <
          orders_at_once_max / (attempts == 0 ? 1 : 2)) {
        plan_.to_order.push_back(host);
      }
    }
    for (const auto& [host, order] : view_.orders) {
      const auto state = plan_.hosts.find(host);
      if ((state == plan_.hosts.end() || !state->second.is_due) && !view_.running.contains(host) &&
          !is_backing_off(order)) {
        plan_.to_forget.push_back(host);
      }
    }
  }

  const View& view_;
  std::map<std::string, std::vector<std::string>> below_;       // routed hosts, by their wildcard
  std::map<std::string, std::vector<std::string>> candidates_;  // secrets, by host
  std::size_t stored_ = 0;                                      // certificates of the issuer
  Plan plan_;
};

}  // namespace

std::optional<std::string_view> scope_of(std::string_view secret) {
  constexpr std::string_view folder = "/ingress-tls";
  const std::string_view parent = secret.substr(0, secret.rfind('/'));
  return parent.ends_with(folder) ? std::optional(parent.substr(0, parent.size() - folder.size()))
                                  : std::nullopt;
}

Plan plan_of(const View& view) { return Planner(view).run(); }

Order next_attempt(const View& view, const std::string& host) {
  Order order;
  if (const auto found = view.orders.find(host);
      found != view.orders.end() && found->second.issuer == view.issuer->version) {
    order = found->second;
  }
  const auto doublings = static_cast<unsigned>(2 * std::clamp<std::int64_t>(order.attempts, 0, 4));
  order.next_at = {view.now.millis + (first_backoff_ms << doublings)};
  order.issuer = view.issuer->version;
  ++order.attempts;
  return order;
}

std::vector<Charge> charges_with(const View& view, const std::string& host) {
  std::vector<Charge> charges = view.charges;
  std::erase_if(charges, [&view](const Charge& one) { return !is_current(view, one); });
  if (!is_free_renewal(view, host)) {
    charges.push_back({payer_of(view, host), view.now, view.issuer->folder});
  }
  return charges;
}

}  // namespace synod::certificates
