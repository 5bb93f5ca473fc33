#include "orchestration/master/protocol/constraints.h"

#include <re2/re2.h>

#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"

namespace synod::master {

namespace {

using allocator::Constraint;
using mesos::v1::scheduler::AttributeConstraint;

Result<Constraint> selected(const AttributeConstraint::Selector& selector) {
  Constraint constraint;
  if (selector.has_attribute_name()) {
    constraint.attribute = selector.attribute_name();
    return constraint;
  }
  switch (selector.pseudoattribute_type()) {
    case AttributeConstraint::Selector::HOSTNAME: constraint.of = Constraint::Of::hostname; break;
    case AttributeConstraint::Selector::REGION: constraint.of = Constraint::Of::region; break;
    case AttributeConstraint::Selector::ZONE: constraint.of = Constraint::Of::zone; break;
    default:
      return Error{ErrorCode::invalid_argument, "an offer constraint has no known 'selector'"};
  }
  return constraint;
}

// As much as Mesos allows by default, and more.
constexpr std::int64_t pattern_memory_max = 64 << 10;
constexpr int pattern_instructions_max = 1'000;

class Re2Pattern : public allocator::Pattern {
 public:
  explicit Re2Pattern(const std::string& text) : expression_(text, bounded()) {}

  bool is_usable() const {
    return expression_.ok() && expression_.ProgramSize() <= pattern_instructions_max;
  }
  bool holds(const std::string& whole) const override { return RE2::FullMatch(whole, expression_); }

 private:
  static RE2::Options bounded() {
    RE2::Options bounds;
    bounds.set_max_mem(pattern_memory_max);
    bounds.set_log_errors(false);
    return bounds;
  }

  RE2 expression_;
};

Status set_pattern(const std::string& text, Constraint::Is is, Constraint& constraint) {
  auto pattern = std::make_shared<const Re2Pattern>(text);
  if (!pattern->is_usable()) {
    return Error{ErrorCode::invalid_argument,
                 "an offer constraint has a pattern that is wrong or too large: " + text};
  }
  constraint.is = is;
  constraint.pattern = std::move(pattern);
  return {};
}

Result<Constraint> constraint_of(const AttributeConstraint& message) {
  using Predicate = AttributeConstraint::Predicate;
  SYNOD_TRY_ASSIGN(Constraint constraint, selected(message.selector()));
  const Predicate& predicate = message.predicate();
  switch (predicate.predicate_case()) {
    case Predicate::kExists: constraint.is = Constraint::Is::present; break;
    case Predicate::kNotExists: constraint.is = Constraint::Is::absent; break;
    case Predicate::kTextEquals:
      constraint.is = Constraint::Is::equal;
      constraint.value = predicate.text_equals().value();
      break;
    case Predicate::kTextNotEquals:
      constraint.is = Constraint::Is::unequal;
      constraint.value = predicate.text_not_equals().value();
      break;
    case Predicate::kTextMatches:
      SYNOD_TRY(set_pattern(predicate.text_matches().regex(), Constraint::Is::alike, constraint));
      break;
    case Predicate::kTextNotMatches:
      SYNOD_TRY(
          set_pattern(predicate.text_not_matches().regex(), Constraint::Is::unlike, constraint));
      break;
    case Predicate::PREDICATE_NOT_SET:
      return Error{ErrorCode::invalid_argument, "an offer constraint has no known 'predicate'"};
  }
  return constraint;
}

}  // namespace

Result<std::shared_ptr<const allocator::Constraints>> constraints_of(
    const mesos::v1::scheduler::OfferConstraints& message) {
  allocator::Constraints all;
  for (const auto& [role, wished] : message.role_constraints()) {
    if (wished.groups().empty()) {
      return Error{ErrorCode::invalid_argument,
                   "the offer constraints of role '" + role + "' have no groups"};
    }
    for (const auto& group : wished.groups()) {
      if (group.attribute_constraints().empty()) {
        return Error{ErrorCode::invalid_argument,
                     "a group of the offer constraints of role '" + role + "' is empty"};
      }
      std::vector<Constraint>& read = all[role].emplace_back();
      for (const AttributeConstraint& one : group.attribute_constraints()) {
        SYNOD_TRY_ASSIGN(Constraint constraint, constraint_of(one));
        read.push_back(std::move(constraint));
      }
    }
  }
  return all.empty() ? std::shared_ptr<const allocator::Constraints>()
                     : std::make_shared<const allocator::Constraints>(std::move(all));
}

}  // namespace synod::master
