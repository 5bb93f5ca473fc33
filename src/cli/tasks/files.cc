// `synod files`: what lies in a task's sandbox.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <functional>

#include "cli/client/named.h"
#include "cli/client/task_agent.h"
#include "orchestration/mesos/v1/agent.pb.h"
#include "platform/machine/console.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;
using ::mesos::v1::FileInfo;
using ::mesos::v1::agent::Call;

constexpr std::uint64_t read_piece_bytes = 1 << 20;
constexpr std::uint32_t kind_mask = 0170000;
constexpr std::uint32_t kind_directory = 0040000;
constexpr std::uint32_t kind_regular = 0100000;
constexpr std::uint32_t kind_link = 0120000;

bool is_of_kind(const FileInfo& file, std::uint32_t kind) {
  return (file.mode() & kind_mask) == kind;
}

std::string last_name(const std::string& path) {
  const std::size_t end = path.find_last_not_of('/');
  const std::size_t slash = path.rfind('/', end);
  return path.substr(slash + 1, end - slash);
}

// As ls prints it.
std::string mode_text(std::uint32_t mode) {
  const std::uint32_t kind = mode & kind_mask;
  const char letter = kind == kind_directory ? 'd'
                      : kind == kind_link    ? 'l'
                      : kind == kind_regular ? '-'
                                             : '?';
  std::string text(1, letter);
  for (int shift = 8; shift >= 0; --shift) {
    text += ((mode >> shift) & 1U) != 0 ? "xwr"[shift % 3] : '-';
  }
  return text;
}

std::string time_text(std::int64_t nanoseconds) {
  const std::time_t seconds = nanoseconds / 1'000'000'000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  char text[32] = "";
  std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &local);
  return text;
}

// The sandbox of one task, of those that have ended too as long as it is there.
class Sandbox {
 public:
  static Result<Sandbox> find(Session& session, const Target& target, const std::string& typed) {
    SYNOD_TRY_ASSIGN(const Json task, find_task(session, target, typed, Living::preferred));
    SYNOD_TRY_ASSIGN(TaskAgent agent, TaskAgent::reach(session, target, task));
    SYNOD_TRY_ASSIGN(const Json place, agent.get("/synod/v1/logs?length=0"));
    // That of a pod's container lies in the pod's. Older agents do not name it.
    const std::string directory(place["sandbox"].as_string());
    return Sandbox(
        std::move(agent),
        !directory.empty()
            ? directory
            : fmt::format("/frameworks/{}/executors/{}/runs/{}", place["framework_id"].as_string(),
                          place["executor_id"].as_string(), place["container_id"].as_string()));
  }

  // What is in a directory, or a file alone.
  Result<std::vector<FileInfo>> list(const std::string& path) const {
    Call call;
    call.set_type(Call::LIST_FILES);
    call.mutable_list_files()->set_path(whole(path));
    SYNOD_TRY_ASSIGN(const auto response, agent_.call(call));
    const auto& files = response.list_files().file_infos();
    return std::vector<FileInfo>(files.begin(), files.end());
  }

  // Hands on all that is there now.
  Status read(const std::string& path, const std::function<bool(ByteView)>& take) const {
    std::uint64_t offset = 0;
    while (true) {
      Call call;
      call.set_type(Call::READ_FILE);
      call.mutable_read_file()->set_path(whole(path));
      call.mutable_read_file()->set_offset(offset);
      call.mutable_read_file()->set_length(read_piece_bytes);
      SYNOD_TRY_ASSIGN(const auto response, agent_.call(call));
      const std::string& data = response.read_file().data();
      if (data.empty()) {
        return {};
      }
      if (!take(data)) {
        return Error{ErrorCode::io, "cannot write the content of " + path};
      }
      offset += data.size();
    }
  }

  // True for the very file or directory that was asked for.
  bool is(const FileInfo& file, const std::string& path) const {
    return file.path() == whole(path);
  }

 private:
  Sandbox(TaskAgent agent, std::string root) : agent_(std::move(agent)), root_(std::move(root)) {}

  // Paths are those of the sandbox, however they begin: "out", "./out", "/out".
  std::string whole(std::string path) const {
    while (path.starts_with('/') || path.starts_with("./") || path == ".") {
      path.erase(0, 1);
    }
    while (path.ends_with('/')) {
      path.pop_back();
    }
    return path.empty() ? root_ : root_ + "/" + path;
  }

  TaskAgent agent_;
  std::string root_;
};

int print_files(const std::vector<FileInfo>& files, bool as_json) {
  Json listed = Json::array();
  std::vector<std::vector<std::string>> rows;
  for (const FileInfo& file : files) {
    const std::string name = last_name(file.path());
    const std::int64_t modified = file.mtime().nanoseconds();
    listed.push(Json::object({{"name", name},
                              {"size", file.size()},
                              {"mode", mode_text(file.mode())},
                              {"user", file.uid()},
                              {"group", file.gid()},
                              {"modified_at_ms", modified / 1'000'000}}));
    rows.push_back({mode_text(file.mode()), file.uid(), file.gid(), std::to_string(file.size()),
                    time_text(modified),
                    escape_to_one_line(name) + (is_of_kind(file, kind_directory) ? "/" : "")});
  }
  stdio::print("{}",
               as_json ? (json::to_pretty_string(listed) + "\n").c_str() : table(rows).c_str());
  return exit_success;
}

// A file, or a directory with all that is in it. Links and the like are told of and left out.
Status copy_out(const Sandbox& sandbox, const std::string& from, const std::string& to) {
  SYNOD_TRY_ASSIGN(const auto files, sandbox.list(from));
  if (files.size() == 1 && sandbox.is(files.front(), from)) {
    std::ofstream out(to, std::ios::binary | std::ios::trunc);
    SYNOD_TRY(sandbox.read(from, [&out](ByteView piece) {
      return static_cast<bool>(out.write(piece.data(), static_cast<std::streamsize>(piece.size())));
    }));
    out.close();
    return out ? Status() : Status(Error{ErrorCode::io, "cannot write " + to});
  }
  std::error_code error;
  std::filesystem::create_directories(to, error);
  if (error) {
    return Error{ErrorCode::io, to + ": " + error.message()};
  }
  for (const FileInfo& file : files) {
    const std::string name = last_name(file.path());
    if (is_of_kind(file, kind_directory) || is_of_kind(file, kind_regular)) {
      SYNOD_TRY(copy_out(sandbox, from + "/" + name, to + "/" + name));
    } else {
      stdio::println(stderr, " skipped {}: not a regular file", from + "/" + name);
    }
  }
  return {};
}

// `cp TASK:PATH TO`, as docker and kubectl have it.
int copy_main(Session& session, const Target& target, const std::vector<std::string>& words) {
  const std::size_t colon = words[1].find(':');
  if (words.size() != 3 || colon == std::string::npos) {
    return fail("files", Error{ErrorCode::invalid_argument, "cp copies out of a sandbox only"},
                "synod files cp web.1:PATH TO");
  }
  const auto sandbox = Sandbox::find(
      session, target, in_namespace(default_namespace(target), words[1].substr(0, colon)));
  if (!sandbox) {
    return fail("files", sandbox.error(), "synod ps");
  }
  const std::string from = words[1].substr(colon + 1);
  std::string to = words[2];
  std::error_code error;
  if (std::filesystem::is_directory(to, error)) {
    const std::string name = last_name(from);
    to += "/" + (name.empty() || name == "." ? words[1].substr(0, colon) : name);
  }
  const Status copied = copy_out(*sandbox, from, to);
  return copied ? exit_success : fail("files", copied.error());
}

}  // namespace

int files_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> words;
  Flags flags("files");
  add_target_flags(flags, &options);
  flags.rest("TASK", &words,
             "web.1 or a task id, then a path: a directory is listed, a file printed; or "
             "cp TASK:PATH TO");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const bool copies = words.size() > 1 && words.front() == "cp";
  if (words.empty() || words.size() > (copies ? 3U : 2U)) {
    return fail("files", Error{ErrorCode::invalid_argument, "expected a task and at most one path"},
                "synod files web.1 stdout");
  }
  Session session;
  const auto target = find_target_of(session, options, words, copies ? 0 : 1);
  if (!target) {
    return fail("files", target.error());
  }
  if (copies) {
    return copy_main(session, *target, words);
  }
  const auto sandbox = Sandbox::find(session, *target, words.front());
  if (!sandbox) {
    return fail("files", sandbox.error(), "synod ps");
  }
  const std::string path = words.size() > 1 ? words[1] : "";
  const auto files = sandbox->list(path);
  if (!files) {
    return fail("files", files.error());
  }
  if (files->size() != 1 || !sandbox->is(files->front(), path)) {
    return print_files(*files, options.output == "json");
  }
  const Status read = sandbox->read(
      path, [](ByteView piece) { return machine::Console::write(STDOUT_FILENO, piece); });
  return read ? exit_success : fail("files", read.error());
}

}  // namespace synod::cli
