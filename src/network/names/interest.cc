#include "network/names/interest.h"

#include <algorithm>
#include <vector>

#include "platform/base/input_limits.h"

namespace synod::names {
namespace {

constexpr std::size_t awaited_names_max = 500;
constexpr std::size_t unknown_names_max = 200;
// Resolvers ask for A and AAAA together, programs for several names.
constexpr Duration wants_gather_for = Duration::millis(1);
// Each time a scheduler tells all these names anew.
constexpr Duration between_wants_min = Duration::millis(25);

}  // namespace

Interest::Interest(ports::Lane& lane, Directory& directory, Follower& follower)
    : lane_(lane), directory_(directory), follower_(follower) {
  for (const std::string& name : directory_.only().value_or(NameSet())) {
    wanted_[name] = ++came_;
  }
  directory_.add(*this);
  directory_.on_need([this](const std::string& name) { want(name); });
  tell_follower();
}

Interest::~Interest() {
  directory_.on_need(nullptr);
  directory_.remove(*this);
  lane_.cancel(timer_);
}

void Interest::want(const std::string& name) {
  if (wanted_.contains(name) || wanted_.contains(all_names) || awaited_ >= awaited_names_max) {
    return;
  }
  wanted_[name] = ++came_;
  ++awaited_;
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(std::max(wants_gather_for, told_at_ + between_wants_min - lane_.now()),
                         scope_.wrap([this] { tell_follower(); }));
  }
}

void Interest::tell_follower() {
  timer_ = {};
  told_at_ = lane_.now();
  NameSet names;
  for (const auto& [name, order] : wanted_) {
    names.insert(name);
  }
  const bool are_many = names.size() > limits::followed_names.value;
  follower_.follow_only(are_many ? NameSet{all_names} : std::move(names));
}

void Interest::on_replaced() {
  awaited_ = 0;
  std::map<std::uint64_t, std::string> unknown;
  for (const auto& [name, order] : wanted_) {
    if (name != all_names && directory_.covers(name) && directory_.table().called(name).empty()) {
      unknown[order] = name;
    }
  }
  while (unknown.size() > unknown_names_max) {
    wanted_.erase(unknown.extract(unknown.begin()).mapped());
  }
}

}  // namespace synod::names
