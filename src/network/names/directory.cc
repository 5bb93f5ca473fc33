#include "network/names/directory.h"

#include <memory>

namespace synod::names {
namespace {

// To free ten thousand apps at once would keep everybody else waiting.
void drop_in_turns(ports::Lane& lane, std::shared_ptr<core::Table> table) {
  constexpr std::size_t rows_in_a_turn = 250;
  if (table->rows().size() <= rows_in_a_turn) {
    return;
  }
  for (std::size_t i = 0; i < rows_in_a_turn; ++i) {
    table->remove(std::string(table->rows().begin()->first));
  }
  table->take_change();
  lane.after(Duration(), [&lane, table = std::move(table)] { drop_in_turns(lane, table); });
}

}  // namespace

std::int64_t Directory::age_ms() const { return leads_ ? 0 : (lane_.now() - heard_at_).millis(); }

bool Directory::need(const std::string& name) const {
  if (on_need_) {
    on_need_(name);
  }
  return covers(name);
}

void Directory::lead(std::uint64_t epoch, const std::string& cluster) {
  leads_ = true;
  if (cluster != cluster_) {
    // The registry was founded anew: nothing of the old one runs here.
    is_known_ = false;
    table_ = core::Table();
    cluster_ = cluster;
  }
  table_.begin_epoch(epoch, cluster);
}

void Directory::tell(bool is_whole) {
  const auto change = table_.take_change();
  if (!is_known_) {
    is_known_ = is_whole;
    if (is_known_) {
      each([](DirectoryListener& listener) { listener.on_replaced(); });
    }
    return;
  }
  if (change) {
    each([&change](DirectoryListener& listener) { listener.on_change(*change); });
  }
}

bool Directory::replace(core::Table table, const std::string& cluster,
                        std::optional<NameSet> only) {
  if (leads_ || (cluster == cluster_ && table.version() < table_.version())) {
    return false;
  }
  drop_in_turns(lane_, std::make_shared<core::Table>(std::exchange(table_, std::move(table))));
  only_ = std::move(only);
  cluster_ = cluster;
  is_known_ = true;
  each([](DirectoryListener& listener) { listener.on_replaced(); });
  return true;
}

bool Directory::apply(const core::Change& change) {
  if (leads_ || !table_.apply(change)) {
    return false;
  }
  each([&change](DirectoryListener& listener) { listener.on_change(change); });
  return true;
}

}  // namespace synod::names
