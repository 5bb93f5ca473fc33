// The scheduler's records in the coordination service, beside the masters' path: for /mesos they
// lie at /mesos.services/NAME, one JSON document an app; the data of /mesos.services itself names
// the framework id. What is no app has a name that begins with @.
//
// Every write is a multi that checks the leader's candidate node, so a deposed leader changes
// nothing. Writes are done in order, gathered while one is under way. One whose outcome is unknown
// is done again: it sets whole documents, so twice is as good as once. One that the service refuses
// is tried again, with growing pauses; records that somebody deleted are written again.
//
// No record is too large. What one node cannot hold lies in several, whose names begin with @part.:
// they are written first, then the record's own node, which names them, then those that they
// replace are removed. Where the service takes less than usual, which it says by closing the
// connection each time, less is written at once.
//
// Source   docs/formats/services.md.
// Threads  Confined to its Lane.
// Memory   Borrows the client. Destroying it abandons what is under way.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/election/node_closer.h"
#include "coordination/zkclient/client.h"
#include "orchestration/operations/store.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/records/intent_json.h"
#include "platform/base/backoff.h"
#include "platform/base/planted_tasks.h"
#include "platform/base/service_limits.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::services {

// What one node holds.
inline constexpr std::size_t record_size_bytes_max = limits::app_size.value;

struct StoreContent {
  std::string framework_id;
  std::vector<core::Record> records;
  std::vector<core::Plan> plans;
  std::map<std::string, Bytes> past;  // of apps: text to this folder (history.h)
  std::map<std::string, core::GroupVersions> groups;
  std::set<std::string> unreadable;   // apps
  std::map<std::string, Bytes> jobs;  // their records, by id: text to this folder
  std::vector<core::Intent> intents;
  std::vector<Bytes> ensembles;                    // their records: text to this folder
  std::map<std::string, std::string> host_owners;  // by host: a folder or an app
  std::optional<bool> rebalances;                  // by itself
  std::vector<volumes::Volume> volumes;
  std::vector<Bytes> replicated;          // resources: text to this folder
  std::uint64_t catalog_epoch = 0;        // of the last leader that kept these up to date
  Bytes volume_operations;                // text to this folder
  std::map<std::string, Bytes> projects;  // by znode: text to this folder
  std::map<std::string, Bytes> applies;   // by znode: text to this folder
  std::map<std::string, Bytes> routes;    // by znode: text to this folder
  std::map<std::string, Bytes> orders;    // of certificates, by host: likewise
};

struct RecordStoreOptions {
  std::string path;            // of the records: "/mesos.services"
  std::string candidate_path;  // the leader's node in the election
  zkwire::AclList acl;         // of the records: their environments hold passwords
  PlantedTaskBug planted = PlantedTaskBug::none;
};

class RecordStore final : public operations::Store {
 public:
  struct Callbacks {
    std::function<void(std::uint64_t serial)> stored;
    // Nothing is written at the moment, since the service refuses it; "": it is again.
    std::function<void(const std::string& why)> refused;
    // The candidate node is gone: we do not lead any more.
    std::function<void(const std::string& why)> lost;
    // What is to be kept of an app's past, asked for when it is written.
    std::function<Bytes(const std::string& app)> past = {};
    // This one will never be stored. Those that follow it are.
    std::function<void(std::uint64_t serial, const std::string& why)> dropped = {};
  };

  RecordStore(ports::Lane& lane, zkclient::Client& client, RecordStoreOptions options,
              Callbacks callbacks);

  // Reads everything; `done` once. A record that cannot be read is logged and left alone, and so
  // are the tasks of its app.
  void load(std::function<void(StoreContent)> done);

  // What `work` stores is written together, as far as one write can hold it.
  void gather(const std::function<void()>& work);
  void store(const core::Store& store);
  void erase(const core::Erase& erase);
  void store(const core::StorePlan& store);
  void erase(const core::ErasePlan& erase);
  void store(const core::StorePast& store);
  void forget_past(const std::string& app);
  void store(const core::StoreGroup& store);
  void store(const core::StoreIntent& store);
  void erase(const core::EraseIntent& erase);
  void store(const core::StoreVolume& store);
  void store_catalog_epoch(std::uint64_t epoch);
  void set_framework_id(const std::string& id, std::function<void()> done);
  void store_host_owners(const std::map<std::string, std::string>& owners,
                         std::function<void()> done);
  void store_rebalancing(bool is_automatic, std::function<void()> done);
  void put(operations::Write write, std::function<void(Status)> done) override;
  // In one order with those of apps.
  void store_job(const std::string& job, std::function<Bytes()> record, std::uint64_t serial);
  void erase_job(const std::string& job, std::uint64_t serial);

 private:
  using Make = std::function<Bytes()>;
  struct Change {
    std::string path;
    // Called once its turn has come: a thousand records are not made at once.
    Make make;
    Bytes data;
    bool remove = false;
    std::uint64_t serial = 0;    // of a Store or Erase; 0: nobody waits for it
    std::function<void()> done;  // of what has no serial
    bool ready = false;          // data is what the node will hold
  };

  std::string path_of(const std::string& node) const { return options_.path + "/" + node; }
  void take(const std::string& node, zkclient::Data there);
  Status take_other(const std::string& node, const Bytes& data);
  void take_whole();
  void take_blocks(std::set<std::string>* used);
  Result<Bytes> joined(const std::string& head, std::set<std::string>* used) const;
  void take_old_groups();
  Status take_intent(const std::string& name, const Bytes& data);
  void take_intents();
  void write(const std::string& node, Make make, std::uint64_t serial);
  void remove(const std::string& node, std::uint64_t serial);
  void read_names();
  void read_framework_id();
  void list_names();
  void read_more();
  void take_fetched();
  void loaded();
  // The record as its node is to hold it. What it needs beside it is in fresh_ and stale_ then.
  Bytes text_of(const core::Store& store);
  void make_ready(std::size_t index);
  void split(std::size_t index);
  void insert(std::size_t index, std::vector<Change> changes);
  void write_next();
  std::vector<zkwire::MultiPart> parts_of(std::size_t count);
  void drop(const zkclient::Failure& failure);
  void written(std::size_t count, const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer);
  void tell_stored();
  void doubt_size(std::size_t count);
  void look_again();
  void look_later();
  void make_parent();
  void compare(std::vector<std::string> names);
  void write_again(const std::string& path);
  void accepted();
  void retry(void (RecordStore::*step)(), const zkclient::Failure& failure);

  ports::Lane& lane_;
  zkclient::Client& client_;
  const RecordStoreOptions options_;
  Callbacks callbacks_;
  std::function<void(StoreContent)> loaded_;
  StoreContent content_;
  std::vector<std::string> to_read_;
  std::size_t being_read_ = 0;
  bool reading_pauses_ = false;
  std::deque<std::pair<std::string, zkclient::Data>> fetched_;  // nodes that are not taken yet
  bool taking_ = false;
  ports::Turns turns_;
  std::map<std::string, zkclient::Data> heads_;  // records that lie in parts, while they are read
  Bytes old_groups_;
  std::map<std::string, Bytes> there_;  // what the nodes hold, by path; "" of pasts
  std::map<std::string, std::vector<std::string>> parts_;  // of records that lie in some, by path
  // Of apps with many instances: where these are, by path and block (core::BlockSizes).
  std::map<std::string, std::map<std::uint32_t, std::string>> blocks_;
  std::map<std::string, std::vector<std::string>> to_join_;  // the same by app, while they are read
  std::map<std::string, StoredIntent> intents_;              // by id, while they are read
  std::map<std::string, std::map<std::size_t, std::vector<core::App>>> intended_;  // their parts
  std::vector<std::pair<std::string, Make>> fresh_;  // nodes that come before a record
  std::vector<std::string> stale_;                   // and that go after it
  std::uint64_t splits_ = 0;                         // names the next parts
  std::size_t node_size_max_ = record_size_bytes_max;
  std::uint32_t losses_ = 0;  // writes in a row that ended with their connection
  std::deque<Change> queue_;
  std::deque<std::uint64_t> stored_;  // serials that nobody was told of yet
  std::vector<std::size_t> sent_;     // of the queue, for each part of the write under way
  bool writing_ = false;
  bool gathering_ = false;
  bool refused_ = false;
  Backoff backoff_;
  election::NodeCloser closer_;
  ports::Scope scope_;
};

}  // namespace synod::services
