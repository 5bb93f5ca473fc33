#include "orchestration/agent/io/volume_api.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/agent/io/list_volumes.sh.h"
#include "orchestration/agent/io/replicated_volume.sh.h"
#include "orchestration/agent/io/volume_copies.h"
#include "orchestration/agent/io/volume_drivers.h"
#include "orchestration/containerizer/volumes/superseded.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::agent {
namespace {

constexpr std::size_t transfers_max = 1000;
// An upload waits for the others of its restore, and for its app to stop.
constexpr Duration transfer_idle_max = Duration::seconds(std::int64_t{6} * 3600);

// $1 the note, $2 its text, $3 the volume.
constexpr char note_successor_script[] = R"sh(
[ -n "$2" ] || exec rm -f -- "$1"
mkdir -p -- "${1%/*}" && printf '%s\n' "$2" "$3" >"${1%/*}/.$$" && sync -- "${1%/*}/.$$" &&
  mv -T -- "${1%/*}/.$$" "$1" && sync -- "${1%/*}" meta
)sh";

std::string volumes_document(const Bytes& output) {
  json::Value volumes = json::Value::array();
  std::map<std::string_view, json::Value> notes;  // by folder
  const auto fields = text::split(output, '\0');
  for (std::size_t i = 0; i + 5 < fields.size(); i += 6) {
    if (fields[i].empty()) {
      notes[fields[i + 3]].set(fields[i + 1], fields[i + 2]);
      continue;
    }
    const auto number = [usage = text::split(fields[i + 1], '\t')](std::size_t at) {
      std::int64_t value = 0;
      if (at < usage.size()) {
        std::from_chars(usage[at].data(), usage[at].data() + usage[at].size(), value);
      }
      return value;
    };
    volumes.push(json::Value::object({{"volume", fields[i]},
                                      {"size_bytes", number(0)},
                                      {"changed_at_ms", number(1)},
                                      {"namespace", fields[i + 2]},
                                      {"user", fields[i + 3]},
                                      {"owner", fields[i + 4]},
                                      {"project_name", fields[i + 5]}}));
  }
  json::Value document = json::Value::object({{"volumes", std::move(volumes)}});
  for (const std::string name : {"superseded", "supersedes", "directories"}) {
    const auto found = notes.find("meta/" + name);
    document.set(name, found == notes.end() ? json::Value::object() : found->second);
  }
  return json::to_string(document);
}

// A script that was killed may succeed when it is run again.
http::Response script_failure(const Error& error) {
  return http::text_response(error.message.contains("killed by signal") ? 503 : 500, error.message);
}

bool is_copy_id(const std::string& id) {
  return id.size() == 8 && id.find_first_not_of("0123456789abcdef") == std::string::npos;
}

http::Response not_a_volume() {
  return http::text_response(400, "volume must be volumes/NAME or persistent/ROLE/ID");
}

}  // namespace

bool is_volume_path(const std::string& path) {
  const auto parts = text::split(path, '/');
  const bool has_shape = (parts.size() == 2 && parts.front() == "volumes") ||
                         (parts.size() == 3 && parts.front() == "persistent");
  return has_shape && !path.contains('\0') &&
         std::ranges::none_of(
             parts, [](std::string_view part) { return part.empty() || part.front() == '.'; });
}

void VolumeApi::serve(http::Router& router) {
  const auto on = [&](const char* method, const char* path, Work work) {
    // As with the operator API, the handler judges: a master may ask from another machine.
    router.add(method, path, {access::Right::read, access::Where::root},
               [this, work](const http::Request& request, http::Responder responder) {
                 if (const auto why = host_.refusal(request)) {
                   responder.respond(http::text_response(403, *why));
                 } else {
                   (this->*work)(request, std::move(responder));
                 }
               });
  };
  on("GET", "/synod/v1/volumes", &VolumeApi::list);
  on("PUT", "/synod/v1/volumes", &VolumeApi::note_successor);
  on("DELETE", "/synod/v1/volumes", &VolumeApi::remove);
  on("POST", "/synod/v1/volumes/transfers", &VolumeApi::begin);
  on("POST", "/synod/v1/volumes/transfers/{id}", &VolumeApi::exchange);
  on("PUT", "/synod/v1/volumes/transfers/{id}", &VolumeApi::commit);
  on("DELETE", "/synod/v1/volumes/transfers/{id}", &VolumeApi::abort);
  on("POST", "/synod/v1/volumes/transfers/copies/{id}", &VolumeApi::handle_copy);
  on("PUT", "/synod/v1/volumes/transfers/copies/{id}", &VolumeApi::handle_copy);
  on("DELETE", "/synod/v1/volumes/transfers/copies/{id}", &VolumeApi::handle_copy);
}

Result<std::unique_ptr<PipedProgram>> VolumeApi::start(const Script& script,
                                                       const std::vector<std::string>& arguments,
                                                       PipedProgram::Direction direction) {
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", std::string(replicated_volume_sh) + script.text,
               std::string("volume-") + script.name};
  spec.argv.append_range(arguments);
  spec.env = host_.environment;
  spec.directory = host_.work_dir;
  return PipedProgram::start(lane_, processes_, std::move(spec), direction);
}

void VolumeApi::run(const Script& script, const std::vector<std::string>& arguments,
                    http::Responder responder,
                    const std::function<std::string(const Bytes&)>& answer,
                    const std::string& commit) {
  const auto respond = [this, commit, to = std::make_shared<http::Responder>(std::move(responder))](
                           const http::Response& response) {
    if (!commit.empty()) {
      commits_[commit] = response;
    }
    to->respond(response);
  };
  auto program = start(script, arguments, PipedProgram::Direction::reads_output);
  if (!program) {
    respond(http::text_response(500, program.error().message));
    return;
  }
  const std::uint64_t number = ++scripts_started_;
  scripts_[number] = *std::move(program);
  scripts_[number]->read([this, number, respond, answer](const Result<Bytes>& output) {
    if (!output) {
      respond(script_failure(output.error()));
    } else if (output->size() >= PipedProgram::piece_size_bytes) {
      respond(http::text_response(500, "this agent has too many volumes to list"));
    } else {
      respond(http::json_response(200, answer ? answer(*output) : "{}"));
    }
    scripts_.erase(number);
  });
}

// Another team's task that names the volume is refused, but counts as launched until then.
bool VolumeApi::refuse_if_mounted(const std::string& volume, http::Responder& responder,
                                  const std::string& name_space) const {
  const std::string name = volume.substr(volume.rfind('/') + 1);
  const bool is_mounted = driver_of(volume).is_in_use(host_, name) &&
                          !(name_space.size() > 1 && host_.is_only_asked_for &&
                            host_.is_only_asked_for(name, name_space));
  if (is_mounted) {
    responder.respond(http::text_response(409, "a running task uses the volume " + name));
  }
  return is_mounted;
}

void VolumeApi::list(const http::Request& request, http::Responder responder) {
  run({"list", list_volumes_sh}, {query_value(request, "sizes")}, std::move(responder),
      volumes_document);
}

void VolumeApi::note_successor(const http::Request& request, http::Responder responder) {
  const std::string volume = query_value(request, "volume");
  const bool is_record = request.query.contains("record");
  const bool is_newer = request.query.contains("supersedes");
  const std::string text =
      is_record ? request.body : query_value(request, is_newer ? "supersedes" : "superseded_by");
  const std::string folder = is_record ? "meta/directories/" : is_newer ? "meta/supersedes/" : "";
  if (!driver_of(volume).accepts(volume, volume.starts_with('/') ? volume : "")) {
    responder.respond(not_a_volume());
  } else if ((text.empty() && folder.empty()) ||
             text.find_first_of(std::string("\n\0", 2)) != std::string::npos) {
    responder.respond(http::text_response(
        400, "superseded_by must be the name of an agent, and supersedes a list of ids"));
  } else {
    run({"note-successor", note_successor_script},
        {folder.empty() ? containerizer::superseded_note(volume)
                        : folder + access::to_hex(access::sha256(volume)),
         text, volume},
        std::move(responder));
  }
}

void VolumeApi::remove(const http::Request& request, http::Responder responder) {
  const std::string volume = query_value(request, "volume");
  if (!is_volume_path(volume)) {
    responder.respond(not_a_volume());
  } else if (const auto removal = driver_of(volume).remove(volume, request); !removal) {
    responder.respond(http::text_response(409, removal.error().message));
  } else if (!refuse_if_mounted(volume, responder)) {
    run({removal->name, removal->text}, removal->arguments, std::move(responder), removal->answer);
  }
}

void VolumeApi::begin(const http::Request& request, http::Responder responder) {
  Transfer transfer;
  transfer.volume = query_value(request, "volume");
  const std::string mode = query_value(request, "mode");
  transfer.is_upload = mode == "upload";
  transfer.name_space = query_value(request, "namespace");
  transfer.within = query_value(request, "within");
  const VolumeDriver& driver = driver_of(transfer.volume);
  if (!driver.accepts(transfer.volume, transfer.within)) {
    responder.respond(not_a_volume());
    return;
  }
  if (!transfer.is_upload && mode != "download" && mode != "live") {
    responder.respond(http::text_response(400, "mode must be upload, download or live"));
    return;
  }
  if (transfers_.size() >= transfers_max) {
    responder.respond(http::text_response(429, "too many transfers of volumes are open"));
    return;
  }
  if (mode == "download" && refuse_if_mounted(transfer.volume, responder, transfer.name_space)) {
    return;
  }
  const std::string id = to_string(lane_.entropy().uuid());
  const bool is_alone = transfers_.empty() && scripts_.empty();
  const std::string owner = transfer.is_upload ? query_value(request, "owner") : "";
  const bool is_untrusted = query_value(request, "untrusted") == "true";
  const VolumeCopy copy{host_, request, transfer.volume, transfer.within, id};
  const VolumeScript script =
      transfer.is_upload ? upload_of(copy, is_alone) : driver.download(copy);
  auto program = start({script.name, script.text}, script.arguments,
                       transfer.is_upload ? PipedProgram::Direction::writes_input
                                          : PipedProgram::Direction::reads_output);
  if (!program) {
    responder.respond(http::text_response(500, program.error().message));
    return;
  }
  transfer.program = *std::move(program);
  transfer.used_at = lane_.now();
  transfers_.emplace(id, std::move(transfer));
  expire_later(id);
  responder.respond(http::json_response(
      200, json::to_string(
               json::Value::object({{"id", id}, {"owner", owner}, {"untrusted", is_untrusted}}))));
}

void VolumeApi::expire_later(const std::string& id) {
  lane_.after(transfer_idle_max / 4, scope_.wrap([this, id] {
    const auto found = transfers_.find(id);
    if (found != transfers_.end() && lane_.now() - found->second.used_at > transfer_idle_max) {
      transfers_.erase(found);  // the next upload removes its files
    } else if (found != transfers_.end()) {
      expire_later(id);
    }
  }));
}

VolumeApi::Transfer* VolumeApi::transfer_of(const http::Request& request,
                                            http::Responder& responder) {
  const auto found = transfers_.find(request.params.at("id"));
  if (found == transfers_.end()) {
    responder.respond(
        http::text_response(404, "the transfer has expired, or the agent has restarted"));
    return nullptr;
  }
  found->second.used_at = lane_.now();
  return &found->second;
}

void VolumeApi::exchange(const http::Request& request, http::Responder responder) {
  Transfer* transfer = transfer_of(request, responder);
  if (transfer == nullptr) {
    return;
  }
  if (transfer->program->is_busy()) {
    responder.respond(http::text_response(409, "the previous piece is still under way"));
    return;
  }
  if (transfer->is_upload && !request.body.empty()) {
    const std::string why = host_.admit_upload(
        transfer->name_space, upload_path(transfer->volume, request.params.at("id")),
        transfer->volume);
    if (!why.empty()) {
      responder.respond(http::text_response(403, why));
      return;
    }
  }
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  const auto done = [this, to, transfer, id = request.params.at("id"),
                     is_last = request.body.empty()](Result<Bytes> piece) {
    if (!piece) {
      to->respond(script_failure(piece.error()));
      return;
    }
    const bool has_ended = !transfer->is_upload && piece->empty();
    transfer->is_complete = transfer->is_upload && is_last;
    to->respond({200, {{"Content-Type", "application/octet-stream"}}, *std::move(piece)});
    if (has_ended) {
      transfers_.erase(id);
    }
  };
  if (transfer->is_upload) {
    transfer->program->write(request.body, done);
  } else {
    transfer->program->read(done);
  }
}

void VolumeApi::commit(const http::Request& request, http::Responder responder) {
  // A new leader of the app schedulers repeats a commit whose answer was lost.
  if (const auto earlier = commits_.find(request.params.at("id")); earlier != commits_.end()) {
    responder.respond(earlier->second);
    return;
  }
  const Transfer* transfer = transfer_of(request, responder);
  if (transfer == nullptr || refuse_if_mounted(transfer->volume, responder, transfer->name_space)) {
    return;
  }
  if (!transfer->is_complete) {
    responder.respond(http::text_response(409, "only a complete upload can be committed"));
    return;
  }
  const std::string& id = request.params.at("id");
  commits_[id] = http::text_response(503, "the commit is under way");
  lane_.after(transfer_idle_max, scope_.wrap([this, id] { commits_.erase(id); }));
  VolumeScript script =
      driver_of(transfer->volume).commit({host_, request, transfer->volume, transfer->within, id});
  script.text.insert(0, "rm -f " + containerizer::superseded_note(transfer->volume) + "\n");
  run({script.name, script.text}, script.arguments, std::move(responder), nullptr, id);
  transfers_.erase(id);
}

void VolumeApi::abort(const http::Request& request, http::Responder responder) {
  if (const Transfer* transfer = transfer_of(request, responder)) {
    const VolumeScript script = removal_of_upload(transfer->volume, request.params.at("id"));
    transfers_.erase(request.params.at("id"));
    run({script.name, script.text}, script.arguments, std::move(responder));
  }
}

void VolumeApi::handle_copy(const http::Request& request, http::Responder responder) {
  const VolumeCopy copy{host_, request, query_value(request, "volume"),
                        query_value(request, "within"), request.params.at("id")};
  const std::string keep = query_value(request, "keep");
  const std::string upload = query_value(request, "upload");
  const bool swaps = request.method == "PUT";
  if (!driver_of(copy.volume).accepts(copy.volume, copy.within)) {
    return responder.respond(not_a_volume());
  }
  if (!is_copy_id(copy.id) || keep == copy.id ||
      (swaps && !is_copy_id(keep) && !(keep.empty() && !copy.within.empty()))) {
    return responder.respond(
        http::text_response(400, "a copy and keep are two ids of eight hexadecimal digits"));
  }
  if (swaps && refuse_if_mounted(copy.volume, responder, query_value(request, "namespace"))) {
    return;
  }
  if (const auto transfer = transfers_.find(upload);
      !upload.empty() && (transfer == transfers_.end() || !transfer->second.is_complete)) {
    return responder.respond(
        http::text_response(404, "the transfer has expired, or the agent has restarted"));
  }
  const VolumeScript script = swaps                      ? swap_of(copy)
                              : request.method == "POST" ? staging_of(copy, upload)
                                                         : removal_of_copy(copy);
  run({script.name, script.text}, script.arguments, std::move(responder), script.answer);
  transfers_.erase(upload);
}

}  // namespace synod::agent
