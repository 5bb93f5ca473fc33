// What operations have made of the agent's resources: it remembers it for its masters, and has the
// folders of volumes made and removed.
#include <algorithm>

#include "orchestration/agent/core/core.h"

namespace synod::agent::core {

namespace {

bool has(const std::vector<std::string>& paths, const std::string& path) {
  return std::ranges::contains(paths, path);
}

// Those of `paths` that are not among `others`.
std::vector<std::string> without(const std::vector<std::string>& paths,
                                 const std::vector<std::string>& others) {
  std::vector<std::string> left;
  std::copy_if(paths.begin(), paths.end(), std::back_inserter(left),
               [&](const std::string& path) { return !has(others, path); });
  return left;
}

}  // namespace

void Core::obey(const Keep& command) {
  if (command.resources == kept_.resources) {
    return;
  }
  const std::vector<std::string> removed = without(kept_.volumes, command.volumes);
  const std::vector<std::string> added = without(command.volumes, kept_.volumes);
  ResourcesKept record{command.resources, command.volumes, without(kept_.leaving, removed)};
  record.leaving.append_range(removed);
  // A new volume is empty, whatever an older one of its name has left.
  ArrangeVolumes order{removed, added};
  order.remove.append_range(added);
  after(persist(std::move(record)), ArrangeNow{std::move(order)});
}

void Core::on(const VolumesRemoved& event) {
  std::vector<std::string> leaving = without(kept_.leaving, event.volumes);
  if (leaving.size() != kept_.leaving.size()) {
    persist(ResourcesKept{kept_.resources, kept_.volumes, std::move(leaving)});
  }
}

// What a former life began, and may not have done. One that was made again since it left is never
// removed: a task may have written into it.
void Core::arrange_after_restart() {
  if (!kept_.volumes.empty() || !kept_.leaving.empty()) {
    emit(ArrangeVolumes{without(kept_.leaving, kept_.volumes), kept_.volumes});
  }
}

Status Core::apply_one(const ResourcesKept& record, JournalSeq) {
  kept_ = record;
  return {};
}

}  // namespace synod::agent::core
