// POST /synod/v1/volumes of an agent: running tasks that 0.8.0 has started get what a start now
// gives them. Their image's volumes become lasting ones, and their mount points are noted.
//
// Source   docs/formats/volumes.md.
// Threads  Confined to the main Lane.
#pragma once

#include <memory>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/io/volume_api.h"
#include "platform/ports/disk.h"

namespace synod::agent {

class VolumeAdoption {
 public:
  VolumeAdoption(ports::Lane& lane, ports::Processes& processes, ports::Disk& disk,
                 VolumeApi::Host host)
      : lane_(lane), processes_(processes), disk_(disk), host_(std::move(host)) {}

  void adopt(const core::Core& core, const http::Request& request, http::Responder responder);

 private:
  std::string lines_for(const core::Core& core, const core::Task& task,
                        const json::Value& holder) const;

  ports::Lane& lane_;
  ports::Processes& processes_;
  ports::Disk& disk_;
  const VolumeApi::Host host_;
  std::unique_ptr<PipedProgram> script_;
};

}  // namespace synod::agent
