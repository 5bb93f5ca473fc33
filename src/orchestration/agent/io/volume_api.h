// /synod/v1/volumes of an agent: its volumes are listed, read and written as tar archives, and
// deleted. The app scheduler is the client.
//
// Invariants  V1 an upload is unpacked beside its volume and flushed. Only a commit or a swap,
// which
//                are requests of their own, replace the volume.
//             V2 a staged copy outlives this process, and its swap may be repeated.
// Source      docs/formats/volumes.md.
// Threads     Confined to the main Lane; programs do the work on the disk.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/io/piped_program.h"
#include "platform/http/router.h"
#include "platform/ports/scope.h"

namespace synod::agent {

// "volumes/NAME" or "persistent/ROLE/ID".
bool is_volume_path(const std::string& path);

class VolumeApi {
 public:
  struct Host {
    std::string work_dir;
    std::string program;                             // this binary
    std::map<std::string, std::string> environment;  // of the programs
    // Why the caller may not handle the data of all volumes.
    std::function<std::optional<std::string>(const http::Request&)> refusal;
    // Whether a task that has not ended mounts the named volume.
    std::function<bool(const std::string& name)> is_mounted;
    // Likewise of the persistent volume with this id.
    std::function<bool(const std::string& id)> is_held;
    // Whether all tasks that name the volume are of other namespaces, and have not started.
    std::function<bool(const std::string& name, const std::string& name_space)> is_only_asked_for;
    // Why the namespace may not add a piece to this upload of the volume; empty if it may.
    std::function<std::string(const std::string& name_space, const std::string& upload,
                              const std::string& volume)>
        admit_upload;
  };

  VolumeApi(ports::Lane& lane, ports::Processes& processes, Host host)
      : lane_(lane), processes_(processes), host_(std::move(host)) {}

  void serve(http::Router& router);

 private:
  struct Script {
    const char* name;  // its $0 is "volume-NAME"
    std::string text;
  };
  struct Transfer {
    std::string volume;
    std::string within;  // set for a host directory: the part of its path whose links are trusted
    std::string name_space;  // that an upload counts for
    bool is_upload = false;
    bool is_complete = false;  // of an upload: it can be committed
    std::unique_ptr<PipedProgram> program;
    Instant used_at;
  };
  using Work = void (VolumeApi::*)(const http::Request&, http::Responder);

  void list(const http::Request& request, http::Responder responder);
  void note_successor(const http::Request& request, http::Responder responder);
  void remove(const http::Request& request, http::Responder responder);
  void begin(const http::Request& request, http::Responder responder);
  void exchange(const http::Request& request, http::Responder responder);
  void commit(const http::Request& request, http::Responder responder);
  void abort(const http::Request& request, http::Responder responder);
  // By its method, it stages, swaps or drops a copy.
  void handle_copy(const http::Request& request, http::Responder responder);

  // nullptr: the request was answered.
  Transfer* transfer_of(const http::Request& request, http::Responder& responder);
  bool refuse_if_mounted(const std::string& volume, http::Responder& responder,
                         const std::string& name_space = {}) const;
  Result<std::unique_ptr<PipedProgram>> start(const Script& script,
                                              const std::vector<std::string>& arguments,
                                              PipedProgram::Direction direction);
  // Runs the script to its end, and answers with what `answer` makes of its output.
  void run(const Script& script, const std::vector<std::string>& arguments,
           http::Responder responder,
           const std::function<std::string(const Bytes&)>& answer = nullptr,
           const std::string& commit = "");
  void expire_later(const std::string& id);

  ports::Lane& lane_;
  ports::Processes& processes_;
  const Host host_;
  std::map<std::string, Transfer> transfers_;
  std::map<std::string, http::Response> commits_;  // their answers, by the id of the transfer
  std::map<std::uint64_t, std::unique_ptr<PipedProgram>> scripts_;
  std::uint64_t scripts_started_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::agent
