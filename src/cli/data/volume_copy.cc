#include "cli/data/volume_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "cli/data/tar_stream.h"
#include "cli/data/volume_file.h"
#include "orchestration/agent/io/piped_program.h"
#include "platform/base/text/utc.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

constexpr char volume_manifest_name[] = "manifest.json";
constexpr std::size_t volume_manifest_size_max = 1 << 20;

// The program that prints the source as a plain tar archive.
Result<std::vector<std::string>> reader_of(ports::Disk& disk, const std::string& source) {
  if (std::error_code error; std::filesystem::is_directory(source, error)) {
    return std::vector<std::string>{own_path(), "export-volume", "changes", source};
  }
  SYNOD_TRY_ASSIGN(const auto file, disk.open(source, ports::OpenMode::read));
  SYNOD_TRY_ASSIGN(const Bytes head, file->read_at(0, tar_block_size));
  for (const auto& [magic, program] : {std::pair("\x1f\x8b", "gzip"),
                                       {"BZh", "bzip2"},
                                       {"\xfd\x37\x7a\x58\x5a", "xz"},
                                       {"\x28\xb5\x2f\xfd", "zstd"}}) {
    if (head.starts_with(magic)) {
      return std::vector<std::string>{program, "-dc", "--", source};
    }
  }
  if (!parse_tar_header(head)) {
    return Error{ErrorCode::invalid_argument, source + " is neither a directory nor a tar archive"};
  }
  if (read_volume_manifest(*file)) {
    return Error{ErrorCode::invalid_argument,
                 source + " is a backup: synod volume restore APP " + source};
  }
  return std::vector<std::string>{"cat", "--", source};
}

}  // namespace

Result<json::Value> app_definition(Session& session, const Target& target, const std::string& app) {
  if (app.contains('@')) {
    return json::Value();
  }
  http::Request request;
  request.target = "/v2/apps/" + app;
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  if (answer.status != 200 && answer.status != 404) {
    return Error{ErrorCode::io, message_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const json::Value document, json::parse(answer.body));
  return document["app"];
}

Result<json::Value> read_volume_manifest(ports::File& file) {
  SYNOD_TRY_ASSIGN(const auto members, list_members(file));
  const auto found = members.find(volume_manifest_name);
  if (found == members.end() || found->second.size > volume_manifest_size_max) {
    return Error{
        ErrorCode::corrupt,
        "it was not made by `synod volume backup`; other archives go to `synod volume import`"};
  }
  SYNOD_TRY_ASSIGN(const Bytes text, file.read_at(found->second.offset, found->second.size));
  SYNOD_TRY_ASSIGN(json::Value manifest, json::parse(text));
  if (manifest["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "it has an unknown format"};
  }
  return manifest;
}

Status upload_part(VolumeOperation& operation, const PieceSource& source) {
  for (bool more = true; more;) {
    SYNOD_TRY_ASSIGN(Bytes piece, source());
    more = !piece.empty();
    SYNOD_TRY(operation.exchange(std::move(piece)));
  }
  return {};
}

Result<json::Value> read_backup_parts(Session& session, VolumeOperation& operation,
                                      const json::Value& request, const PartReader& read) {
  SYNOD_TRY(operation.begin(request));
  SYNOD_TRY(operation.await("copying"));
  const WallTime now = session.lane().wall();
  const json::Value state = operation.state();
  std::map<std::int64_t, json::Value::Array> volumes;
  int count = 0;
  for (const json::Value& part : state["parts"].items()) {
    json::Value volume = json::Value::object({{"kind", part["kind"]},
                                              {"name", part["name"]},
                                              {"namespace", part["namespace"]},
                                              {"file", fmt::format("volume-{}.tar", ++count)}});
    SYNOD_TRY(read(part, &volume));
    volumes[part["instance"].as_int()].push_back(std::move(volume));
  }
  json::Value instances = json::Value::array();
  for (const auto& [instance, its] : volumes) {
    instances.push(json::Value::object({{"instance", instance}, {"volumes", its}}));
  }
  return json::Value::object({{"format", 1},
                              {"app", state["path"]},
                              {"at", text::utc_seconds(now)},
                              {"consistent", !state["live"].as_bool()},
                              {"instances", std::move(instances)}});
}

Status finish_backup_file(NewFile& out, const json::Value& manifest, std::int64_t now_s) {
  Bytes text = json::to_pretty_string(manifest);
  SYNOD_TRY(
      append_member(out, volume_manifest_name, now_s, [&text] { return std::exchange(text, {}); }));
  SYNOD_TRY(out.append(Bytes(2 * tar_block_size, '\0')));
  return out.commit();
}

Status back_up_volumes(Session& session, VolumeOperation& operation, const json::Value& request,
                       const std::string& file) {
  SYNOD_TRY_ASSIGN(NewFile out, NewFile::create(session.machine().disk(), file));
  const std::int64_t now_s = session.lane().wall().millis / 1000;
  const auto append = [&](const json::Value& part, json::Value* volume) -> Status {
    volume->set("writer", part["mounted_by"].as_string());
    volume->set("agent_id", part["from_agent"].as_string());
    std::string changed;
    SYNOD_TRY_ASSIGN(
        const std::uint32_t checksum,
        append_member(out, std::string((*volume)["file"].as_string()), now_s,
                      noting_changed_files([&] { return operation.exchange(); }, &changed)));
    if (!changed.empty()) {
      volume->set("changed", changed);
      stdio::println(
          " warning: these files of {} changed during the copy, and may be damaged in it: {}",
          part["name"].as_string(), changed);
    }
    volume->set("crc32c", checksum);
    return {};
  };
  SYNOD_TRY_ASSIGN(const json::Value manifest,
                   read_backup_parts(session, operation, request, append));
  SYNOD_TRY(finish_backup_file(out, manifest, now_s));
  const json::Value& state = operation.state();
  const std::size_t count = state["parts"].items().size();
  const bool is_live = state["live"].as_bool();
  stdio::println(" saved {} volume{} of {} in {}, {:.1f} MiB, not encrypted: {}", count,
                 count == 1 ? "" : "s",
                 state[state["target"].is_null() ? "app" : "target"].as_string(), short_path(file),
                 static_cast<double>(out.size()) / (1 << 20),
                 is_live ? "not consistent if the app wrote meanwhile"
                         : "consistent, because the app was stopped");
  return {};
}

Status import_volume(Session& session, VolumeOperation& operation, const json::Value& request,
                     const std::string& source) {
  ports::ProcessSpec spec;
  SYNOD_TRY_ASSIGN(spec.argv, reader_of(session.machine().disk(), absolute_path(source)));
  spec.env = own_environment();
  SYNOD_TRY(operation.begin(request));
  SYNOD_TRY_ASSIGN(const auto reader,
                   agent::PipedProgram::start(session.lane(), session.machine().processes(), spec,
                                              agent::PipedProgram::Direction::reads_output));
  return upload_part(operation, [&] {
    Result<Bytes> piece = Error{ErrorCode::closed, "interrupted"};
    reader->read([&](Result<Bytes> read) {
      piece = std::move(read);
      session.machine().stop();
    });
    session.turn();
    return piece;
  });
}

}  // namespace synod::cli
