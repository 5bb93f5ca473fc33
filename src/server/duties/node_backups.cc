#include "server/duties/node_backups.h"

#include <algorithm>

#include "orchestration/agent/io/piped_program.h"
#include "platform/base/text/strings.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr std::size_t problem_line_size_max = 300;

class NodeBackups final : public NodeDuty {
 public:
  explicit NodeBackups(Node node) : node_(std::move(node)) {}

  json::Value report() const override {
    return json::Value::object(
        {{"restic", is_installed("restic")},
         {"super", node_.machine.disk().exists(node_.super_file).value_or(false)},
         {"checks", true},
         {"run", run_},
         {"outcome", outcome_}});
  }

  void follow(const json::Value& order, const std::string& /*host*/) override {
    if (order["run"].as_int() == run_) {
      return;
    }
    run_ = order["run"].as_int();
    program_.reset();
    outcome_ = {};
    printed_.clear();
    if (run_ == 0) {
      return;
    }
    ports::ProcessSpec spec;
    spec.argv = {own_path(), "node-backup", "--node_file=" + node_.node_file};
    spec.env = own_environment();
    spec.env[scheduled_backup_variable] = json::to_string(order);
    spec.is_login = true;  // restic's cache and ssh's keys are in the home directory
    spec.directory = "/";
    auto started = agent::PipedProgram::start(node_.lane, node_.machine.processes(), spec,
                                              agent::PipedProgram::Direction::reads_output);
    if (!started.ok()) {
      return take(started.error());
    }
    program_ = *std::move(started);
    program_->read(std::bind_front(&NodeBackups::take, this));
  }

 private:
  void take(const Result<Bytes>& piece) {
    if (piece.ok() && !piece->empty()) {
      printed_ += *piece;
      return program_->read(std::bind_front(&NodeBackups::take, this));
    }
    const auto outcome =
        piece.ok() ? json::parse(text::split(text::trim(printed_), '\n').back()) : piece.error();
    outcome_ =
        outcome.ok() ? *outcome : json::Value::object({{"problem", problem_line(outcome.error())}});
  }

  const Node node_;
  std::int64_t run_ = 0;
  Bytes printed_;
  json::Value outcome_;
  std::unique_ptr<agent::PipedProgram> program_;
};

}  // namespace

std::unique_ptr<NodeDuty> make_node_backups(const NodeDuty::Node& node) {
  return std::make_unique<NodeBackups>(node);
}

std::string problem_line(const Status& status) {
  if (status.ok()) {
    return "";
  }
  std::string line = status.error().message.substr(0, problem_line_size_max);
  std::ranges::replace_if(
      line, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return line.empty() ? "no reason is known" : line;
}

}  // namespace synod::cli
