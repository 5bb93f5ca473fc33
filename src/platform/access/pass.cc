#include "platform/access/pass.h"

#include <algorithm>

namespace synod::access {

std::string to_string(const Need& need) {
  const auto where = [&]() -> const char* {
    switch (need.where) {
      case Where::open: return "";
      case Where::behind: return " where it says";
      case Where::root: return " /";
      case Where::app: return " its app";
      case Where::job: return " its job";
    }
    return "";
  };
  return std::string(to_string(need.right)) + where();
}

Pass Pass::to_all(Who who) {
  Pass pass;
  pass.who_ = std::move(who);
  pass.opens_all_ = true;
  return pass;
}

Pass Pass::behind(std::shared_ptr<const Acls> acls) const {
  Pass fenced = *this;
  fenced.acls_ = std::move(acls);
  return fenced;
}

std::string_view Pass::principal() const {
  return who_.name.empty() && who_.owns_all ? std::string_view(own_principal)
                                            : std::string_view(who_.name);
}

bool Pass::passes(Action action, std::string_view object) const {
  return !acls_ || acls_->allows(action, principal(), object);
}

bool Pass::sees_everything() const {
  return may_everywhere(Right::read) && passes_all(Action::view_frameworks) &&
         passes_all(Action::view_tasks) && passes_all(Action::view_executors) &&
         passes_all(Action::view_roles) && passes(Action::view_flags, "");
}

std::optional<Refusal> Pass::judge(Right right, std::string_view place) const {
  if (noted_ && noted_->first.empty()) {
    noted_->first = place;
  } else if (noted_ && right == Right::change && place != noted_->first) {
    noted_->changed.emplace(place);
  }
  if (opens_all_) {
    return std::nullopt;
  }
  if (!book_) {
    return Refusal{true, "Authentication required"};
  }
  auto refusal = book_->judge(who_, right, place, now_ms_);
  if (refusal && !book_->judges(who_)) {
    if (missed_ != nullptr && book_->state == State::rehearse) {
      (*missed_)(who_, right, std::string(place));
    }
    return std::nullopt;
  }
  return refusal;
}

bool Pass::may(Right right, std::string_view place) const {
  if (opens_all_ || !book_ || !book_->judges(who_)) {
    return opens_all_ || book_ != nullptr;
  }
  const auto has = book_->greatest(who_, place, now_ms_);
  return has && *has >= right;
}

bool Pass::may_somewhere(Right right) const {
  if (opens_all_ || !book_ || !book_->judges(who_)) {
    return opens_all_ || book_ != nullptr;
  }
  const auto most = book_->greatest_anywhere(who_, now_ms_);
  return most && *most >= right;
}

std::optional<Walls> Pass::walls_at(const std::string& place) const {
  return book_ && book_->state == State::on ? walls_of(book_->limits, place) : std::nullopt;
}

std::optional<Walls> Pass::walls_once_on(const std::string& place) const {
  return book_ ? walls_of(book_->limits, place) : std::nullopt;
}

bool Pass::sees_within(std::string_view place) const {
  return opens_all_ ||
         (book_ && (!book_->judges(who_) || book_->sees_within(who_, place, now_ms_)));
}

std::vector<std::string> Pass::places_of_theirs() const {
  std::vector<std::string> found;
  if (!book_) {
    return found;
  }
  for (const auto& [place, grants] : book_->places) {
    if (std::any_of(grants.begin(), grants.end(),
                    [this](const Grant& grant) { return fits(grant.who, who_); })) {
      found.push_back(place);
    }
  }
  if (who_.only) {
    found.push_back(who_.only->place);
  }
  if (!who_.task_of.empty()) {
    found.push_back(who_.task_of.substr(0, who_.task_of.find('/', 1)));
  }
  return found;
}

}  // namespace synod::access
