#include "orchestration/agent/images/layer_remover.h"

#include <algorithm>
#include <utility>

#include "orchestration/agent/images/remove_layers.sh.h"

namespace synod::agent {

void LayerRemover::set_deleted(std::set<std::string> deleted) {
  if (deleted == deleted_) {
    return;
  }
  deleted_ = std::move(deleted);
  retry_.reset();
  if (program_ == nullptr) {
    run(Duration::millis(500));
  }
}

// `pause`: before the next try.
void LayerRemover::run(Duration pause) {
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", remove_layers_sh, "remove_layers", store_ + "/kept"};
  spec.argv.append_range(deleted_);
  spec.env = environment_;
  spec.directory = store_ + "/layer-removal";
  program_ = std::make_unique<Program>(ports_, std::move(spec),
                                       [this, pause, tried = deleted_](const ProgramEnd& end) {
                                         const auto over = std::move(program_);
                                         if (!end.well() || tried != deleted_) {
                                           ports_.lane.after(pause, retry_.wrap([this, pause] {
                                             run(std::min(pause * 2, Duration::seconds(10)));
                                           }));
                                         }
                                       });
}

}  // namespace synod::agent
