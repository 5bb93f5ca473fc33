// `synod join` and `synod up`, for `synod cluster restore`, which ends as one of them.
#pragma once

#include <string>
#include <vector>

namespace synod::cli {

int join_main(const std::vector<std::string>& arguments);
int up_main(const std::vector<std::string>& arguments);

}  // namespace synod::cli
