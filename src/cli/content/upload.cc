#include "cli/content/upload.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "orchestration/agent/io/piped_program.h"
#include "platform/access/digest.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

constexpr int upload_rounds_max = 8;
constexpr Duration upload_patience = Duration::seconds(30);

std::string megabytes(std::uint64_t bytes) {
  return bytes < 1'000'000 ? fmt::format("{} kB", (bytes + 999) / 1000)
                           : fmt::format("{:.1f} MB", static_cast<double>(bytes) / 1e6);
}

// A bar on a terminal, and otherwise a line now and then.
class UploadProgress {
 public:
  UploadProgress(ports::Lane& lane, std::string name, std::uint64_t total)
      : lane_(lane), name_(std::move(name)), total_(total), shown_at_(lane.now()) {}

  void add(std::uint64_t bytes) {
    done_ += bytes;
    if (lane_.now() - shown_at_ < Duration::millis(is_terminal_ ? 200 : 10'000)) {
      return;
    }
    shown_at_ = lane_.now();
    const std::string bar(20 * done_ / std::max(total_, done_), '#');
    stdio::print(stderr, " uploading {} [{:<20}] {} of {}{}", name_, bar, megabytes(done_),
                 megabytes(total_), is_terminal_ ? "\x1b[K\r" : "\n");
  }
  void clear() const { stdio::print(stderr, "{}", is_terminal_ ? "\x1b[K" : ""); }

 private:
  ports::Lane& lane_;
  const std::string name_;
  const std::uint64_t total_;
  const bool is_terminal_ = ::isatty(STDERR_FILENO) == 1;
  std::uint64_t done_ = 0;
  Instant shown_at_;
};

}  // namespace

Status read_program(Session& session, std::vector<std::string> command,
                    const std::function<Status(ByteView)>& take) {
  ports::ProcessSpec spec;
  spec.argv = std::move(command);
  spec.env = own_environment();
  spec.env.erase("SYNOD_TOKEN");
  spec.env.erase("TAR_OPTIONS");
  SYNOD_TRY_ASSIGN(const auto program,
                   agent::PipedProgram::start(session.lane(), session.machine().processes(), spec,
                                              agent::PipedProgram::Direction::reads_output));
  for (;;) {
    std::optional<Result<Bytes>> piece;
    program->read([&](Result<Bytes> read) {
      piece = std::move(read);
      session.machine().stop();
    });
    while (!piece) {
      if (!session.turn()) {
        return Error{ErrorCode::closed, "interrupted"};
      }
    }
    SYNOD_TRY_ASSIGN(const Bytes data, *std::move(piece));
    if (data.empty()) {
      return {};
    }
    SYNOD_TRY(take(data));
  }
}

content::Reference Upload::object() const {
  return {content::namespace_of(group_), access::to_hex(access::sha256(content::to_text(index_)))};
}

Status Upload::read(const std::function<Status(const std::string&, ByteView)>& take) {
  content::Index index;
  Bytes rest;
  std::uint64_t size = 0;
  const auto cut_down_to = [&](std::size_t left) -> Status {
    while (rest.size() > left) {
      const ByteView chunk = ByteView(rest).substr(0, content::first_chunk_size(rest));
      size += chunk.size();
      if (size > content::object_size_max) {
        return Error{ErrorCode::too_large, "an upload may have 16 GiB at most"};
      }
      index.push_back({access::to_hex(access::sha256(chunk)), chunk.size()});
      SYNOD_TRY(take(index.back().digest, chunk));
      rest.erase(0, chunk.size());
    }
    return {};
  };
  SYNOD_TRY(read_program(session_, command_, [&](ByteView piece) {
    rest += piece;
    return cut_down_to(content::chunk_size_max);
  }));
  SYNOD_TRY(cut_down_to(0));
  index_ = std::move(index);
  return index_.empty() ? Error{ErrorCode::invalid_argument, "it is empty"} : Status();
}

Status Upload::scan() {
  const Status scanned = read([](const std::string&, ByteView) { return Status(); });
  return scanned ? scanned : with_context(name_, scanned.error());
}

// Outlasts a change of leader, and the loss of a node, in whose place the scheduler takes another.
Result<json::Value> put_content(Session& session, const Target& target, const std::string& group,
                                const std::string& path, ByteView body) {
  http::Request request;
  request.method = "PUT";
  request.target = "/synod/v1/content/objects/" + path + "?group=" + http::percent_encode(group);
  request.headers.set("Content-Type", "application/octet-stream");
  request.body = body;
  for (const Instant end = session.lane().now() + upload_patience;;) {
    const auto answer = call_services(session, target, request, Duration::seconds(60));
    if (answer && answer->status == 200) {
      return json::parse(answer->body, {.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX});
    }
    const bool may_pass = answer ? answer->status == 409 || answer->status == 429
                                 : answer.error().code == ErrorCode::unreachable;
    if (!may_pass || session.lane().now() >= end || !session.wait(Duration::millis(300))) {
      return answer ? Error{ErrorCode::refused, message_of(*answer)} : answer.error();
    }
  }
}

Status Upload::send_chunks(const Target& target, const json::Value& missing) {
  std::map<std::string, std::uint64_t> present;
  for (const content::Chunk& chunk : index_) {
    present[chunk.digest] = chunk.size;
  }
  std::uint64_t total = 0;
  for (const json::Value& digest : missing.items()) {
    const auto entry = present.extract(std::string(digest.as_string()));
    total += entry.empty() ? 0 : entry.mapped();
  }
  UploadProgress progress(session_.lane(), name_, total);
  Status sent = read(
      [&, path = object().digest + "/chunks/"](const std::string& digest, ByteView data) -> Status {
        if (present.emplace(digest, data.size()).second) {
          SYNOD_TRY(put_content(session_, target, group_, path + digest, data));
          sent_ += data.size();
          progress.add(data.size());
        }
        return {};
      });
  progress.clear();
  return sent;
}

Status Upload::send(const Target& target) {
  Status status;
  for (int round = 0; round < upload_rounds_max && status; ++round) {
    const auto answer =
        put_content(session_, target, group_, object().digest, content::to_text(index_));
    if (answer && (*answer)["missing"].items().empty()) {
      if (const std::int64_t copies = (*answer)["copies"].as_int(); sent_ != 0) {
        stdio::println(stderr, " uploaded {}: {}, stored on {} node{}", name_, megabytes(sent_),
                       copies, copies == 1 ? "" : "s");
      }
      sent_ = 0;
      return {};
    }
    status = answer ? send_chunks(target, (*answer)["missing"]) : answer.error();
  }
  return with_context(name_ + " was not uploaded",
                      status ? Error{ErrorCode::io, "its nodes keep failing"} : status.error());
}

Result<std::string> upload_image(Session& session, const Target& target, const std::string& group,
                                 const std::string& name, const std::string& archive) {
  Upload upload(session, group, name, {"cat", "--", archive});
  SYNOD_TRY(upload.scan());
  SYNOD_TRY(upload.send(target));
  return upload.object().text();
}

Result<bool> is_outside_cluster(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  const auto own = session.machine().network().local_addresses();
  const auto is_here = [&own](const json::Value& agent) {
    const std::string host =
        ports::parse_host_port(std::string(agent["address"].as_string()), 0).value_or({}).host;
    return ports::is_loopback({host, 0}) || std::ranges::contains(own, host, &ports::Address::host);
  };
  const json::Value::Array& agents = view.json["agents"].items();
  return !agents.empty() && std::ranges::none_of(agents, is_here);
}

}  // namespace synod::cli
