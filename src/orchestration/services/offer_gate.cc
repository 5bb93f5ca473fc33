#include "orchestration/services/offer_gate.h"

#include <algorithm>

namespace synod::services {
namespace {

constexpr Duration listing_retry = Duration::seconds(3);
// A master answers in order, so its answer about a task that does not exist ends the list.
constexpr char end_of_list[] = "@end-of-list-";

}  // namespace

void OfferGate::hear(const core::Event& event) {
  if (const auto* offers = std::get_if<core::Offers>(&event)) {
    held_.now = offers->now;
    held_.at_ms = offers->at_ms;
    held_.offers.append_range(offers->offers);
    return release();
  }
  if (const auto* update = std::get_if<core::Update>(&event);
      update != nullptr && update->task_id.starts_with(end_of_list)) {
    if (update->task_id == end_of_list + std::to_string(round_)) {
      listed_.merge(std::exchange(listing_, {}));
      release();
    }
    return;
  }
  if (const auto* rescind = std::get_if<core::Rescind>(&event)) {
    std::erase_if(held_.offers, [rescind](const auto& one) { return one.id == rescind->offer_id; });
  } else if (std::holds_alternative<core::Disconnected>(event) ||
             std::holds_alternative<core::Subscribed>(event)) {
    held_.offers.clear();
    listing_.clear();
  }
  pass_(event);
}

void OfferGate::release() {
  core::Offers ready{lane_.now(), {}, held_.at_ms + (lane_.now() - held_.now).millis()};
  for (core::Offer& offer : std::exchange(held_.offers, {})) {
    (listed_.contains(offer.agent_id) ? ready : held_).offers.push_back(std::move(offer));
  }
  if (listing_.empty()) {
    ++round_;
    for (const core::Offer& offer : held_.offers) {
      listing_.insert(offer.agent_id);
    }
    ask_about_tasks();
  }
  if (!ready.offers.empty()) {
    pass_(ready);
  }
}

void OfferGate::ask_about_tasks() {
  retry_.reset();
  if (held_.offers.empty()) {
    return listing_.clear();
  }
  lane_.after(listing_retry, retry_.wrap([this] { ask_about_tasks(); }));
  const core::Reconcile end{
      {{end_of_list + std::to_string(round_), held_.offers.front().agent_id}}};
  ask_({});
  ask_(end);
}

}  // namespace synod::services
