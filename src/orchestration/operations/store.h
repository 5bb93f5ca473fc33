// Where operations keep their records and locks.
//
// Invariant  Every write checks the leader's candidate znode, so a deposed leader changes nothing.
// Threads    Confined to one Lane; callbacks come on later turns, in the order of the calls.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::operations {

struct Write {
  std::string name;
  std::optional<Bytes> data;                 // nullopt erases the record
  std::optional<std::int32_t> version = {};  // for a VersionedStore: as it was read
};

class Store {
 public:
  virtual ~Store() = default;
  // After an error the write may have taken effect. The app scheduler's store retries by itself,
  // and reports none.
  virtual void put(Write write, std::function<void(Status)> done) = 0;
};

// A write fails if the record has changed since it was read.
class VersionedStore : public Store {
 public:
  struct Record {
    Bytes data;
    std::optional<std::int32_t> version;  // nullopt: there is no such record
  };

  virtual void get(const std::string& name, std::function<void(Result<Record>)> done) = 0;
};

}  // namespace synod::operations
