// `synod filter-layer`: internal, for agent/images/unpack_layers.sh.
#include <iostream>

#include "orchestration/containerizer/images/layer_filter.h"
#include "server/config/commands.h"
#include "server/session/session.h"

namespace synod::cli {

int filter_layer_main(const std::vector<std::string>& arguments) {
  const Status done = arguments.empty()
                          ? containerizer::filter_layer(std::cin, std::cout)
                          : Error{ErrorCode::invalid_argument, "internal; started by the agent"};
  return done ? exit_success : fail("filter-layer", done.error());
}

}  // namespace synod::cli
