#include "orchestration/agent/io/volume_api.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/agent/io/commit_volume.sh.h"
#include "orchestration/agent/io/host_directory.sh.h"
#include "orchestration/agent/io/list_volumes.sh.h"
#include "orchestration/agent/io/replicated_volume.sh.h"
#include "orchestration/agent/io/volume_owners.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/userns/id_map.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::agent {
namespace {

constexpr std::string_view named_prefix = "volumes/";
constexpr std::size_t transfers_max = 1000;
// An upload waits for the others of its restore, and for its app to stop.
constexpr Duration transfer_idle_max = Duration::seconds(std::int64_t{6} * 3600);

// All scripts run in the work directory.

// $1 the volume, $2 the highest exit status that counts as success: 1 is "files have changed".
// $3 the name of its index, if it is copied in two passes, $4 this program, $5 their folder.
constexpr char download_script[] = R"sh(
case $3 in '' | *[!0-9a-f-]*) ;; *)
  (umask 077 && mkdir -p -- "$5") || exit
  find "$5" -type f -mmin +1500 -delete
  [ "$2" = 0 ] || exec "$4" export-volume live "$1" "$5/$3"
  [ ! -e "$5/$3" ] || exec "$4" export-volume changes "$1" "$5/$3"
esac
tar --create --file=- --numeric-owner --sparse --xattrs --acls --one-file-system \
  --directory="$1" . || [ $? -le "$2" ]
)sh";

// $1 where it is unpacked, $2 set if no other upload can be there, $3 the user who gets the files,
// $4 set if that applies only to the files of the archive's own user. An agent that is not root
// runs all tasks as itself. $5 set if a team has made the archive: it keeps nothing by which a task
// could gain privileges. The users of a user namespace stay apart if the new owner has one too.
// $6 set if it has, and the archive is from a host: its users become those of the namespace.
// Before Linux 5.19 its containers run without one.
constexpr char upload_script[] = R"sh(
[ -z "$2" ] || rm -rf --one-file-system volumes/.upload-* persistent/*/.upload-*
(umask 066 && mkdir -p -- "${1%/*}") && mkdir -m 700 -- "$1" &&
  tar --extract --file=- --numeric-owner --preserve-permissions --xattrs \
    --xattrs-include="${5:+user.}*" --acls --directory="$1" && cat >/dev/null || exit
if [ -n "$5" ]; then
  find "$1" \( -type b -o -type c \) -delete -o -type f -perm /6000 -exec chmod ug-s -- {} + || exit
fi
if [ -n "$3" ] && [ "$(id -u)" = 0 ]; then
  case $3 in
    *:*) user=${3%:*} group=${3#*:} ;;
    *[!0-9]*) user=$(id -u -- "$3") && group=$(id -g -- "$3") || exit ;;
    *) user=$3 group=$(id -g -- "$3" 2>/dev/null || echo "$3") ;;
  esac
  only=${4:+-uid $(stat -c %u -- "$1")}
  if ! is_mapped "$(stat -c %u -- "$1")" "$user"; then
    # Drops the ACL, which names the users of the former team.
    mkdir -- "$1.mode" && chmod --reference="$1" -- "$1.mode" &&
      cp -rT --preserve=mode -- "$1.mode" "$1" && rmdir -- "$1.mode" || exit
  fi
  holder=$(readlink "meta/id_ranges/$base")
  if [ -n "$6" ] && [ "${holder:-$user}" = "$user" ] &&
    { [ -n "$holder" ] || printf '5.19\n%s\n' "$(uname -r)" | sort -CV; }; then
    shift_owners "$1" "$user" "$group" 65536
  elif [ -z "$4" ] && [ "$holder" = "$user" ]; then
    shift_owners "$1" "$user" "$group" 0
  else
    find "$1" $only ! -uid "$user" ! \( -uid "+$base" -uid "-$((base + 65536))" \) \
      -exec chown -h -- "+$user:+$group" {} +
  fi || exit
fi
sync -f -- "$1"
)sh";

constexpr char remove_script[] = R"sh(
remove_if_replicated "$1"
rm -rf --one-file-system -- "$1" &&
  rm -f -- "meta/volume_namespaces/${1#volumes/}" "meta/volume_owners/${1#volumes/}" \
    "meta/volume_projects/${1#volumes/}"
)sh";

// Follows a removal. A task may then create the volume again, whatever its scheduler expects.
constexpr char note_removal_script[] = R"sh(
[ $? = 0 ] || exit 1
if [ "${1%/*}" = volumes ] && [ ! -e "$1" ] && mkdir -p meta/volumes_removed; then
  find meta/volumes_removed -type f -mtime +30 -delete
  touch -- "meta/volumes_removed/${1#*/}" || true
fi
)sh";

std::string upload_path(const std::string& volume, const std::string& id) {
  return (volume.starts_with('/') ? "volumes" : volume.substr(0, volume.rfind('/'))) + "/.upload-" +
         id;
}

bool is_host_directory(const std::string& path, const std::string& within) {
  return path.size() > 1 && path == access::place_of_app(path) && within.starts_with('/') &&
         access::is_within(path, within) &&
         path.find_first_of(std::string("\n\0", 2)) == std::string::npos;
}

std::string download_from(const std::string& within) {
  return within.empty()
             ? download_script
             : host_directory_sh + ("enter_source \"$1\" " + containerizer::quoted(within)) +
                   "\nshift\nset -- . \"$@\"\n(" + download_script + ")";
}

std::string volumes_document(const Bytes& output) {
  json::Value volumes = json::Value::array();
  const auto fields = text::split(output, '\0');
  for (std::size_t i = 0; i + 5 < fields.size(); i += 6) {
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
  return json::to_string(json::Value::object({{"volumes", std::move(volumes)}}));
}

std::string query_value(const http::Request& request, const char* name) {
  const auto found = request.query.find(name);
  return found == request.query.end() ? "" : found->second;
}

http::Response not_a_volume() {
  return http::text_response(400, "volume must be volumes/NAME or persistent/ROLE/ID");
}

}  // namespace

bool is_volume_path(const std::string& path) {
  const auto parts = text::split(path, '/');
  const bool has_shape = (parts.size() == 2 && parts.front() == "volumes") ||
                         (parts.size() == 3 && parts.front() == "persistent");
  return has_shape && path.find('\0') == std::string::npos &&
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
  on("DELETE", "/synod/v1/volumes", &VolumeApi::remove);
  on("POST", "/synod/v1/volumes/transfers", &VolumeApi::begin);
  on("POST", "/synod/v1/volumes/transfers/{id}", &VolumeApi::exchange);
  on("PUT", "/synod/v1/volumes/transfers/{id}", &VolumeApi::commit);
  on("DELETE", "/synod/v1/volumes/transfers/{id}", &VolumeApi::abort);
}

Result<std::unique_ptr<PipedProgram>> VolumeApi::start(const Script& script,
                                                       const std::vector<std::string>& arguments,
                                                       PipedProgram::Direction direction) {
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", std::string(replicated_volume_sh) + script.text,
               std::string("volume-") + script.name};
  spec.argv.insert(spec.argv.end(), arguments.begin(), arguments.end());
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
  if (!program.ok()) {
    respond(http::text_response(500, program.error().message));
    return;
  }
  const std::uint64_t number = ++scripts_started_;
  scripts_[number] = *std::move(program);
  scripts_[number]->read([this, number, respond, answer](const Result<Bytes>& output) {
    if (!output.ok()) {
      respond(http::text_response(500, output.error().message));
    } else if (output->size() >= PipedProgram::piece_size_bytes) {
      respond(http::text_response(500, "this agent has too many volumes to list"));
    } else {
      respond(http::json_response(200, answer ? answer(*output) : "{}"));
    }
    scripts_.erase(number);
  });
}

bool VolumeApi::refuse_if_mounted(const std::string& volume, http::Responder& responder) const {
  const std::string name = volume.substr(volume.rfind('/') + 1);
  const bool is_mounted =
      volume.starts_with(named_prefix) ? host_.is_mounted(name) : host_.is_held(name);
  if (is_mounted) {
    responder.respond(http::text_response(409, "a running task uses the volume " + name));
  }
  return is_mounted;
}

void VolumeApi::list(const http::Request& request, http::Responder responder) {
  run({"list", list_volumes_sh}, {query_value(request, "sizes")}, std::move(responder),
      volumes_document);
}

void VolumeApi::remove(const http::Request& request, http::Responder responder) {
  const std::string volume = query_value(request, "volume");
  if (!is_volume_path(volume)) {
    responder.respond(not_a_volume());
  } else if (!volume.starts_with(named_prefix) && !containerizer::is_seed(volume) &&
             volume.find(containerizer::set_aside_mark) == std::string::npos) {
    responder.respond(
        http::text_response(409, "a persistent volume is deleted with its reservation"));
  } else if (!refuse_if_mounted(volume, responder)) {
    if (const std::string group = query_value(request, "group"); !group.empty()) {
      run({"remove-owned", std::string(remove_owned_script) + note_removal_script}, {volume, group},
          std::move(responder), owned_removal_document);
    } else if (query_value(request, "known") == "true") {  // to the scheduler's catalog
      run({"remove", remove_script}, {volume}, std::move(responder));
    } else {
      run({"remove", std::string(remove_script) + note_removal_script}, {volume},
          std::move(responder));
    }
  }
}

void VolumeApi::begin(const http::Request& request, http::Responder responder) {
  Transfer transfer;
  transfer.volume = query_value(request, "volume");
  const std::string mode = query_value(request, "mode");
  transfer.is_upload = mode == "upload";
  transfer.within = query_value(request, "within");
  if (transfer.within.empty() ? !is_volume_path(transfer.volume)
                              : !is_host_directory(transfer.volume, transfer.within)) {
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
  if (mode == "download" && refuse_if_mounted(transfer.volume, responder)) {
    return;
  }
  const std::string id = to_string(lane_.entropy().uuid());
  const bool is_alone = transfers_.empty() && scripts_.empty();
  const std::string owner = transfer.is_upload ? query_value(request, "owner") : "";
  const bool is_untrusted = query_value(request, "untrusted") == "true";
  const std::string upload = std::string(containerizer::id_map_script) + upload_script;
  auto program =
      transfer.is_upload
          ? start({"upload", upload},
                  {upload_path(transfer.volume, id), is_alone ? "1" : "", owner,
                   query_value(request, "keep_other_users") == "true" ? "1" : "",
                   is_untrusted ? "1" : "", query_value(request, "map_users") == "true" ? "1" : ""},
                  PipedProgram::Direction::writes_input)
          : start({"download", download_from(transfer.within)},
                  {transfer.volume, mode == "live" ? "1" : "0", query_value(request, "index"),
                   host_.program, host_.work_dir + "/meta/volume_indexes"},
                  PipedProgram::Direction::reads_output);
  if (!program.ok()) {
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
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  const auto done = [this, to, transfer, id = request.params.at("id"),
                     is_last = request.body.empty()](Result<Bytes> piece) {
    if (!piece.ok()) {
      to->respond(http::text_response(500, piece.error().message));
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
  if (transfer == nullptr || refuse_if_mounted(transfer->volume, responder)) {
    return;
  }
  if (!transfer->is_complete) {
    responder.respond(http::text_response(409, "only a complete upload can be committed"));
    return;
  }
  const std::string& id = request.params.at("id");
  const std::string& volume = transfer->volume;
  const bool is_named = volume.starts_with(named_prefix);
  const bool sets_aside =
      (is_named || containerizer::is_seed(volume)) && query_value(request, "set_aside") == "true";
  commits_[id] = http::text_response(503, "the commit is under way");
  lane_.after(transfer_idle_max, scope_.wrap([this, id] { commits_.erase(id); }));
  if (!transfer->within.empty()) {
    const bool replaces = query_value(request, "set_aside") == "true";
    run({"commit-directory", host_directory_sh + std::string("commit_directory \"$@\"")},
        {volume, transfer->within, upload_path(volume, id),
         replaces ? std::string(containerizer::set_aside_mark) + id.substr(0, 8) : ""},
        std::move(responder), nullptr, id);
    transfers_.erase(id);
    return;
  }
  run({"commit", commit_volume_sh},
      {upload_path(volume, id), volume, is_named ? query_value(request, "namespace") : "",
       sets_aside ? volume + std::string(containerizer::set_aside_mark) + id.substr(0, 8) : "",
       is_named && query_value(request, "only_own") == "true" ? "1" : "", host_.program,
       is_named ? query_value(request, "owner") : ""},
      std::move(responder), nullptr, id);
  transfers_.erase(id);
}

void VolumeApi::abort(const http::Request& request, http::Responder responder) {
  if (const Transfer* transfer = transfer_of(request, responder)) {
    const std::string upload = upload_path(transfer->volume, request.params.at("id"));
    transfers_.erase(request.params.at("id"));
    run({"remove", remove_script}, {upload}, std::move(responder));
  }
}

}  // namespace synod::agent
