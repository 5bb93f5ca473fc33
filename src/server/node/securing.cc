#include "server/node/securing.h"

#include "platform/http/router.h"
#include "server/config/content.h"
#include "server/config/installed.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

class SecuringSupervisor {
 public:
  SecuringSupervisor(machine::Machine& machine, ports::Lane& lane, NodePaths paths,
                     ports::ProcessSpec program)
      : machine_(machine), lane_(lane), paths_(std::move(paths)), program_(std::move(program)) {
    resume();
  }
  ~SecuringSupervisor() { lane_.cancel(timer_); }
  SecuringSupervisor(const SecuringSupervisor&) = delete;
  SecuringSupervisor& operator=(const SecuringSupervisor&) = delete;

  void start() {
    if (std::exchange(is_busy_, true)) {
      return;
    }
    const auto child = machine_.processes().spawn(lane_, program_);
    if (!child) {
      lane_.log().warning("node", "cannot start secure-node: {}", child.error().message);
      return pause();
    }
    child_ = machine_.processes().watch(lane_, (*child)->id(),
                                        [this](const ports::ExitStatus&) { pause(); });
  }

 private:
  void pause() {
    timer_ = lane_.after(Duration::seconds(1), [this] { resume(); });
  }

  void resume() {
    is_busy_ = false;
    const json::Value state = read_securing_file(paths_);
    if (!state.is_null() && !state["done"].as_bool()) {
      start();
    }
  }

  machine::Machine& machine_;
  ports::Lane& lane_;
  const NodePaths paths_;
  const ports::ProcessSpec program_;
  bool is_busy_ = false;
  ports::TimerId timer_;
  std::unique_ptr<ports::ProcessWatch> child_;
};

}  // namespace

std::string securing_file(const NodePaths& paths) {
  return paths.has_units() ? "/etc/synod/joined.securing" : paths.directory + "/securing.json";
}

json::Value read_securing_file(const NodePaths& paths) {
  return json::parse(read_content(securing_file(paths)).value_or("")).value_or({});
}

void follow_securing(machine::Machine& machine, const std::string& overlay,
                     agent::Options* options) {
  ports::ProcessSpec program;
  program.env = own_environment();
  const NodePaths paths(program.env["SYNOD_CLUSTER"]);
  const bool is_joined =
      paths.has_units() ? options->work_dir == installed_work_dirs().front() &&
                              machine.disk().exists(joined_settings_path).value_or(false)
                        : options->work_dir == paths.directory + "/a1" && options->port == 5051;
  if (!is_joined) {
    return;
  }
  program.argv = {own_path(), "secure-node", "--node_file=" + paths.node_file,
                  "--ip=" + options->ip};
  program.env["SYNOD_ZK"] = options->master;  // it may hold a password
  program.env.erase("SYNOD_CLUSTER");         // by which it would be ended with the servers
  program.env["MESOS_CONTAINER_OVERLAY"] = overlay;
  program.directory = "/";
  program.new_session = true;
  program.descriptors = {{2, ports::Descriptor::Kind::inherit, ""}};
  options->also_serves = [others = options->also_serves, &machine, paths, program,
                          is_plain = !options->tls.enabled()](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    const auto supervisor = std::make_shared<SecuringSupervisor>(machine, lane, paths, program);
    if (is_plain) {
      // Open: the program obeys only a znode that needs the cluster's password.
      router.add("POST", securing_route, {access::Right::see, access::Where::open},
                 [own = supervisor.get(), paths](const http::Request&, http::Responder to) {
                   own->start();
                   const json::Value state = read_securing_file(paths);
                   to.respond(http::json_response(200, json::to_string(state["report"])));
                 });
    }
    return std::make_shared<std::pair<std::shared_ptr<void>, std::shared_ptr<void>>>(
        supervisor, others ? others(lane, router) : nullptr);
  };
}

}  // namespace synod::cli
