// The part of OperatorApi that reads sandboxes, on the journal Lane.
#include "orchestration/agent/io/files.h"
#include "orchestration/agent/operator_parts.h"

namespace synod::agent {

namespace {

constexpr std::uint64_t file_piece_bytes_max = 1 << 20;

int status_of_disk(const Error& error) {
  switch (error.code) {
    case ErrorCode::not_found: return 404;
    case ErrorCode::permission_denied: return 403;
    case ErrorCode::invalid_argument: return 400;
    default: return 500;
  }
}

std::string joined(const std::string& path, const std::string& name) {
  return name.empty() ? path : path + (path.ends_with('/') ? "" : "/") + name;
}

}  // namespace

// Makes the answer on the journal Lane and gives it on the main one.
void OperatorApi::answer_later(Caller caller, std::function<Result<Response>()> make) {
  auto shared = std::make_shared<Caller>(std::move(caller));  // tasks are copyable
  node_.ports_.files_lane.post([lane = &node_.ports_.lane, shared, make = std::move(make)] {
    auto made = std::make_shared<Result<Response>>(make());
    lane->post([shared, made] {
      made->has_value() ? shared->answer(**made)
                        : shared->say(status_of_disk(made->error()), made->error().message);
    });
  });
}

void OperatorApi::list_files(const Fence& fence, const Call& call, Caller caller) {
  const std::string path = call.list_files().path();
  const auto place = split_path(node_.options_.work_dir, node_.core_->agent_id(), path);
  if (!place) {
    return caller.say(404, "No sandbox at " + path);
  }
  if (const auto why = fence.why_not(*place)) {
    return caller.say(403, *why);
  }
  answer_later(std::move(caller), [path, place, host = &node_.ports_.host]() -> Result<Response> {
    SYNOD_TRY_ASSIGN(const auto files, host->list_beneath(place->sandbox, place->relative));
    Response response;
    response.set_type(Response::LIST_FILES);
    response.mutable_list_files();
    for (const ports::FileFacts& file : files) {
      if (is_part_of_output(file.name)) {
        continue;
      }
      auto* told = response.mutable_list_files()->add_file_infos();
      told->set_path(joined(path, file.name));
      told->set_nlink(static_cast<std::int32_t>(file.links));
      told->set_size(file.size_bytes);
      told->mutable_mtime()->set_nanoseconds(file.modified.millis * 1'000'000);
      told->set_mode(file.mode);
      told->set_uid(file.owner);
      told->set_gid(file.group);
    }
    return response;
  });
}

void OperatorApi::read_file(const Fence& fence, const Call& call, Caller caller) {
  const std::string path = call.read_file().path();
  const auto place = split_path(node_.options_.work_dir, node_.core_->agent_id(), path);
  if (!place) {
    return caller.say(404, "No sandbox at " + path);
  }
  if (const auto why = fence.why_not(*place)) {
    return caller.say(403, *why);
  }
  PieceRequest piece;
  piece.sandbox = place->sandbox;
  piece.relative = place->relative;
  piece.offset = static_cast<std::int64_t>(
      std::min<std::uint64_t>(call.read_file().offset(), std::numeric_limits<std::int64_t>::max()));
  piece.length =
      std::min(call.read_file().has_length() ? call.read_file().length() : file_piece_bytes_max,
               file_piece_bytes_max);
  answer_later(std::move(caller), [piece, disk = &node_.ports_.disk]() -> Result<Response> {
    SYNOD_TRY_ASSIGN(Piece got, read_piece(*disk, piece));
    Response response;
    response.set_type(Response::READ_FILE);
    response.mutable_read_file()->set_size(got.size);
    response.mutable_read_file()->set_data(std::move(got.data));
    return response;
  });
}

}  // namespace synod::agent
