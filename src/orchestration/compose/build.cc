#include "orchestration/compose/build.h"

#include "orchestration/compose/service.h"

namespace synod::compose {

std::vector<std::string> build_flags(const Project& project, const Node& build) {
  // Only Docker's format keeps HEALTHCHECK and SHELL.
  std::vector<std::string> flags = {"--format=docker", "--layers"};
  const std::string& network = build["network"].text;
  flags.push_back("--network=" + (network.empty() || network == "default" ? "host" : network));
  for (const auto& [key, flag] :
       {std::pair("args", "--build-arg="), std::pair("labels", "--label="),
        std::pair("additional_contexts", "--build-context=")}) {
    for (const Node& entry : build[key].children) {
      if (entry.is_scalar()) {
        flags.push_back(flag + entry.key + "=" + entry.text);
      }
    }
  }
  for (const Node& key : build["ssh"].children) {
    flags.push_back("--ssh=" + key.key + (key.text.empty() ? "" : "=" + key.text));
  }
  for (std::string host : texts_of(build["extra_hosts"])) {
    if (const std::size_t equals = host.find('='); equals != std::string::npos) {
      host[equals] = ':';
    }
    flags.push_back("--add-host=" + host);
  }
  for (const Node& secret : build["secrets"].children) {
    const Node& source = project.model["secrets"][secret["source"].text];
    flags.push_back("--secret=id=" + either(secret["target"], secret["source"]).text +
                    (source["file"].is_null() ? ",env=" + source["environment"].text
                                              : ",src=" + source["file"].text));
  }
  if (!build["target"].text.empty()) {
    flags.push_back("--target=" + build["target"].text);
  }
  if (!build["shm_size"].is_null()) {
    flags.push_back("--shm-size=" + build["shm_size"].text);
  }
  if (is_true(build["no_cache"])) {
    flags.emplace_back("--no-cache");
  }
  if (is_true(build["pull"])) {
    flags.emplace_back("--pull-always");
  }
  return flags;
}

}  // namespace synod::compose
