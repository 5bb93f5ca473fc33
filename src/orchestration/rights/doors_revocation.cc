// What becomes of requests that are open when a credential or a right ends.
#include <utility>

#include "orchestration/rights/doors.h"
#include "platform/access/validity.h"

namespace synod::rights {
namespace {

// The greatest right of the caller at each place where a grant gives them one.
Doors::Needed rights_held(const access::Book& book, const access::Pass& pass, std::int64_t at_ms) {
  Doors::Needed held;
  for (std::string& place : pass.places_of_theirs()) {
    if (const auto right = book.greatest(pass.who(), place, at_ms)) {
      held.emplace(std::move(place), *right);
    }
  }
  return held;
}

}  // namespace

std::optional<std::string> Doors::why_ended(const access::Who& who) const {
  const access::Authentication& shown = who.authentication;
  if (!shown.task.empty() && has_ended_ &&
      has_ended_({who.task_of, shown.framework, shown.task, "", shown.since_ms, shown.until_ms})) {
    return "The task of this identity has terminated";
  }
  return access::why_invalid(*book_, shown, now_ms());
}

std::optional<std::string> Doors::why_lost(const access::Who& who, const Needed& needed) const {
  if (!are_on()) {
    return std::nullopt;
  }
  if (auto ended = why_ended(who)) {
    return ended;
  }
  const access::Who current = access::with_current_groups(*book_, who);
  for (const auto& [place, right] : needed) {
    if (auto refusal = book_->judge(current, right, place, now_ms())) {
      return std::move(refusal->text);
    }
  }
  return std::nullopt;
}

access::Pass Doors::renewed(const access::Pass& pass) const {
  if (book_ == nullptr || book_->state == access::State::open) {
    return access::Pass::to_all();
  }
  if (are_on() && why_ended(pass.who())) {
    return access::Pass();
  }
  return access::Pass(access::with_current_groups(*book_, pass.who()), book_, now_ms())
      .behind(guests_.acls);
}

// Only its handler knows which of the caller's rights a request uses, so it depends on all of them.
void Doors::watch(const http::Request& request, const access::Pass& pass) {
  if (planted_ == PlantedTaskBug::open_request_outlives_credential) {
    return;
  }
  if (!guests_.name_in(request).empty()) {
    http::Request head;
    head.headers.set("Authorization", std::string(request.headers.get("Authorization")));
    open_.watch(request.exchange, [this, head]() -> std::optional<std::string> {
      return guests_.name_in(head).empty()
                 ? std::optional("its principal is no longer in the credentials file")
                 : std::nullopt;
    });
  }
  if (book_ == nullptr || pass.is_to_all() || pass.who().owns_all) {
    return;
  }
  // Most requests are over before the first check, which also lets go of the old rules.
  open_.watch(request.exchange, [this, who = pass.who(), book = book_, at_ms = now_ms(),
                                 needed = Needed()]() mutable {
    if (const auto admitted_by = std::exchange(book, nullptr)) {
      needed = rights_held(*admitted_by, access::Pass(who, admitted_by, at_ms), at_ms);
    }
    return why_lost(who, needed);
  });
}

void Doors::depends_only_on(const http::Request& request, Needed needed) {
  open_.replace(request.exchange, [this, who = request.pass.who(), needed = std::move(needed)] {
    return why_lost(who, needed);
  });
}

}  // namespace synod::rights
