#include "server/duties/node_backups.h"

#include <algorithm>
#include <deque>

#include "orchestration/agent/io/piped_program.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr std::size_t problem_line_size_max = 500;

constexpr Duration cleanup_time = Duration::seconds(5);
constexpr Duration unlock_time = Duration::seconds(100);

class BackupProcess {
 public:
  BackupProcess(const NodeDuty::Node& node, const json::Value& order) : order_(order) {
    ports::ProcessSpec spec;
    spec.argv = {own_path(), "node-backup", "--node_file=" + node.node_file};
    spec.env = own_environment();
    spec.env[scheduled_backup_variable] = json::to_string(order);
    spec.is_login = true;  // restic's cache and ssh's keys are in the home directory
    spec.directory = "/";
    auto started = agent::PipedProgram::start(node.lane, node.machine.processes(), spec,
                                              agent::PipedProgram::Direction::reads_output);
    if (!started) {
      take(started.error());
      return;
    }
    program_ = *std::move(started);
    program_->read(std::bind_front(&BackupProcess::take, this));
  }

  // Null while it runs.
  const json::Value& outcome() const { return outcome_; }

  const json::Value& order() const { return order_; }
  bool was_interrupted() const { return was_interrupted_; }
  void kill() { program_->kill(); }

  void interrupt(const char* why) {
    if (outcome_.is_null()) {
      outcome_ = json::Value::object({{"problem", why}});
      was_interrupted_ = true;
      program_->interrupt();
    }
  }

 private:
  void take(const Result<Bytes>& piece) {
    if (piece && !piece->empty()) {
      printed_ += *piece;
      return program_->read(std::bind_front(&BackupProcess::take, this));
    }
    const auto outcome =
        piece ? json::parse(text::split(text::trim(printed_), '\n').back()) : piece.error();
    if (outcome_.is_null()) {
      outcome_ =
          outcome ? *outcome : json::Value::object({{"problem", problem_line(outcome.error())}});
    }
  }

  const json::Value order_;
  bool was_interrupted_ = false;
  Bytes printed_;
  json::Value outcome_;
  std::unique_ptr<agent::PipedProgram> program_;
};

class NodeBackups final : public NodeDuty {
 public:
  explicit NodeBackups(Node node) : node_(std::move(node)) {}

  json::Value report() const override {
    json::Value jobs = json::Value::object();
    for (const auto& [id, job] : jobs_) {
      jobs.set(std::to_string(id), job->outcome());
    }
    return json::Value::object(
        {{"restic", is_installed("restic")},
         {"super", node_.machine.disk().exists(node_.super_file).value_or(false)},
         {"checks", true},  // for a leader of 0.8.0
         {"process", process_},
         {"hostname", node_.machine.host().name()},
         {"jobs", std::move(jobs)},
         {"run", run_number_},
         {"outcome", run_ == nullptr ? json::Value() : run_->outcome()}});
  }

  void follow(const json::Value& order, const std::string& /*host*/) override {
    if (order.is_null()) {
      return;  // a new leader does not know the record yet
    }
    const json::Value common = json::Value(order).set("jobs", {});
    if (std::exchange(run_number_, order["run"].as_int()) != order["run"].as_int()) {
      cancel(std::move(run_));
      run_ = run_number_ == 0 ? nullptr : std::make_unique<BackupProcess>(node_, common);
    }
    auto former = std::exchange(jobs_, {});
    for (const json::Value& job : order["jobs"].items()) {
      const std::int64_t id = job["id"].as_int();
      if (former.contains(id)) {
        jobs_.insert(former.extract(id));
      } else if (job["process"].as_string() == process_) {
        jobs_[id] = std::make_unique<BackupProcess>(node_, json::Value(common).set("job", job));
      }
    }
    for (auto& [id, job] : former) {
      cancel(std::move(job));
    }
    renew_lease(Duration::millis(order["lease_ms"].as_int()));
  }

 private:
  void cancel(std::unique_ptr<BackupProcess> process) {
    if (process != nullptr) {
      process->interrupt("it was cancelled");
    }
    if (process != nullptr && process->was_interrupted()) {
      cancelled_.push_back(std::move(process));
      node_.lane.after(cleanup_time, scope_.wrap([this] { end_cancelled(); }));
    }
  }

  // An interrupted restic can leave its lock, as when the signal also ends its ssh. For half an
  // hour only this node can tell that the lock is stale, and no further backup may be due.
  void end_cancelled() {
    cancelled_.front()->kill();
    unlocking_.push_back(std::make_unique<BackupProcess>(
        node_, json::Value(cancelled_.front()->order()).set("only_unlock", true)));
    cancelled_.pop_front();
    node_.lane.after(unlock_time, scope_.wrap([this] { unlocking_.pop_front(); }));
  }

  // After that time another node may remove the locks of these jobs.
  void renew_lease(Duration lease) {
    node_.lane.cancel(lease_timer_);
    lease_timer_ = node_.lane.after(lease, scope_.wrap([this] {
      for (const auto& [id, job] : jobs_) {
        job->interrupt("its node has not reached the leading master");
      }
    }));
  }

  const Node node_;
  const std::string process_ = to_string(node_.lane.entropy().uuid());
  std::int64_t run_number_ = 0;
  std::unique_ptr<BackupProcess> run_;
  std::map<std::int64_t, std::unique_ptr<BackupProcess>> jobs_;
  std::deque<std::unique_ptr<BackupProcess>> cancelled_;
  std::deque<std::unique_ptr<BackupProcess>> unlocking_;
  ports::TimerId lease_timer_;
  ports::Scope scope_;
};

}  // namespace

std::unique_ptr<NodeDuty> make_node_backups(const NodeDuty::Node& node) {
  return std::make_unique<NodeBackups>(node);
}

std::string problem_line(const Status& status) {
  if (status) {
    return "";
  }
  std::string line = status.error().message.substr(0, problem_line_size_max);
  std::ranges::replace_if(
      line, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return line.empty() ? "no reason is known" : line;
}

}  // namespace synod::cli
