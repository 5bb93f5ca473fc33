// What a node reports about its duties when it asks for its role, and does with the answer.
//
// Source   docs/formats/operations.md.
// Threads  Confined to its Lane, which may block on the disk.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "platform/json/value.h"
#include "platform/machine/machine.h"

namespace synod::cli {

class NodeDuty {
 public:
  struct Node {
    machine::Machine& machine;
    ports::Lane& lane;
    bool has_units = false;
    std::string node_file;
    std::string super_file;
  };

  virtual ~NodeDuty() = default;
  virtual json::Value report() const = 0;
  // The same order comes again and again. `host`: this node's address.
  virtual void follow(const json::Value& order, const std::string& host) = 0;
};

class NodeDuties {
 public:
  explicit NodeDuties(const NodeDuty::Node& node);

  json::Value report() const;
  void follow(const json::Value& orders, const std::string& host);

 private:
  ports::Lane& lane_;
  std::map<std::string, std::unique_ptr<NodeDuty>> all_;
};

// Whether it is in the PATH.
bool is_installed(const std::string& program);

}  // namespace synod::cli
