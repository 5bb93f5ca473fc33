// A task's output, read from the agent that ran it.
#pragma once

#include <cstdint>
#include <cstdio>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {

// One start of a task, as the scheduler that launched it tells it.
struct Launch {
  std::string task_id;
  std::string agent_id;

  explicit operator bool() const { return !task_id.empty(); }
  friend auto operator<=>(const Launch&, const Launch&) = default;
};

// The newest launch of an app's instance ("web.1") by the app's notes; empty if they name none.
Launch newest_launch(const json::Value& app, const std::string& task);

// Agents by their ids, as the leading master knows them; asked again when one is not among them.
class AgentBook {
 public:
  AgentBook(Session& session, const Target& target) : session_(session), target_(target) {}

  // GET at an agent: straight, or by way of the master where it listens for its own machine alone.
  Result<http::Response> get(const std::string& agent_id, const std::string& path);
  // Of all that are registered.
  Result<std::vector<std::string>> ids();

 private:
  Status look();

  Session& session_;
  const Target& target_;
  std::map<std::string, std::string> addresses_;  // host:port
  std::string master_;
  std::set<std::string> by_master_;  // those that do not answer us
};

// The growing output of one stream of one launch.
class LogTail {
 public:
  LogTail(AgentBook& agents, Launch launch, std::string stream)
      : agents_(agents), launch_(std::move(launch)), stream_(std::move(stream)) {}

  // Skips all but the last `lines` lines of what is there now. Before the first print_new().
  Status skip_to_last(std::uint64_t lines);
  // Prints what came since the last call. not_found: nothing of the launch is on its agent (yet).
  Status print_new(std::FILE* to);
  // It has ended, and all that it said is printed.
  bool is_over() const { return over_ && pending_.empty(); }

  // Lines that were written at about one time.
  struct Lines {
    std::string data;
    std::int64_t at_ms = 0;    // 0: not known
    std::uint64_t before = 0;  // orders both streams of a launch
  };
  // The steps of print_new(), for merging several tails. Reads a piece, and returns whether the
  // agent has more. Precondition: nothing is pending.
  Result<bool> fetch();
  // Asks when the pending piece was written, and splits it by that. Only the first call does.
  void find_times();
  // nullptr: nothing is pending.
  const Lines* next() const { return pending_.empty() ? nullptr : &pending_.front(); }
  void print_next(std::FILE* to);
  void skip_next() { pending_.pop_front(); }

  // As a shell has it: 128 and the signal's number; nullopt: not known, or not over.
  std::optional<int> exit_code() const { return exit_code_; }
  const Launch& launch() const { return launch_; }
  const std::string& stream() const { return stream_; }

  // Each piece as a line {"task", "stream", "data"}.
  void print_json(const std::string& name) { json_name_ = name; }
  // Each line behind this text. A last line without an end is held back until more comes.
  void prefix_lines(const std::string& prefix) { prefix_ = prefix; }
  // Each line behind its time, and held back likewise; JSON gets "time".
  void show_times() { shows_times_ = true; }
  // Prints what is held back.
  void finish_line(std::FILE* to);

 private:
  struct Piece {
    std::string data;
    std::uint64_t offset = 0;
    std::uint64_t next_offset = 0;
    std::uint64_t size = 0;
    bool running = false;
    std::uint64_t replaced = 0;
    std::optional<int> exit_code;
  };
  Result<Piece> read();
  std::string prefixed(const std::string& data);

  AgentBook& agents_;
  const Launch launch_;
  const std::string stream_;
  std::string json_name_;
  std::string prefix_;
  std::string unfinished_;
  bool shows_times_ = false;
  std::string time_;  // of what was printed last
  std::deque<Lines> pending_;
  std::optional<std::uint64_t> untimed_from_;  // of the pending piece, until find_times()
  std::uint64_t replaced_ = 0;                 // in it, and not yet reported
  std::uint64_t offset_ = 0;
  bool over_ = false;
  std::optional<int> exit_code_;
};

// Where the last `*lines` lines of `text` begin. If it has fewer line ends: nullopt, and `*lines`
// is what the text before it must supply.
std::optional<std::size_t> start_of_last_lines(std::string_view text, std::uint64_t* lines);

// The last line of what a launch printed; "" if it printed nothing or its agent cannot be asked.
std::string last_log_line(AgentBook& agents, const Launch& launch, const std::string& stream);

// How a launch ended; nullopt: its agent cannot say.
std::optional<int> exit_code_of(AgentBook& agents, const Launch& launch);

}  // namespace synod::cli
