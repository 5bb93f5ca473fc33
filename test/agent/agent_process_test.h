// One agent as a real process, with a master that the test plays.
#pragma once

#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "platform/http/client.h"
#include "platform/json/value.h"
#include "test/agent/test_master.h"

namespace synod::test {

inline std::string read_text(const std::string& path) {
  std::ifstream in(path);
  std::stringstream text;
  text << in.rdbuf();
  return text.str();
}

class AgentProcess : public testing::Test {
 protected:
  AgentProcess() : machine_({"", LogLevel::error}), lane_(machine_.start_lane("test")) {
    std::string pattern = (std::filesystem::temp_directory_path() / "synod-agent-XXXXXX").string();
    directory_ = ::mkdtemp(pattern.data());
    master_ = std::make_unique<TestMaster>(machine_);
  }

  ~AgentProcess() override {
    stop_agent();
    stop_tasks();
    master_.reset();
    if (HasFailure()) {
      std::fprintf(stderr, "%s\n", read_text(directory_ + "/agent.log").c_str());
    }
    std::filesystem::remove_all(directory_);
  }

  std::unique_ptr<ports::Child> spawn_agent(const std::vector<std::string>& more = {}) {
    ports::ProcessSpec spec;
    spec.argv = wrap_;
    const std::vector<std::string> command = {
        std::string(SYNOD_BINARY_DIR) + "/synod",
        "agent",
        "--master=" + master_->address(),
        "--work_dir=" + directory_ + "/work",
        "--port=0",
        "--resources=cpus:4;mem:4096;disk:1024;ports:[31000-31009]",
        "--registration_backoff_factor=100ms"};
    spec.argv.insert(spec.argv.end(), command.begin(), command.end());
    spec.argv.insert(spec.argv.end(), more.begin(), more.end());
    spec.env = {{"PATH", "/usr/bin:/bin"}, {"SYNOD_CLUSTER", directory_}};
    using Kind = ports::Descriptor::Kind;
    spec.descriptors = {{1, Kind::append_file, directory_ + "/agent.log"},
                        {2, Kind::append_file, directory_ + "/agent.log"}};
    return spawn(spec);
  }

  std::unique_ptr<ports::Child> spawn(const ports::ProcessSpec& spec) {
    std::unique_ptr<ports::Child> child;
    machine_.call(lane_, [&] {
      auto spawned = machine_.processes().spawn(lane_, spec);
      SYNOD_CHECK(spawned);
      child = std::move(*spawned);
    });
    return child;
  }

  void start_agent(const std::vector<std::string>& more = {}) {
    const int before = master_->subscribes();
    agent_ = spawn_agent(more);
    ASSERT_TRUE(eventually([&] { return master_->subscribes() > before; }));
  }

  void kill_agent() {
    (void)machine_.processes().signal(agent_->id(), SIGKILL);
    ASSERT_TRUE(eventually([&] { return !machine_.processes().alive(agent_->id()); }));
  }

  void stop_agent() {
    if (agent_ != nullptr) {
      (void)machine_.processes().signal(agent_->id(), SIGTERM);
      eventually([&] { return !machine_.processes().alive(agent_->id()); });
    }
  }

  // Tasks outlive their agent. Merely killing them would leave their cgroups behind.
  void stop_tasks() {
    ports::ProcessSpec spec;
    spec.argv = {std::string(SYNOD_BINARY_DIR) + "/synod", "down", "--dir", directory_};
    const auto down = spawn(spec);
    eventually([&] { return !machine_.processes().alive(down->id()); });
    for (const auto& process :
         machine_.processes().find_by_environment("SYNOD_CLUSTER", directory_)) {
      (void)machine_.processes().signal(process.id, SIGKILL);
    }
  }

  // A started agent subscribes before it says where it listens, and a killed one leaves its word
  // behind: so it is asked until it answers.
  json::Value ask(const std::string& target) {
    std::optional<json::Value> json;
    EXPECT_TRUE(eventually([&] {
      json = ask_once(target);
      return json.has_value();
    }));
    return json.value_or(json::Value());
  }

  std::optional<json::Value> ask_once(const std::string& target) {
    std::string endpoint = read_text(directory_ + "/work/meta/endpoint");
    endpoint.erase(endpoint.find_last_not_of('\n') + 1);
    const auto address = ports::parse_host_port(endpoint, 1);
    if (!address) {
      return {};
    }
    std::unique_ptr<http::Client> client;
    std::unique_ptr<http::Call> call;
    std::optional<Result<http::Response>> answer;
    machine_.call(lane_, [&] {
      client = std::make_unique<http::Client>(lane_, machine_.network());
      http::Request request;
      request.target = target;
      call = client->request(*address, request, {},
                             [&](Result<http::Response> got) { answer = std::move(got); });
    });
    eventually([&] {
      bool there = false;
      machine_.call(lane_, [&] { there = answer.has_value(); });
      return there;
    });
    machine_.call(lane_, [&] {
      call.reset();
      client.reset();
    });
    if (!answer.has_value() || !answer->has_value()) {
      return {};
    }
    auto json = json::parse((*answer)->body);
    return json ? std::optional<json::Value>(*json) : std::nullopt;
  }

  bool reaches(const std::string& task, const std::string& states) {
    const bool there = eventually([&] { return master_->states(task) == states; });
    EXPECT_EQ(master_->states(task), states);
    return there;
  }

  // Of the task's own process.
  std::int64_t pid_of(const std::string& task) {
    for (const auto& status : master_->updates(task)) {
      if (status.state() == ::mesos::v1::TASK_RUNNING) {
        return status.container_status().executor_pid();
      }
    }
    return 0;
  }

  bool runs(std::int64_t pid) { return machine_.processes().find(pid).has_value(); }

  std::string sandbox_file(const std::string& task, const std::string& name) {
    const std::string runs =
        directory_ + "/work/slaves/test-S0/frameworks/f1/executors/" + task + "/runs";
    for (const auto& entry : std::filesystem::directory_iterator(runs)) {
      return entry.path().string() + "/" + name;
    }
    return "";
  }

  machine::Machine machine_;
  ports::Lane& lane_;
  std::string directory_;
  std::unique_ptr<TestMaster> master_;
  std::unique_ptr<ports::Child> agent_;
  std::vector<std::string> wrap_;  // what starts the agent, if it is not started by itself
};

}  // namespace synod::test
