// What differs between an agent's named volumes, its reserved ones and a project's directories.
// Each answers with a script, which VolumeApi runs in the work directory.
//
// Source  docs/formats/volumes.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/agent/io/volume_api.h"

namespace synod::agent {

struct VolumeScript {
  const char* name = "";
  std::string text;
  std::vector<std::string> arguments;
  std::function<std::string(const Bytes&)> answer = nullptr;  // makes JSON of its output
};

// A step of a transfer.
struct VolumeCopy {
  const VolumeApi::Host& host;
  const http::Request& request;
  std::string volume;
  std::string within;
  std::string id;
};

class VolumeDriver {
 public:
  virtual ~VolumeDriver() = default;

  virtual bool accepts(const std::string& volume, const std::string& within) const;
  virtual bool is_in_use(const VolumeApi::Host& host, const std::string& name) const = 0;
  virtual VolumeScript download(const VolumeCopy& copy) const;
  // Puts a complete upload in the volume's place.
  virtual VolumeScript commit(const VolumeCopy& copy) const = 0;
  // An error says why it is not deleted.
  virtual Result<VolumeScript> remove(const std::string& volume,
                                      const http::Request& request) const;
};

const VolumeDriver& driver_of(const std::string& volume);

std::string upload_path(const std::string& volume, const std::string& id);
// `is_alone`: whatever other uploads lie on the disk are abandoned.
VolumeScript upload_of(const VolumeCopy& copy, bool is_alone);
VolumeScript removal_of_upload(const std::string& volume, const std::string& id);

// Empty if it is missing.
std::string query_value(const http::Request& request, const char* name);

}  // namespace synod::agent
