// What programs in a sandbox need to ask the agent by xDS what runs where: a file for gRPC's own
// clients, and one that starts an Envoy.
//
// Source   github.com/grpc/grpc, doc/grpc_xds_bootstrap_format.md; envoy.config.bootstrap.v3.
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace synod::containerizer {

struct Options;
struct Plan;
struct Request;

// Where the agent answers ADS, and where its machine stands.
struct Mesh {
  std::uint16_t port = 0;  // 0: nowhere
  std::string region = {};
  std::string zone = {};
  // In memory: where each container has a folder for its certificate. Empty: none has one.
  std::string identities = {};
};

// The files of a task's certificate, in the folder that SYNOD_IDENTITY names.
inline constexpr char certificate_file[] = "cert.pem";
inline constexpr char key_file[] = "key.pem";
inline constexpr char authority_file[] = "ca.pem";
// That folder, in a container with an image.
inline constexpr char identity_in_image[] = "/run/synod-certificates";

// The same as the agent sees it: below one of the container's own, which the others cannot enter.
std::string identity_folder(const Mesh& mesh, const std::string& container_id);

// By which a program shows the agent of which task it is, when it reports its calls. `key`: that of
// the executors' tokens.
std::string mesh_proof(const std::string& key, const std::string& task_id);

// Adds the files to the plan of a command, and to its process where they are. Precondition: what
// the process finds in its environment otherwise is there.
void add_mesh(const Options& options, const Request& request, Plan& plan);

// GRPC_XDS_BOOTSTRAP, SYNOD_ENVOY and SYNOD_IDENTITY, for whoever sees the folders there.
std::map<std::string, std::string> mesh_environment(const Mesh& mesh, const std::string& sandbox,
                                                    const std::string& identity);

}  // namespace synod::containerizer
