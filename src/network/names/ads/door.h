// Where the programs of one machine reach ADS: at ports that are open once the table is known.
//
// A port that somebody else has is tried again: agents that share a machine take it over from one
// another.
//
// Trust    Whoever runs on this machine, or in its containers, may know what runs where, as by DNS.
// Threads  Confined to its Lane.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network/names/ads/load_reports.h"
#include "network/names/ads/server.h"
#include "platform/http/router.h"
#include "platform/http/server.h"

namespace synod::names::ads {

class Door final : public DirectoryListener {
 public:
  Door(ports::Lane& lane, ports::Network& network, Directory& directory,
       std::vector<ports::Address> places, Server::Contained contained = {});
  ~Door() override;

  // Takes the reports of its clients, too. Borrows the sink.
  void count_into(calls::Sink& sink, LoadReports::Proves proves);

  void on_change(const core::Change& /*change*/) override {}
  void on_replaced() override;

 private:
  void listen();

  ports::Lane& lane_;
  Directory& directory_;
  std::vector<ports::Address> closed_;  // that are not open yet
  std::string trouble_;
  Server ads_;
  std::unique_ptr<LoadReports> load_reports_;
  http::Router router_;
  http::Server server_;
  ports::TimerId retry_;
  ports::Scope scope_;
};

}  // namespace synod::names::ads
