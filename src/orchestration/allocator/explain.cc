#include "orchestration/allocator/explain.h"

#include <algorithm>

#include "orchestration/allocator/allocator.h"
#include "platform/base/check.h"

namespace synod::allocator {
namespace {

using Verdict = Explanation::Verdict;
using PerResource = Explanation::PerResource;

constexpr std::uint64_t ports_max = 65'536;

// Amounts of one agent in the terms of the question.
Milli amount_of(const Resources& resources, const std::string& name) {
  if (name == "ports") {
    return static_cast<Milli>(std::min(resources.ranges("ports").count(), ports_max)) * 1000;
  }
  return resources.scalar(name);
}

std::vector<PerResource> wanted(const Shape& shape) {
  std::vector<PerResource> rows;
  for (const resources::Quantity& item : shape.scalars.items()) {
    rows.emplace_back();
    rows.back().name = item.name;
    rows.back().wanted = item.amount;
  }
  if (shape.ports > 0) {
    rows.emplace_back();
    rows.back().name = "ports";
    rows.back().wanted = static_cast<Milli>(std::min(shape.ports, ports_max)) * 1000;
  }
  return rows;
}

bool enough(const Resources& resources, const std::vector<PerResource>& rows) {
  return std::all_of(rows.begin(), rows.end(), [&](const PerResource& row) {
    return amount_of(resources, row.name) >= row.wanted;
  });
}

void compare(PerResource& row, const std::string& agent, Milli total, Milli free) {
  if (row.largest_agent.empty() || total > row.largest_total ||
      (total == row.largest_total && free > row.largest_agent_free)) {
    row.largest_agent = agent;
    row.largest_total = total;
    row.largest_agent_free = free;
  }
  if (row.freest_agent.empty() || free > row.freest_free) {
    row.freest_agent = agent;
    row.freest_free = free;
    row.freest_total = total;
  }
  row.agents_by_total += total >= row.wanted ? 1 : 0;
  row.agents_by_free += free >= row.wanted ? 1 : 0;
}

void approach(Explanation::Nearest& nearest, const std::string& agent, const Resources& resources,
              const std::vector<PerResource>& rows) {
  Explanation::Nearest here;
  here.agent = agent;
  here.part = 1000;
  for (const PerResource& row : rows) {
    const Milli has = amount_of(resources, row.name);
    if (has < row.wanted) {
      here.has.emplace_back(row.name, has);
      here.part = std::min(here.part, has * 1000 / row.wanted);
    }
  }
  if (here.part > nearest.part) {
    nearest = std::move(here);
  }
}

void note_closed(Explanation& answer, AgentKey key, const std::string& agent,
                 const Resources& free) {
  constexpr std::size_t closed_max = 3;
  if (answer.closed.size() < closed_max && enough(free, answer.resources)) {
    answer.closed.push_back({key, agent, ""});
  }
}

std::string amount_text(const PerResource& row, Milli amount) {
  return resources::milli_to_string(amount) + " " + row.name;
}

// Two amounts side by side read as one scale: "1.0" beside "0.9", "2" beside "1".
std::string beside(Milli amount, Milli other) {
  const std::string text = resources::milli_to_string(amount);
  const bool whole = !text.contains('.');
  return text + (whole && other % 1000 != 0 ? ".0" : "");
}

std::string fits_text(const Explanation& explanation, bool by_free) {
  std::string text;
  for (const PerResource& row : explanation.resources) {
    const std::size_t count = by_free ? row.agents_by_free : row.agents_by_total;
    text += text.empty() ? std::to_string(count) + " of " + std::to_string(explanation.agents) +
                               " agents fit by " + row.name
                         : ", " + std::to_string(count) + " by " + row.name;
  }
  return text;
}

std::string shortage_text(const Explanation& explanation) {
  const bool by_total = explanation.verdict == Verdict::too_large;
  std::string text;
  for (const PerResource& row : explanation.resources) {
    const auto& names = explanation.short_of;
    if (!std::ranges::contains(names, row.name)) {
      continue;
    }
    text += text.empty() ? "no agent has " : ", none has ";
    text += amount_text(row, row.wanted);
    text += by_total ? "" : " free";
    text += by_total
                ? " (largest: " + row.largest_agent + ", " +
                      beside(row.largest_total, row.largest_agent_free) + ", of which " +
                      beside(row.largest_agent_free, row.largest_total) + " free)"
                : " (most: " + row.freest_agent + ", " + beside(row.freest_free, row.freest_total) +
                      " of " + beside(row.freest_total, row.freest_free) + ")";
  }
  if (text.empty()) {
    text = by_total ? "no agent is large enough in everything at once"
                    : "no agent has all of it free at once";
  }
  return text + ". " + fits_text(explanation, !by_total);
}

}  // namespace

Explanation Allocator::explain(FrameworkKey framework, const std::string& role, const Shape& shape,
                               const OnOffer& on_offer) const {
  Explanation answer;
  answer.resources = wanted(shape);
  Explanation::Nearest nearest_empty;
  const auto known = frameworks_.find(framework);
  const Client* asking = tree_.find(role, framework);
  for (const auto& [key, agent] : agents_) {
    const bool is_wanted = asking == nullptr || wants(agent, *asking);
    if (!agent.active || agent.only_for || !is_wanted) {
      note_closed(
          answer, key, agent.name,
          asking && is_wanted ? part_for(agent, *asking, agent.free) : agent.free.unreserved());
      continue;
    }
    ++answer.agents;
    Resources free = agent.free;
    if (const Resources* offered = on_offer(key); offered != nullptr && !agent.over_committed) {
      free.add(*offered);
    }
    // Before the framework is known every part counts that is not reserved.
    const Resources total =
        asking ? part_for(agent, *asking, agent.total) : agent.total.unreserved();
    free = asking ? part_for(agent, *asking, free) : free.unreserved();
    for (PerResource& row : answer.resources) {
      compare(row, agent.name, amount_of(total, row.name), amount_of(free, row.name));
    }
    answer.agents_fit_total += enough(total, answer.resources) ? 1 : 0;
    approach(nearest_empty, agent.name, total, answer.resources);
    approach(answer.nearest, agent.name, free, answer.resources);
    if (!enough(free, answer.resources)) {
      continue;
    }
    ++answer.agents_fit_free;
    if (asking != nullptr && is_filtered(*asking, key, agent, free)) {
      ++answer.agents_declined;
      for (const Filter& filter : asking->filters.at(key)) {
        answer.declined_until = std::min(answer.declined_until.value_or(filter.end), filter.end);
      }
    }
  }
  if (answer.agents_fit_total == 0 && answer.nearest.part == 0) {  // all is taken
    answer.nearest = std::move(nearest_empty);
  }
  for (const PerResource& row : answer.resources) {
    if ((answer.agents_fit_total > 0 ? row.agents_by_free : row.agents_by_total) == 0) {
      answer.short_of.push_back(row.name);
    }
  }
  answer.verdict = known == frameworks_.end() ? Verdict::unknown_framework
                                              : judge(answer, known->second.info.active, asking);
  return answer;
}

Verdict Allocator::judge(const Explanation& answer, bool active, const Client* asking) const {
  if (asking == nullptr || !asking->subscribed) {
    return Verdict::not_subscribed;
  }
  if (!active) {
    return Verdict::inactive;
  }
  if (answer.agents == 0) {
    return Verdict::no_agents;
  }
  if (answer.agents_fit_total == 0) {
    return Verdict::too_large;
  }
  if (answer.agents_fit_free == 0) {
    return Verdict::waits;
  }
  if (asking->suppressed) {
    return Verdict::suppressed;
  }
  if (answer.agents_declined == answer.agents_fit_free) {
    return Verdict::declined;
  }
  return is_beyond_quota(asking->node->path, answer.resources) ? Verdict::limited
                                                               : Verdict::offered;
}

const char* to_string(Verdict verdict) {
  switch (verdict) {
    case Verdict::offered: return "offered";
    case Verdict::unknown_framework: return "unknown framework";
    case Verdict::not_subscribed: return "not subscribed";
    case Verdict::inactive: return "inactive";
    case Verdict::suppressed: return "suppressed";
    case Verdict::no_agents: return "no agents";
    case Verdict::too_large: return "too large";
    case Verdict::waits: return "waits";
    case Verdict::declined: return "declined";
    case Verdict::limited: return "limited";
  }
  SYNOD_UNREACHABLE("verdict");
}

std::string to_string(const Explanation& explanation) {
  switch (explanation.verdict) {
    case Verdict::unknown_framework: return "the framework is not subscribed";
    case Verdict::not_subscribed: return "the framework is not subscribed to the role";
    case Verdict::inactive: return "the framework is disconnected";
    case Verdict::no_agents: return "there is no agent that may be offered";
    case Verdict::too_large:
    case Verdict::waits: return shortage_text(explanation);
    case Verdict::suppressed:
      return std::to_string(explanation.agents_fit_free) + " of " +
             std::to_string(explanation.agents) +
             " agents have it free, but the framework suppressed its offers";
    case Verdict::declined:
      return std::to_string(explanation.agents_fit_free) + " of " +
             std::to_string(explanation.agents) +
             " agents have it free, but the framework declined them";
    case Verdict::limited:
      return std::to_string(explanation.agents_fit_free) + " of " +
             std::to_string(explanation.agents) +
             " agents have it free, but the quota of the role allows no more";
    case Verdict::offered:
      return std::to_string(explanation.agents_fit_free - explanation.agents_declined) + " of " +
             std::to_string(explanation.agents) + " agents have it free";
  }
  SYNOD_UNREACHABLE("verdict");
}

std::string advice(const Explanation& explanation) {
  if (explanation.agents_fit_free > 0) {
    return "";
  }
  std::string text;
  for (const auto& [name, amount] : explanation.nearest.has) {
    text += text.empty() ? "it would fit on " + explanation.nearest.agent + " with " : " and ";
    text += resources::milli_to_string(amount) + " " + name;
  }
  for (const Explanation::Closed& closed : explanation.closed) {
    text += (text.empty() ? "" : "; ") + closed.agent + " has it free, but " +
            (closed.why.empty() ? "may not be offered" : closed.why);
  }
  return text;
}

}  // namespace synod::allocator
