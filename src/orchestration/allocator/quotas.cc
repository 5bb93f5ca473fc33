#include "orchestration/allocator/quotas.h"

#include <algorithm>

#include "orchestration/resources/role.h"

namespace synod::allocator {

namespace {

// What quotas speak of beside reservations.
bool is_common(const resources::Resource& item) {
  return item.is_scalar() && !item.is_reserved() && !item.revocable;
}

Milli amount_in(const std::map<std::string, Milli>& amounts, const std::string& name) {
  const auto it = amounts.find(name);
  return it == amounts.end() ? 0 : it->second;
}

}  // namespace

void Quotas::set(const std::string& role, const Quota& quota) {
  ++changes_;
  if (const auto it = books_.find(role); it != books_.end()) {
    owe(it->second, -1);
    lacking_ -= it->second.lacks ? 1 : 0;
    it->second.lacks = false;
  }
  if (quota.empty()) {
    books_.erase(role);
    return;
  }
  QuotaBook& book = books_[role];
  book.quota = quota;
  owe(book, 1);
  settle(book);
}

const QuotaBook* Quotas::find(std::string_view role) const {
  const auto it = books_.find(resources::top_level_role(role));
  return it == books_.end() ? nullptr : &it->second;
}

QuotaBook* Quotas::own_book(std::string_view role) {
  const auto it = books_.find(resources::top_level_role(role));
  return it == books_.end() ? nullptr : &it->second;
}

void Quotas::owe(const QuotaBook& book, int sign) {
  for (const auto& [name, amount] : book.quota.guarantees) {
    owed_[name] += sign * missing(&book, name);
  }
}

void Quotas::settle(QuotaBook& book) {
  const auto& guarantees = book.quota.guarantees;
  const bool lacked = std::exchange(
      book.lacks, std::any_of(guarantees.begin(), guarantees.end(),
                              [&book](const auto& one) { return missing(&book, one.first) > 0; }));
  lacking_ += book.lacks ? 1 : 0;
  lacking_ -= lacked ? 1 : 0;
  const auto is_too_little = [&book](const resources::Quantity& item) {
    return left(&book, item.name).value_or(item.amount) < item.amount;
  };
  book.is_spent =
      !least_.empty() && std::all_of(least_.begin(), least_.end(), [&](const Quantities& one) {
        return std::any_of(one.items().begin(), one.items().end(), is_too_little);
      });
}

void Quotas::begin() {
  free_ = Quantities();
  owed_.clear();
  for (auto& [role, book] : books_) {
    book.consumed = Quantities();
    owe(book, 1);
    settle(book);
  }
}

void Quotas::consume(std::string_view role, const std::string& name, Milli amount) {
  QuotaBook* const book = own_book(role);
  if (book == nullptr) {
    return;
  }
  const Milli before = missing(book, name);
  book->consumed.add(name, amount);
  if (before > 0) {
    owed_[name] -= before - missing(book, name);
  }
  settle(*book);
}

void Quotas::count_total(const Resources& total) {
  for (const resources::Resource& item : total) {
    if (item.is_scalar() && item.is_reserved() && !item.revocable) {
      consume(item.reserved_role(), item.name, item.scalar());
    }
  }
}

void Quotas::count_held(std::string_view role, const Resources& held) {
  for (const resources::Resource& item : held) {
    if (is_common(item)) {
      consume(role, item.name, item.scalar());
    }
  }
}

void Quotas::count_charged(const std::map<std::string, Quantities>& charged) {
  for (const auto& [role, book] : books_) {
    if (const auto found = charged.find(role); found != charged.end()) {
      for (const resources::Quantity& item : found->second.items()) {
        consume(role, item.name, item.amount);
      }
    }
  }
}

void Quotas::count_free(const Resources& free) {
  for (const resources::Resource& item : free) {
    if (is_common(item)) {
      free_.add(item.name, item.scalar());
    }
  }
}

Milli Quotas::missing(const QuotaBook* book, const std::string& name) {
  return book == nullptr
             ? 0
             : std::max<Milli>(amount_in(book->quota.guarantees, name) - book->consumed.of(name),
                               0);
}

Milli Quotas::spare(const QuotaBook* book, const std::string& name) const {
  const Milli to_others = amount_in(owed_, name) - missing(book, name);
  return std::max<Milli>(free_.of(name) - to_others, 0);
}

std::optional<Milli> Quotas::left(const QuotaBook* book, const std::string& name) {
  if (book == nullptr) {
    return std::nullopt;
  }
  const auto limit = book->quota.limits.find(name);
  return limit == book->quota.limits.end()
             ? std::nullopt
             : std::optional(std::max<Milli>(limit->second - book->consumed.of(name), 0));
}

std::optional<Milli> Quotas::left_for(std::string_view role, const std::string& name) const {
  return left(find(role), name);
}

Resources Quotas::allowed(std::string_view role, const Resources& wish, bool promised) const {
  const QuotaBook* const book = find(role);
  std::map<std::string, Milli> rest;  // of the same name there may be several disks
  Resources part;
  for (resources::Resource item : wish) {
    if (!is_common(item)) {
      part.add(item);
      continue;
    }
    const auto [most, is_new] = rest.try_emplace(item.name, 0);
    if (is_new) {
      const bool is_promised =
          promised && book != nullptr && book->quota.guarantees.contains(item.name);
      const Milli missed = missing(book, item.name);
      most->second = is_promised ? missed : std::max(missed, spare(book, item.name));
      most->second = std::min(most->second, left(book, item.name).value_or(most->second));
    }
    // A disk that is used as a whole is all or nothing.
    const Milli amount = item.is_exclusive() && item.scalar() > most->second
                             ? 0
                             : std::min(item.scalar(), most->second);
    most->second -= amount;
    item.value = amount;
    part.add(item);
  }
  return part;
}

void Quotas::give(std::string_view role, const Resources& part) {
  for (const resources::Resource& item : part) {
    if (is_common(item)) {
      consume(role, item.name, item.scalar());
      free_.subtract(item.name, item.scalar());
    }
  }
}

}  // namespace synod::allocator
