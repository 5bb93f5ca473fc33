// `synod cluster self-test`, which package/upgrade-node runs: a real task on this node. With `--as`
// the command is that task.
//
// Source  docs/decisions/nodes.md.
#pragma once

#include <string>
#include <vector>

namespace synod::cli {

// Exits with 0 also if the node can take no task, and then says so.
int self_test_main(const std::vector<std::string>& arguments);

}  // namespace synod::cli
