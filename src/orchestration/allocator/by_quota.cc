// Allocation where roles have quotas: an agent may be cut into parts.
#include <algorithm>

#include "orchestration/allocator/allocator.h"

namespace synod::allocator {

void Allocator::on(const SetQuota& event) {
  quotas_.set(event.role, event.quota);
  quotas_are_stale_ = true;
  queue_round();
}

// No round follows one that is over: what was held is recovered next.
void Allocator::on(const Charge& event) {
  Quantities& sum = charged_[event.role];
  event.is_over ? sum.subtract(event.amount) : sum.add(event.amount);
  if (sum.empty()) {
    charged_.erase(event.role);
  }
}

bool Allocator::is_above_limit(const std::string& role) {
  count_for_quotas();
  const QuotaBook* const book = quotas_.find(role);
  return book != nullptr &&
         std::any_of(book->quota.limits.begin(), book->quota.limits.end(), [&](const auto& limit) {
           return book->consumed.of(limit.first) > limit.second;
         });
}

// Once for all turns between which nothing else has happened.
void Allocator::count_for_quotas() {
  if (!std::exchange(quotas_are_stale_, false)) {
    return;
  }
  count_into(quotas_);
}

void Allocator::count_into(Quotas& books) const {
  books.begin();
  books.count_charged(charged_);
  for (const auto& [key, agent] : agents_) {
    books.count_total(agent.total);
    for (const auto& [id, holding] : agent.holdings) {
      books.count_held(holding.client->node->path, holding.amount);
    }
    if (agent.active) {
      books.count_free(agent.free);
    }
  }
}

bool Allocator::is_beyond_quota(const std::string& role,
                                const std::vector<Explanation::PerResource>& rows) const {
  if (quotas_.empty()) {
    return false;
  }
  Quotas books = quotas_;
  count_into(books);
  return std::any_of(rows.begin(), rows.end(), [&](const auto& row) {
    const auto left = books.left_for(role, row.name);
    return left && *left < row.wanted;
  });
}

const QuotaBook* Allocator::quota_of(Client& client) const {
  if (std::exchange(client.quota_looked_up, quotas_.changes()) != quotas_.changes()) {
    client.quota = quotas_.find(client.node->path);
  }
  return client.quota;
}

// First those who are promised more than they have, up to that; then everybody, in the order of
// fairness. Answers how many frameworks were asked; who can have nothing is soon passed over.
std::size_t Allocator::allocate_by_quota(AgentKey key) {
  constexpr std::size_t passed_per_visit = 16;
  count_for_quotas();
  Agent& giving = agent(key);
  std::vector<std::pair<Client*, Resources>> given;
  Resources rest = giving.free;
  std::size_t visits = 0;
  std::size_t passed = 0;
  for (const bool promised : {true, false}) {
    if (rest.empty() || (promised && !quotas_.is_any_lacking())) {
      continue;
    }
    tree_.walk([&](Client& client) {
      const QuotaBook* const quota = quota_of(client);
      const auto before = std::find_if(given.begin(), given.end(),
                                       [&](const auto& one) { return one.first == &client; });
      const bool is_more = before != given.end();
      if ((promised && (quota == nullptr || !quota->lacks)) ||
          (!is_more && giving.plain && quota != nullptr && quota->is_spent)) {
        ++passed;
        return true;
      }
      ++visits;
      const std::string& role = client.node->path;
      Resources part = quotas_.allowed(role, offerable_part(giving, client, rest), promised);
      if (!giving.room.empty() && client.framework == giving.room_owner && !promised &&
          quota == nullptr && may_have_any(giving, client)) {
        part.add(intersect(rest - part, giving.room - part));
      }
      if (part.empty() || (!is_more && !is_allocatable(amounts_known(giving, part))) ||
          is_filtered(client, key, giving, part)) {
        return true;
      }
      rest.subtract(part);
      quotas_.give(role, part);
      if (is_more) {
        before->second.add(part);
      } else {
        given.emplace_back(&client, std::move(part));
      }
      return !rest.empty();
    });
  }
  for (auto& [client, amount] : given) {
    give(key, giving, *client, std::move(amount), false);
  }
  if (!given.empty()) {
    free_changed(key, giving);
  }
  return visits + passed / passed_per_visit;
}

}  // namespace synod::allocator
