// Reads a page of JSON again and again, from whichever of some servers gives it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/json/value.h"
#include "platform/ports/scope.h"
#include "sim/machine.h"
#include "sim/resources/raw_http.h"

namespace synod::sim::resources {

class PageReader {
 public:
  PageReader(SimProcess& process, std::vector<ports::Address> servers, std::string path);

  // The newest that came; nullopt: none yet.
  const std::optional<json::Value>& page() const { return page_; }
  // How many came.
  int reads() const { return reads_; }

 private:
  void read();
  void next(Duration pause);

  SimProcess& process_;
  std::vector<ports::Address> servers_;
  std::string path_;
  std::size_t server_ = 0;  // the one to ask next
  std::optional<json::Value> page_;
  int reads_ = 0;
  int status_ = 0;
  Bytes body_;
  std::unique_ptr<RawHttp> request_;
  ports::Scope scope_;  // of one request
};

}  // namespace synod::sim::resources
