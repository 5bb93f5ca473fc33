// Who may have how much of what is not reserved, where roles have quotas.
//
// Source      Mesos 1.11, docs/quota.md and `__allocate` in
// master/allocator/mesos/hierarchical.cpp:
//             guarantees first, then the rest in the order of fairness, never beyond a limit and
//             never of what other roles are still promised.
// Invariants  N1 consumed = what is reserved to the role or below it, plus what its frameworks hold
//                of the unreserved, plus what it is charged.
//             N2 owed = what all roles together still miss of what they are guaranteed.
//             N3 lacks and is_spent follow from the rest of a book.
// Purity      Plain arithmetic.
// Memory      O(roles with a quota).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orchestration/resources/quota.h"
#include "orchestration/resources/resources.h"

namespace synod::allocator {

using resources::Milli;
using resources::Quantities;
using resources::Quota;
using resources::Resources;

// Of one top-level role.
struct QuotaBook {
  Quota quota;
  Quantities consumed;
  bool lacks = false;     // something that it is guaranteed
  bool is_spent = false;  // what it may still have of the unreserved is too little for any offer
};

class Quotas {
 public:
  // `least`: an offer holds one of these at least.
  explicit Quotas(std::vector<Quantities> least) : least_(std::move(least)) {}

  bool empty() const { return books_.empty(); }
  // An empty one takes it away.
  void set(const std::string& role, const Quota& quota);

  // The books are made anew from what agents have, before anything is asked.
  void begin();
  void count_total(const Resources& total);
  void count_held(std::string_view role, const Resources& held);
  void count_charged(const std::map<std::string, Quantities>& charged);
  void count_free(const Resources& free);

  // The part of `wish` that a framework of the role may have; reserved things always. `promised`:
  // no more than is still missing of what the role is guaranteed.
  Resources allowed(std::string_view role, const Resources& wish, bool promised) const;
  // nullptr: it has no quota. Good until changes() differs.
  const QuotaBook* find(std::string_view role) const;
  std::uint64_t changes() const { return changes_; }
  // Whether any role lacks something that it is guaranteed.
  bool is_any_lacking() const { return lacking_ != 0; }
  void give(std::string_view role, const Resources& part);

  // What the role may still have of the unreserved; nullopt: as much as there is.
  std::optional<Milli> left_for(std::string_view role, const std::string& name) const;

 private:
  QuotaBook* own_book(std::string_view role);
  // Adds to what is owed, or takes away, what the role misses.
  void owe(const QuotaBook& book, int sign);
  void consume(std::string_view role, const std::string& name, Milli amount);
  void settle(QuotaBook& book);
  static Milli missing(const QuotaBook* book, const std::string& name);
  static std::optional<Milli> left(const QuotaBook* book, const std::string& name);
  // Of what is free, without what others are promised.
  Milli spare(const QuotaBook* book, const std::string& name) const;

  std::vector<Quantities> least_;
  std::map<std::string, QuotaBook, std::less<>> books_;  // of top-level roles
  std::uint64_t changes_ = 1;
  std::size_t lacking_ = 0;
  std::map<std::string, Milli> owed_;
  Quantities free_;
};

}  // namespace synod::allocator
