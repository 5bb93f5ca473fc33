// What runs where and how it is: one table, kept by the leading scheduler of apps and followed by
// everybody else.
//
// The leader says what an app is by put() and remove(), and takes what that changed by
// take_change(); the others apply it. Who follows hears the whole table first, in pieces.
//
// Invariants  T1 The version never goes back, neither here nor in any change.
//             T2 Who has applied all changes up to a version has the table of that version.
//             T3 An app keeps its place while it is there; no two have the same.
// Purity      Same calls, same table. No clock: what is old is removed by whoever knows that.
// Cost        A change touches what changed; `put` compares all instances of its app.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "network/names/core/types.h"

namespace synod::names::core {

using Instances = std::map<std::string, Instance, std::less<>>;  // by id

struct Row {
  App app;
  Instances instances;
  Version changed;  // by the last change that touched it

  friend bool operator==(const Row&, const Row&) = default;
};
using Rows = std::map<std::string, Row, std::less<>>;  // by the app's name

// What became of one app.
struct AppChange {
  std::string name;
  bool is_gone = false;
  std::optional<App> app;           // as it is now; nullopt: as it was
  std::vector<Instance> instances;  // new ones, and those that are otherwise now
  std::vector<std::string> gone;    // ids of instances

  friend bool operator==(const AppChange&, const AppChange&) = default;
};

struct Change {
  Version to;
  std::vector<AppChange> apps;

  friend bool operator==(const Change&, const Change&) = default;
};

// How many addresses there are for apps.
inline constexpr std::uint32_t places_max = (std::uint32_t{1} << 20) - 2;

class Table {
 public:
  const Version& version() const { return version_; }
  const Rows& rows() const { return rows_; }
  const Row* find(std::string_view app) const;
  // Of what is no app, by "h1.agent".
  const Row* find_other(std::string_view name) const { return find(other_row(name)); }
  // By "web.shop"; of several apps with the same dotted name the first.
  const Row* find_dotted(std::string_view name) const { return find_by(dotted_, name); }
  // By "web-shop", likewise.
  const Row* find_dashed(std::string_view name) const { return find_by(dashed_, name); }
  // By the label of its id; {nullptr, nullptr} if there is none.
  std::pair<const Row*, const Instance*> find_instance(std::string_view label) const;
  // All that DNS or xDS may mean by "web.shop", "h1.agent" or "5f3a1c22-7.i".
  std::vector<const Row*> called(std::string_view name) const;
  // By the app's place; nullptr if it is nobody's.
  const Row* find_place(std::uint32_t place) const;
  // When an app went last.
  const Version& removed_at() const { return removed_at_; }

  // --- who leads

  // The next change is the first of the epoch. Precondition: nobody has led with it, or a later
  // one.
  // `cluster`: places of apps differ from those of another one on the same machines.
  void begin_epoch(std::uint64_t epoch, const std::string& cluster = "");
  // The app is so from now on. Its place is given here.
  void put(App app, Instances instances);
  void remove(std::string_view app);
  // What changed since it was taken last; nullopt: nothing.
  std::optional<Change> take_change();

  // --- who follows

  // The row as another table has it.
  void take(Row row);
  // False, and nothing happens, if the change is not newer.
  bool apply(const Change& change);
  // It is the whole table of that version. Precondition: not below version().
  void complete(const Version& version) { version_ = version; }

  // Empty, or the first invariant that does not hold.
  std::string check() const;

 private:
  using Names = std::map<std::string, std::set<std::string>, std::less<>>;  // name -> apps

  const Row* find_by(const Names& names, std::string_view name) const;
  std::uint32_t free_place(const std::string& name) const;
  void index(const Row& row);
  void forget(const Row& row);
  void apply_instances(const AppChange& change, Version version);
  AppChange& change_of(const std::string& name);

  std::string cluster_;
  Version version_;
  Version removed_at_;
  Rows rows_;
  Names dotted_;
  Names dashed_;
  std::map<std::uint32_t, std::string> places_;
  std::map<std::string, std::pair<std::string, std::string>, std::less<>> labels_;  // app and id
  std::map<std::string, AppChange> changing_;
};

}  // namespace synod::names::core
