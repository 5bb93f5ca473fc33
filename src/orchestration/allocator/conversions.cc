// Operations on what agents have: who holds how much stays as it is, for whom it is does not.
#include "orchestration/allocator/allocator.h"
#include "platform/base/check.h"

namespace synod::allocator {

namespace {

void convert(Resources& bag, const resources::Conversion& conversion) {
  SYNOD_CHECK(bag.contains(conversion.from));
  bag.subtract(conversion.from);
  bag.add(conversion.to);
}

}  // namespace

void Allocator::on(const Convert& event) {
  Agent& changed = agent(event.agent);
  Resources total = changed.total;
  convert(total, event.conversion);
  set_total(changed, total);
  if (event.framework != FrameworkKey()) {
    const Client& holder = client(framework(event.framework), event.role);
    convert(changed.holdings.at(holder.id).amount, event.conversion);
    if (changed.over_committed) {
      recompute_free(event.agent, changed);
    }
    return;
  }
  Resources free = std::move(changed.free);
  convert(free, event.conversion);
  set_free(event.agent, changed, std::move(free));
  if (options_.mode == Mode::incremental) {
    queue(event.agent, changed);
  }
}

}  // namespace synod::allocator
