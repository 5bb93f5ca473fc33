// The stored HTTPRoutes. Nodes learn of a change once the next leader would know it too.
//
// Source   docs/formats/routes.md.
// Threads  Confined to the app scheduler's Lane.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "network/names/core/table.h"
#include "network/routing/rule_list.h"
#include "orchestration/operations/store.h"
#include "platform/ports/scope.h"

namespace synod::routes {

struct Record {
  routing::HttpRoute route;
  json::Value definition;
  std::string set;  // of `synod apply`
  std::size_t size = 0;
};

using Labels = std::map<std::string, std::string>;

class Registry {
 public:
  // What a row of the table has of routes; empty: nothing.
  using Publish = std::function<void(const std::string& row, Labels labels)>;

  // Borrows the table.
  Registry(const names::core::Table& table, Publish publish)
      : table_(table), publish_(std::move(publish)) {}

  // Called when a route is defined or deleted, before that is stored.
  using Changed = std::function<void(const std::string& name)>;
  void report_changes_to(Changed changed) { changed_ = std::move(changed); }

  // Borrows the store. Returns the znodes that cannot be read, which stay as they are.
  std::vector<std::string> lead(operations::Store& store,
                                const std::map<std::string, Bytes>& znodes);

  const names::core::Table& table() const { return table_; }
  const std::map<std::string, Record>& all() const { return all_; }
  const Record* find(const std::string& name) const;
  // Its definition; null if there is none.
  json::Value issuer() const;
  // Empty if it is within the limits.
  std::string why_no_room(const Record& record) const;

  void put(Record record, const std::function<void()>& stored);
  void remove(const std::string& name, const std::function<void()>& stored);

 private:
  // These two add the rows that change.
  void take(Record record, std::set<std::string>* rows);
  void drop(const std::string& name, std::set<std::string>* rows);
  Labels labels_of(const std::string& row) const;
  void write(const std::string& name, std::optional<Bytes> data, const std::set<std::string>& rows,
             const std::function<void()>& stored);

  const names::core::Table& table_;
  const Publish publish_;
  Changed changed_;
  operations::Store* store_ = nullptr;
  std::map<std::string, Record> all_;
  std::map<std::string, std::set<std::string>> by_row_;
  std::int64_t last_number_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::routes
