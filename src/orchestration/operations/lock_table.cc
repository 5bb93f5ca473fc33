#include "orchestration/operations/lock_table.h"

#include <algorithm>
#include <utility>

#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::operations {

Bytes encode_grants(const std::vector<Grant>& grants) {
  json::Value rows = json::Value::array();
  for (const Grant& grant : grants) {
    json::Value locks = json::Value::array();
    for (const Lock& lock : grant.claim.locks) {
      locks.push(json::Value::object({{"name", lock.name}, {"shared", lock.is_shared}}));
    }
    rows.push(json::Value::object({{"controller", grant.controller},
                                   {"subject", grant.subject},
                                   {"operation", grant.claim.operation},
                                   {"title", grant.claim.title},
                                   {"locks", std::move(locks)}}));
  }
  return json::to_string(json::Value::object({{"format", 1}, {"grants", std::move(rows)}}));
}

Result<std::vector<Grant>> decode_grants(const Bytes& text) {
  std::vector<Grant> grants;
  if (text.empty()) {
    return grants;
  }
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "their record has an unknown format"};
  }
  for (const json::Value& row : json["grants"].items()) {
    const auto field = [&row](const char* name) { return std::string(row[name].as_string()); };
    Claim claim{field("operation"), field("title"), {}};
    for (const json::Value& lock : row["locks"].items()) {
      claim.locks.insert({std::string(lock["name"].as_string()), lock["shared"].as_bool()});
    }
    grants.push_back({field("controller"), field("subject"), std::move(claim)});
  }
  return grants;
}

void LockTable::inherit(std::set<std::string> subjects) {
  demand_.undecided = std::move(subjects);
  if (demand_.undecided.empty()) {
    update();
  }
}

void LockTable::claim(const std::string& subject, const std::vector<Claim>& claims) {
  if (demand_.undecided.erase(subject) == 0 && claims == claimed(subject)) {
    return;
  }
  demand_.claims.erase(subject);
  if (!claims.empty()) {
    demand_.claims[subject] = claims;
  }
  std::erase_if(own_.grants, [this](const Grant& one) { return !demand_.includes(one); });
  backoff_.reset();
  update();
}

std::vector<Claim> LockTable::claimed(const std::string& subject) const {
  const auto found = demand_.claims.find(subject);
  return found == demand_.claims.end() ? std::vector<Claim>() : found->second;
}

std::vector<Claim> LockTable::held(const std::string& subject) const {
  std::vector<Claim> claims;
  for (const Grant& grant : own_.grants) {
    if (grant.subject == subject) {
      claims.push_back(grant.claim);
    }
  }
  return claims;
}

std::string LockTable::wait_of(const std::string& operation) const {
  if (const auto found = own_.blockers.find(operation); found != own_.blockers.end()) {
    return "waiting for " + found->second;
  }
  const auto has = [&operation](const std::vector<Claim>& claims) {
    return std::ranges::contains(claims, operation, &Claim::operation);
  };
  const auto lacks = [&](const auto& one) { return has(one.second) && !has(held(one.first)); };
  return !problem_.empty() && std::ranges::any_of(demand_.claims, lacks)
             ? "waiting for its locks: " + problem_
             : "";
}

void LockTable::update() {
  is_outdated_ = std::exchange(is_updating_, true);
  if (!is_outdated_) {
    scope_.reset();  // of a timer
    store_.get(locks_record, scope_.wrap(std::bind_front(&LockTable::apply, this)));
  }
}

void LockTable::apply(const Result<VersionedStore::Record>& record) {
  const auto before = record ? decode_grants(record->data) : record.error();
  if (!before) {
    return finish(before.error());
  }
  const Allocation after = allocate(*before, demand_);
  if (after.grants == *before) {
    return finish(after);
  }
  store_.put({locks_record, encode_grants(after.grants), record->version},
             scope_.wrap([this, after](const Status& written) {
               finish(written ? Result<Allocation>(after) : written.error());
             }));
}

void LockTable::finish(Result<Allocation> stored) {
  is_updating_ = false;
  problem_ = stored ? "" : stored.error().message;
  if (stored) {
    std::erase_if(stored->grants, [this](const Grant& one) { return !demand_.includes(one); });
    const Allocation before = std::exchange(own_, *stored);
    for (const Grant& grant : stored->grants) {
      if (!std::ranges::contains(before.grants, grant)) {
        granted_(grant.subject);
      }
    }
  }
  if (is_outdated_) {
    update();
  } else if (!stored || !own_.blockers.empty()) {
    lane_.after(backoff_.next(lane_.entropy().next()), scope_.wrap([this] { update(); }));
  }
}

}  // namespace synod::operations
