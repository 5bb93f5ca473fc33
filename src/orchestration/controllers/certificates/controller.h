// Keeps a certificate for each routed host, as the one subject of a runner.
//
// Invariant  Ingresses are told nothing before all secrets were read: they would drop the others.
// Source     docs/certificates.md, docs/formats/routes.md.
// Threads    Confined to the app scheduler's Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/controllers/certificates/routed_hosts.h"
#include "orchestration/controllers/certificates/vault.h"
#include "orchestration/operations/runner.h"

namespace synod::certificates {

class Controller final : public operations::Controller {
 public:
  struct Sources {
    names::Directory& directory;
    std::function<json::Value()> issuer;  // as it was applied; null: there is none
    std::function<void(std::map<std::string, std::string> labels)> publish;
    Vault::Access secrets;
    std::function<bool()> has_budgets;  // as in View
  };

  // Without tools it does nothing.
  Controller(const operations::Host& host, Tools* tools, Sources sources);

  // `orders`: their records, by host. Borrows the store.
  void lead(operations::Store& store, const std::map<std::string, Bytes>& orders);
  // Ends the backoff of the host. False: it has no failed order.
  bool retry(const std::string& host, std::function<void()> stored);

  // These four belong together, and are empty until is_known().
  bool is_known() const { return is_known_; }
  const View& view() const { return view_; }
  const Plan& plan() const { return plan_; }
  const std::map<std::string, Vault::Item>& items() const { return items_; }
  // What keeps it from working at all; empty: nothing.
  const std::string& problem() const { return problem_; }
  std::vector<operations::Summary> summaries() const override { return {}; }

 private:
  void observe(const std::string& subject, ports::Scope& scope,
               const std::function<void(Status)>& done) override;
  operations::Decision decide(const std::string& subject,
                              const operations::Progress& progress) override;
  void on_failure(const std::string& subject, const Error& error) override;

  void update_plan();
  bool update_issuer();
  const Vault::Item* account() const;
  std::optional<operations::Write> next_write(const operations::Progress& progress);
  operations::Write write_of(const std::string& host);
  void place_order(const std::string& host, ports::Scope& scope,
                   const operations::Action::Done& done);
  void add_upkeep(const operations::Progress& progress, std::vector<operations::Action>* actions);

  ports::Lane& lane_;
  Tools* const tools_;
  const Sources sources_;
  std::optional<Vault> vault_;
  std::optional<RoutedHosts> routed_;  // once there is an issuer or a certificate
  std::optional<routing::Issuer> issuer_;
  View view_;
  Plan plan_;
  std::map<std::string, Vault::Item> items_;
  std::uint64_t vault_version_ = 0;
  bool is_known_ = false;
  bool is_stale_ = true;
  bool has_new_charges_ = false;
  Instant orders_from_;  // ingresses know the account by then
  std::map<std::string, std::unique_ptr<Tools::Running>> running_;
  std::string problem_;
  operations::Runner runner_;
};

}  // namespace synod::certificates
