// The part of Views that reads sandboxes, on the journal Lane.
#include <fmt/format.h>

#include <charconv>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <sstream>

#include "orchestration/agent/io/files.h"
#include "orchestration/agent/io/output_times.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/node.h"
#include "orchestration/agent/views.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

namespace {

using Json = json::Value;

constexpr std::uint64_t piece_size_otherwise = 64 << 10;
constexpr std::uint64_t piece_size_max = 1 << 20;

std::int64_t number_of(const http::Request& request, const char* name, std::int64_t otherwise) {
  const auto it = request.query.find(name);
  if (it == request.query.end()) {
    return otherwise;
  }
  std::int64_t value = otherwise;
  std::from_chars(it->second.data(), it->second.data() + it->second.size(), value);
  return value;
}

std::string text_of(const http::Request& request, const char* name, const char* otherwise = "") {
  const auto it = request.query.find(name);
  return it == request.query.end() ? otherwise : it->second;
}

int status_of(const Error& error) {
  switch (error.code) {
    case ErrorCode::not_found: return 404;
    case ErrorCode::permission_denied: return 403;
    case ErrorCode::invalid_argument:
    case ErrorCode::too_large: return 400;
    default: return 500;
  }
}

// A Responder that may be carried through a copyable task.
using SharedResponder = std::shared_ptr<http::Responder>;

// Makes the answer on the journal Lane and gives it on the main one.
void answer_from_disk(const NodePorts& ports, http::Responder responder,
                      std::function<Result<http::Response>(ports::Disk&)> make) {
  auto shared = std::make_shared<http::Responder>(std::move(responder));
  ports.files_lane.post([lane = &ports.lane, disk = &ports.disk, shared, make] {
    auto answer = make(*disk);
    http::Response response =
        answer ? std::move(*answer)
               : http::error_response(status_of(answer.error()), answer.error().message);
    lane->post([shared, response]() mutable { shared->respond(std::move(response)); });
  });
}

// How the task's command ended, as a shell tells it; nullopt: nobody wrote it down.
std::optional<std::int64_t> exit_code_in(ports::Disk& disk, const std::string& sandbox) {
  constexpr std::size_t read_max = 1 << 20;
  constexpr std::int64_t killed = 128;
  const std::string path = containerizer::end_file(sandbox).substr(sandbox.size() + 1);
  const auto file = disk.open_beneath(sandbox, path);
  const auto text = file ? (*file)->read_at(0, read_max) : Result<Bytes>(file.error());
  const auto end = text ? json::parse(*text) : Result<Json>(text.error());
  if (!end) {
    return std::nullopt;
  }
  if (const Json* code = end->find("exit_code")) {
    return code->as_int();
  }
  const Json* signal = end->find("exit_signal");
  return signal == nullptr ? std::nullopt : std::optional(killed + signal->as_int());
}

Json times_to_json(const std::vector<LineTime>& times) {
  Json list = Json::array();
  for (const LineTime& time : times) {
    list.push(Json::array().push(time.line).push(time.at_ms).push(time.before));
  }
  return list;
}

PieceRequest piece_of_output(const http::Request& request, const std::string& stream) {
  PieceRequest piece;
  piece.relative = stream;
  piece.offset = number_of(request, "offset", 0);
  const std::int64_t length = number_of(request, "length", piece_size_otherwise);
  piece.length =
      std::min(static_cast<std::uint64_t>(std::max<std::int64_t>(length, 0)), piece_size_max);
  piece.absent_is_empty = true;
  return piece;
}

Json whose_output(const std::string& task, const FoundSandbox& sandbox) {
  return Json::object({{"task", task},
                       {"framework_id", sandbox.framework_id},
                       {"executor_id", sandbox.executor_id},
                       {"container_id", sandbox.container_id},
                       {"sandbox", sandbox.directory}});
}

// What JSON cannot hold: any bytes, and around them what it would say.
http::Response output_as_it_is(Piece piece, bool running, std::optional<std::int64_t> exit_code) {
  http::Response response;
  response.headers.set("Content-Type", "application/octet-stream");
  response.headers.set("X-Synod-Offset", std::to_string(piece.offset));
  response.headers.set("X-Synod-Next-Offset", std::to_string(piece.next_offset));
  response.headers.set("X-Synod-Size", std::to_string(piece.size));
  response.headers.set("X-Synod-Running", running ? "true" : "false");
  if (exit_code) {
    response.headers.set("X-Synod-Exit-Code", std::to_string(*exit_code));
  }
  response.body = std::move(piece.data);
  return response;
}

}  // namespace

void Views::logs(const http::Request& request, http::Responder responder) {
  const std::string task_id = text_of(request, "task");
  const std::string stream = text_of(request, "stream", "stdout");
  if (task_id.empty() || task_id.contains('/') || task_id == "." || task_id == ".." ||
      (stream != "stdout" && stream != "stderr")) {
    return responder.respond(http::error_response(400, "expected ?task=ID&stream=stdout|stderr"));
  }
  const std::string framework = text_of(request, "framework");
  if (framework.contains('/') || framework == "." || framework == "..") {
    return responder.respond(http::error_response(400, "framework is not a valid id"));
  }
  const core::Core& core = *node_.core_;
  std::optional<FoundSandbox> known;
  bool running = false;
  for (const auto& [key, task] : core.tasks()) {
    if (key.task != task_id || (!framework.empty() && key.framework != framework) ||
        !task.container) {
      continue;
    }
    const containerizer::SandboxKey sandbox =
        sandbox_key(core.agent_id(), core.find(*task.container)->spec, *task.container);
    known = FoundSandbox{key.framework, task.executor, sandbox.container_id,
                         containerizer::sandbox_directory(node_.options_.work_dir, sandbox)};
    running = !is_terminal(task.state);
  }
  PieceRequest piece = piece_of_output(request, stream);
  const bool as_it_is = text_of(request, "format") == "raw";
  piece.whole_characters = !as_it_is;
  const OpenSandboxes open =
      node_.fence(request.pass)
          .sandboxes(known ? core::told_executor(known->executor_id) : task_id);
  answer_from_disk(
      node_.ports_, std::move(responder),
      [piece, known, open, running, as_it_is, with_times = text_of(request, "times") == "true",
       task_id, stream, framework, work_dir = node_.options_.work_dir,
       agent_id = core.agent_id()](ports::Disk& disk) mutable -> Result<http::Response> {
        if (!known) {
          SYNOD_TRY_ASSIGN(known, find_sandbox(disk, work_dir, agent_id, framework, task_id));
        }
        if (auto why = open.why_not(known->framework_id, core::told_executor(known->executor_id))) {
          return Error{ErrorCode::permission_denied, *why};
        }
        piece.sandbox = known->directory;
        SYNOD_TRY_ASSIGN(Piece got, read_output(disk, piece));
        const auto exit_code = running ? std::nullopt : exit_code_in(disk, piece.sandbox);
        if (as_it_is) {
          return output_as_it_is(std::move(got), running, exit_code);
        }
        std::uint64_t replaced = 0;
        Json out = whose_output(task_id, *known);
        out.set("stream", stream);
        out.set("offset", got.offset);
        out.set("next_offset", got.next_offset);
        out.set("size", got.size);
        out.set("running", running);
        if (exit_code) {
          out.set("exit_code", *exit_code);
        }
        out.set("data", printable(got.data, &replaced));
        out.set("replaced", replaced);
        if (with_times) {
          out.set("lines", times_to_json(times_of(disk, piece.sandbox, stream, got)));
        }
        return http::json_response(200, to_string(out));
      });
}

// What is left of the runs of tasks whose ids begin like that, the newest first: also of those that
// nobody else remembers.
void Views::runs(const http::Request& request, http::Responder responder) {
  const std::string prefix = text_of(request, "task");
  if (prefix.empty()) {
    return responder.respond(http::error_response(400, "expected ?task=BEGINNING_OF_ITS_ID"));
  }
  const core::Core& core = *node_.core_;
  std::set<std::pair<std::string, std::string>> running;
  for (const auto& [key, task] : core.tasks()) {
    if (!is_terminal(task.state)) {
      running.emplace(key.framework, key.task);
    }
  }
  const std::string base =
      containerizer::sandboxes_directory(node_.options_.work_dir) + "/" + core.agent_id();
  answer_from_disk(
      node_.ports_, std::move(responder),
      [base, prefix, running, open = node_.fence(request.pass).sandboxes(prefix),
       host = &node_.ports_.host](ports::Disk& disk) -> Result<http::Response> {
        const auto frameworks = disk.list(base + "/frameworks");
        std::multimap<std::int64_t, Json, std::greater<>> found;
        for (const std::string& framework : frameworks ? *frameworks : std::vector<std::string>()) {
          const auto tasks = host->list_beneath(base, "frameworks/" + framework + "/executors");
          for (const ports::FileFacts& task : tasks ? *tasks : std::vector<ports::FileFacts>()) {
            if (task.name.starts_with(prefix) && !open.why_not(framework, task.name)) {
              found.emplace(task.modified.millis,
                            Json::object({{"task", task.name},
                                          {"framework_id", framework},
                                          {"began_at_ms", task.modified.millis},
                                          {"running", running.contains({framework, task.name})}}));
            }
          }
        }
        Json out = Json::array();
        for (const auto& [began, run] : found) {
          out.push(run);
        }
        return http::json_response(200, to_string(out));
      });
}

namespace {

// From /proc/PID/status, which counts in KiB: the size of a page differs between machines.
std::int64_t resident_bytes(ports::Disk& disk, std::int64_t pid) {
  const auto file = disk.open("/proc/" + std::to_string(pid) + "/status", ports::OpenMode::read);
  const auto text = file ? (*file)->read_at(0, 16384) : Result<Bytes>(Bytes());
  constexpr std::string_view field = "\nVmRSS:";
  const std::size_t at = text ? text->find(field) : std::string::npos;
  std::int64_t kibibytes = 0;
  if (at != std::string::npos) {
    std::istringstream(text->substr(at + field.size())) >> kibibytes;
  }
  return kibibytes * 1024;
}

// Of /proc/PID/stat, behind the name, which may hold anything: utime and stime, in hundredths of a
// second.
Json process_json(ports::Disk& disk, const ports::RunningProcess& process) {
  std::string command = fmt::to_string(fmt::join(process.argv, " "));
  Json out = Json::object({{"pid", process.id.pid}, {"command", printable(command)}});
  const auto file =
      disk.open("/proc/" + std::to_string(process.id.pid) + "/stat", ports::OpenMode::read);
  const auto text = file ? (*file)->read_at(0, 4096) : Result<Bytes>(Bytes());
  std::istringstream rest(text ? text->substr(text->rfind(')') + 1) : "");
  std::vector<std::string> fields{std::istream_iterator<std::string>(rest), {}};
  constexpr std::size_t user = 11;
  constexpr std::size_t system = 12;
  if (fields.size() > system) {
    out.set("cpu_ms",
            static_cast<std::int64_t>(std::stoll(fields[user]) + std::stoll(fields[system])) * 10);
    out.set("mem_bytes", resident_bytes(disk, process.id.pid));
  }
  return out;
}

}  // namespace

// All that carry the variable of the container, but for its executor where that is ours.
void Views::processes(const http::Request& request, http::Responder responder) {
  const std::string container = text_of(request, "container");
  std::int64_t executor_pid = 0;
  bool known = false;
  for (const auto& [key, executor] : node_.core_->executors()) {
    if (to_string(executor.container) == container) {
      known = true;
      executor_pid = executor.process ? executor.process->pid : 0;
    }
  }
  if (!known) {
    return responder.respond(http::error_response(404, "no such container runs here"));
  }
  if (auto why = node_.fence(request.pass).why_not(access::Action::view_containers, container)) {
    return responder.respond(http::error_response(403, *why));
  }
  answer_from_disk(node_.ports_, std::move(responder),
                   [container, executor_pid, processes = &node_.ports_.processes](
                       ports::Disk& disk) -> Result<http::Response> {
                     Json out = Json::array();
                     for (const auto& process : processes->find_by_environment(
                              containerizer::container_variable, container)) {
                       if (process.id.pid != executor_pid) {
                         out.push(process_json(disk, process));
                       }
                     }
                     return http::json_response(200, to_string(out));
                   });
}

std::optional<SandboxPath> Views::open_path(const http::Request& request,
                                            http::Responder& responder) const {
  auto path =
      split_path(node_.options_.work_dir, node_.core_->agent_id(), text_of(request, "path"));
  if (!path) {
    responder.respond(http::text_response(404, "Failed to find path"));
  } else if (const auto why = node_.fence(request.pass).why_not(*path)) {
    responder.respond(http::text_response(403, *why + "\n"));
    path.reset();
  }
  return path;
}

void Views::files_read(const http::Request& request, http::Responder responder) {
  const auto path = open_path(request, responder);
  if (!path) {
    return;
  }
  const std::int64_t offset = number_of(request, "offset", -1);
  const std::int64_t length = number_of(request, "length", -1);
  PieceRequest piece;
  piece.sandbox = path->sandbox;
  piece.relative = path->relative;
  piece.offset = std::max<std::int64_t>(offset, 0);
  piece.length = length < 0 ? piece_size_otherwise
                            : std::min(static_cast<std::uint64_t>(length), piece_size_otherwise);
  answer_from_disk(node_.ports_, std::move(responder),
                   [piece, offset](ports::Disk& disk) -> Result<http::Response> {
                     SYNOD_TRY_ASSIGN(const Piece got, read_piece(disk, piece));
                     // Mesos: offset -1 asks for the size.
                     std::uint64_t replaced = 0;
                     Json out = Json::object();
                     out.set("data", offset < 0 ? std::string() : printable(got.data, &replaced));
                     out.set("offset", offset < 0 ? got.size : got.offset);
                     if (replaced != 0) {
                       out.set("replaced", replaced);
                     }
                     return http::json_response(200, to_string(out));
                   });
}

namespace {

// "drwxr-xr-x", as `ls -l` has it.
std::string mode_in_words(const ports::FileFacts& file) {
  constexpr std::string_view letters = "rwxrwxrwx";
  std::string words(1, file.is_directory() ? 'd' : (file.mode & 0170000U) == 0120000U ? 'l' : '-');
  for (std::size_t i = 0; i < letters.size(); ++i) {
    words += (file.mode >> (letters.size() - 1 - i) & 1U) != 0 ? letters[i] : '-';
  }
  return words;
}

}  // namespace

void Views::files_browse(const http::Request& request, http::Responder responder) {
  const std::string asked = text_of(request, "path");
  const auto path = open_path(request, responder);
  if (!path) {
    return;
  }
  answer_from_disk(
      node_.ports_, std::move(responder),
      [host = &node_.ports_.host, path = *path, asked](ports::Disk&) -> Result<http::Response> {
        SYNOD_TRY_ASSIGN(const auto entries, host->list_beneath(path.sandbox, path.relative));
        Json out = Json::array();
        for (const ports::FileFacts& entry : entries) {
          if (is_part_of_output(entry.name)) {
            continue;
          }
          Json one = Json::object();
          one.set("path", (asked.ends_with('/') ? asked : asked + "/") + entry.name);
          one.set("nlink", entry.links);
          one.set("size", entry.size_bytes);
          one.set("mtime", entry.modified.millis / 1000);
          one.set("mode", mode_in_words(entry));
          one.set("uid", entry.owner);
          one.set("gid", entry.group);
          out.push(std::move(one));
        }
        return http::json_response(200, to_string(out));
      });
}

namespace {

// A file of any size, a piece at a time, as fast as its reader takes it.
struct SentFile {
  PieceRequest next;
  std::unique_ptr<http::Responder> responder;    // until the first piece is there
  std::unique_ptr<http::ResponseStream> stream;  // since then
};

void send_on(const NodePorts& ports, const std::shared_ptr<SentFile>& download);

// On the main Lane.
void send_piece(const NodePorts& ports, const std::shared_ptr<SentFile>& download,
                Result<Piece> piece) {
  http::Response head;
  head.headers.set("Content-Type", "application/octet-stream");
  if (download->stream == nullptr) {
    const std::unique_ptr<http::Responder> responder = std::move(download->responder);
    if (!piece) {
      return responder->respond(
          http::error_response(status_of(piece.error()), piece.error().message));
    }
    if (piece->next_offset >= piece->size) {
      head.body = std::move(piece->data);
      return responder->respond(std::move(head));
    }
    download->stream = responder->stream(std::move(head));
    download->stream->on_drained([ports, download] { send_on(ports, download); });
  }
  if (!piece) {
    download->stream->cut();  // its reader must not take it for the whole
    return download->stream.reset();
  }
  download->next.offset = static_cast<std::int64_t>(piece->next_offset);
  if (piece->data.empty() || !download->stream->write_record(piece->data)) {
    download->stream.reset();
  }
}

void send_on(const NodePorts& ports, const std::shared_ptr<SentFile>& download) {
  ports.files_lane.post([ports, download, next = download->next] {
    auto piece = std::make_shared<Result<Piece>>(read_piece(ports.disk, next));
    ports.lane.post([ports, download, piece] { send_piece(ports, download, std::move(*piece)); });
  });
}

}  // namespace

void Views::files_download(const http::Request& request, http::Responder responder) {
  const auto path = open_path(request, responder);
  if (!path) {
    return;
  }
  auto download = std::make_shared<SentFile>();
  download->next.sandbox = path->sandbox;
  download->next.relative = path->relative;
  download->next.length = piece_size_max;
  download->responder = std::make_unique<http::Responder>(std::move(responder));
  send_on(node_.ports_, download);
}

}  // namespace synod::agent
