// Serves Docker's API at a Unix socket that only executors reach. Each request names its app.
//
// Source   docs/from-compose.md, "The Docker socket".
// Threads  Confined to the Lane of the Directory.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>

#include "network/dockerapi/container_logs.h"
#include "network/dockerapi/inventory.h"
#include "network/names/directory.h"
#include "platform/http/server.h"
#include "platform/ports/scope.h"

namespace synod::dockerapi {

inline constexpr char asker_header[] = "X-Synod-App";

class DockerServer final : public names::DirectoryListener {
 public:
  DockerServer(ports::Lane& lane, ports::Network& network, names::Directory& directory);
  ~DockerServer() override { directory_.remove(*this); }

  void read_logs_by(ReadLogs read) { read_logs_ = std::move(read); }
  Status start(const std::string& socket_path) { return server_.listen({socket_path, 0}); }

  void on_change(const names::core::Change& /*change*/) override { on_replaced(); }
  void on_replaced() override;

 private:
  struct Watcher {
    std::string asker;
    Filters filters;
    std::map<std::string, Described> known;  // containers, by id
    std::unique_ptr<http::ResponseStream> stream;
  };

  void serve(const http::Request& request, http::Responder responder);
  void watch(const std::string& asker, Filters filters, http::Responder responder);
  void send_logs(const std::string& asker, const std::string& name, const http::Request& request,
                 http::Responder responder);
  void report_changes(Watcher& watcher);
  void send(Watcher& watcher, const std::string& action, const Described& container);

  ports::Lane& lane_;
  names::Directory& directory_;
  std::list<Watcher> watchers_;
  ReadLogs read_logs_;
  std::multimap<std::string, ContainerLogs> logs_;  // by the asker's namespace
  bool is_report_due_ = false;
  http::Server server_;
  ports::Scope scope_;
};

}  // namespace synod::dockerapi
