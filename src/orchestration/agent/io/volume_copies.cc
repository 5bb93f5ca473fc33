#include "orchestration/agent/io/volume_copies.h"

#include "orchestration/agent/io/commit_volume.sh.h"
#include "orchestration/agent/io/host_directory.sh.h"
#include "orchestration/agent/io/volume_copies.sh.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/containerizer/volumes/superseded.h"

namespace synod::agent {
namespace {

// A file's name has at most 255 bytes.
constexpr std::size_t copy_stem_size_max = 230;

bool is_of_host(const VolumeCopy& copy) { return copy.volume.starts_with('/'); }

// Of a host directory only the suffix, because its copies may lie inside it.
std::string copy_name(const VolumeCopy& copy, const std::string& id) {
  std::string stem = is_of_host(copy) ? "" : copy.volume;
  if (const std::size_t name = stem.rfind('/') + 1; stem.size() - name > copy_stem_size_max) {
    stem = stem.substr(0, name + 160) + access::to_hex(access::sha256(stem));
  }
  return id.empty() ? "" : stem + std::string(containerizer::set_aside_mark) + id;
}

VolumeScript call_of(const char* name, const VolumeCopy& copy,
                     const std::vector<std::string>& more) {
  VolumeScript script{name,
                      std::string(host_directory_sh) + "commit() (" + commit_volume_sh + ")" +
                          volume_copies_sh + name + (is_of_host(copy) ? "_directory" : "_volume") +
                          " \"$@\"",
                      {copy.volume}};
  if (is_of_host(copy)) {
    script.arguments.push_back(copy.within);
  }
  script.arguments.push_back(copy_name(copy, copy.id));
  script.arguments.append_range(more);
  return script;
}

}  // namespace

VolumeScript staging_of(const VolumeCopy& copy, const std::string& upload) {
  return call_of("stage", copy, {upload.empty() ? "" : upload_path(copy.volume, upload)});
}

VolumeScript swap_of(const VolumeCopy& copy) {
  const auto value = [&copy](const char* name) { return query_value(copy.request, name); };
  const auto flag = [&value](const char* name) { return value(name) == "true" ? "1" : ""; };
  const bool is_named = copy.volume.starts_with("volumes/");
  VolumeScript script =
      call_of("swap", copy,
              {copy_name(copy, value("keep")), flag("exists"), flag("disown"),
               is_named ? value("namespace") : "", is_named ? flag("only_own") : "",
               copy.host.program, value("owner")});
  script.text.insert(0, "rm -f " + containerizer::superseded_note(copy.volume) + "\n");
  script.answer = [](const Bytes& output) {
    return output.empty() ? R"({"kept":false})" : R"({"kept":true})";
  };
  return script;
}

VolumeScript removal_of_copy(const VolumeCopy& copy) { return call_of("drop", copy, {}); }

}  // namespace synod::agent
