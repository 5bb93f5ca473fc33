#include "orchestration/controllers/certificates/controller.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "platform/access/digest.h"
#include "platform/http/printable.h"

namespace synod::certificates {
namespace {

using operations::Action;

constexpr char the_subject[] = "certificates";
constexpr char charges_record[] = "@charges";  // among the orders; no host has this name
constexpr char suppliers_record[] = "@suppliers";
constexpr Duration news_delay = Duration::seconds(1);
constexpr std::size_t problem_size_max = 400;

std::string short_digest(const std::string& text) {
  return access::to_hex(access::sha256(text)).substr(0, 12);
}

operations::Write write_of_charges(const std::vector<Charge>& charges) {
  json::Value all = json::Value::array();
  for (const Charge& one : charges) {
    all.push(json::Value::object(
        {{"namespace", one.name_space}, {"at_ms", one.at.millis}, {"folder", one.folder}}));
  }
  return {std::string("@order.") + charges_record,
          json::to_string(json::Value::object({{"format", 1}, {"charges", all}}))};
}

operations::Write write_of_suppliers(const std::map<std::string, std::string>& suppliers) {
  json::Value hosts = json::Value::object();
  for (const auto& [host, supplier] : suppliers) {
    hosts.append_member(host, supplier);
  }
  return {std::string("@order.") + suppliers_record,
          json::to_string(json::Value::object({{"format", 1}, {"hosts", hosts}}))};
}

std::function<void(Status)> ending(const Action::Done& done) {
  return [done](const Status& status) { done(status ? Result<Bytes>(Bytes()) : status.error()); };
}

}  // namespace

Controller::Controller(const operations::Host& host, Tools* tools, Sources sources)
    : lane_(host.lane),
      tools_(tools),
      sources_(std::move(sources)),
      runner_(host, the_subject, *this) {}

void Controller::lead(operations::Store& store, const std::map<std::string, Bytes>& orders) {
  if (tools_ == nullptr) {
    return;
  }
  vault_.emplace(lane_, *tools_, sources_.secrets);
  for (const auto& [host, text] : orders) {
    const json::Value record = json::parse(text).value_or({});
    if (host == suppliers_record) {
      for (const auto& [name, supplier] : record["hosts"].members()) {
        view_.suppliers[name] = supplier.as_string();
      }
      continue;
    }
    if (host == charges_record) {
      for (const json::Value& one : record["charges"].items()) {
        view_.charges.push_back({std::string(one["namespace"].as_string()),
                                 {one["at_ms"].as_int()},
                                 std::string(one["folder"].as_string())});
      }
      continue;
    }
    view_.orders[host] = {record["attempts"].as_int(),
                          {record["next_at_ms"].as_int()},
                          std::string(record["issuer"].as_string()),
                          std::string(record["problem"].as_string())};
  }
  runner_.lead(store, {the_subject});
}

bool Controller::retry(const std::string& host, std::function<void()> stored) {
  const auto order = view_.orders.find(host);
  if (order == view_.orders.end() || order->second.problem.empty()) {
    return false;
  }
  order->second.next_at = {};
  order->second.attempts = 0;
  runner_.store(the_subject, write_of(host), std::move(stored));
  return true;
}

void Controller::observe(const std::string& /*subject*/, ports::Scope& scope,
                         const std::function<void(Status)>& done) {
  vault_->refresh(scope, done);
}

void Controller::on_failure(const std::string& /*subject*/, const Error& error) {
  problem_ = error.message;
}

operations::Decision Controller::decide(const std::string& /*subject*/,
                                        const operations::Progress& progress) {
  operations::Decision decision;
  decision.again = Duration::seconds(1);
  problem_.clear();
  if (!sources_.directory.is_known()) {
    return decision;
  }
  update_plan();
  decision.store = next_write(progress);
  std::erase_if(running_, [this](const auto& one) { return !view_.running.contains(one.first); });
  for (const std::string& host : view_.running) {
    decision.actions.push_back({host, std::bind_front(&Controller::place_order, this, host)});
  }
  add_upkeep(progress, &decision.actions);
  return decision;
}

bool Controller::update_issuer() {
  const json::Value definition = sources_.issuer();
  routing::Problems none;
  auto issuer =
      definition.is_null() ? std::nullopt : std::optional(routing::read_issuer(definition, &none));
  if (issuer == issuer_) {
    return false;
  }
  issuer_ = std::move(issuer);
  view_.issuer.reset();
  view_.running.clear();
  if (issuer_) {
    view_.issuer = {fmt::format("{}{}/", acme_folder, short_digest(issuer_->server)),
                    short_digest(json::to_string(definition["spec"])), issuer_->zones};
  }
  return true;
}

const Vault::Item* Controller::account() const {
  const auto found = items_.find(account_secret);
  return found == items_.end() || found->second.id.empty() ? nullptr : &found->second;
}

void Controller::update_plan() {
  bool is_due = update_issuer() || std::exchange(is_stale_, false);
  if (std::exchange(vault_version_, vault_->version()) != vault_->version()) {
    is_due = true;
    items_ = vault_->items();
    view_.certificates.clear();
    for (const auto& [secret, item] : items_) {
      if (item.problem.empty() && secret != account_secret) {
        view_.certificates[secret] = item.parsed.certificate;
      }
    }
  }
  if (!routed_ && (issuer_ || !items_.empty())) {
    routed_.emplace(sources_.directory);
  }
  is_due = (routed_ && routed_->update(&view_)) || is_due;
  const WallTime now = lane_.wall();
  if (!is_due && view_.now <= now && now < plan_.until) {
    return;
  }
  view_.now = now;
  view_.has_budgets = sources_.has_budgets();
  plan_ = plan_of(view_);
  is_known_ = true;
  std::string all;
  for (const auto& [host, state] : plan_.hosts) {
    all += state.secret.empty() ? "" : host + " " + items_.at(state.secret).id + "\n";
  }
  routing::CertificateNews news{all.empty() ? "" : short_digest(all), "", {}};
  if (issuer_ && account() != nullptr) {
    news = {news.version, account()->id, issuer_->zones};
  }
  const routing::CertificateNews known = routing::certificate_news_in(sources_.directory.table());
  if (known.thumbprint != news.thumbprint || known.zones != news.zones) {
    orders_from_ = lane_.now() + news_delay;
  }
  if (labels_of(known) != labels_of(news)) {
    sources_.publish(labels_of(news));
  }
}

// Changes the view, and returns the write that stores that change.
std::optional<operations::Write> Controller::next_write(const operations::Progress& progress) {
  for (const auto& [host, outcome] : progress.outcomes) {
    if (outcome.result && view_.running.erase(host) != 0) {
      view_.orders[host].problem = *outcome.result;
      lane_.log().info("certificates", "{}: {}", host,
                       outcome.result->empty() ? "issued" : *outcome.result);
      return write_of(host);
    }
  }
  if (view_.suppliers != plan_.suppliers) {
    view_.suppliers = plan_.suppliers;
    return write_of_suppliers(view_.suppliers);
  }
  if (std::exchange(has_new_charges_, false)) {
    return write_of_charges(view_.charges);
  }
  if (!plan_.to_order.empty() && account() != nullptr && lane_.now() >= orders_from_) {
    const std::string& host = plan_.to_order.front();
    view_.now = lane_.wall();
    view_.charges = charges_with(view_, host);
    has_new_charges_ = true;
    view_.orders[host] = next_attempt(view_, host);
    view_.running.insert(host);
    return write_of(host);
  }
  if (!plan_.to_forget.empty()) {
    view_.orders.erase(plan_.to_forget.front());
    return write_of(plan_.to_forget.front());
  }
  return std::nullopt;
}

operations::Write Controller::write_of(const std::string& host) {
  is_stale_ = true;
  operations::Write write{"@order." + host, std::nullopt};
  if (const auto found = view_.orders.find(host); found != view_.orders.end()) {
    const Order& order = found->second;
    write.data = json::to_string(json::Value::object({{"format", 1},
                                                      {"attempts", order.attempts},
                                                      {"next_at_ms", order.next_at.millis},
                                                      {"issuer", order.issuer},
                                                      {"problem", order.problem}}));
  }
  return write;
}

// Its result is the problem, or empty: the runner would repeat a failure too soon.
void Controller::place_order(const std::string& host, ports::Scope& scope,
                             const Action::Done& done) {
  const auto finish = [done](const Status& status) {
    done(status ? Bytes()
                : "the order failed: " +
                      http::printable(status.error().message.substr(0, problem_size_max)));
  };
  if (account() == nullptr) {
    return finish(Error{ErrorCode::not_found, "the ACME account was removed"});
  }
  auto running = tools_->order(
      *issuer_, account()->parsed.pem, host,
      scope.wrap([this, finish, secret = view_.issuer->folder + host](const Result<Bytes>& pem) {
        pem ? vault_->put(secret, *pem, finish) : finish(pem.error());
      }));
  if (!running) {
    return finish(running.error());
  }
  running_[host] = *std::move(running);
}

// Named as their secrets, which no host can be.
void Controller::add_upkeep(const operations::Progress& progress, std::vector<Action>* actions) {
  if (issuer_ && !items_.contains(account_secret)) {
    actions->push_back({account_secret, [this](ports::Scope&, const Action::Done& done) {
                          const auto key = tools_->make_account_key();
                          key ? vault_->put(account_secret, *key, ending(done)) : done(key.error());
                        }});
  }
  if (!plan_.to_delete.empty()) {
    actions->push_back({plan_.to_delete.front(), [this, secret = plan_.to_delete.front()](
                                                     ports::Scope&, const Action::Done& done) {
                          vault_->remove(secret, ending(done));
                        }});
  }
  if (const auto made = progress.outcomes.find(account_secret);
      made != progress.outcomes.end() && made->second.error) {
    problem_ = "the ACME account cannot be stored: " + made->second.error->message;
  }
}

}  // namespace synod::certificates
