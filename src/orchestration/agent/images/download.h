// download/ of a pull: an OCI layout with the registry's own bytes. skopeo skips a blob that is
// there, so the blobs of all stored images get empty stand-ins before the manifest is known.
//
// Source   docs/decisions/agent.md.
// Threads  The journal Lane's business.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "platform/json/value.h"
#include "platform/ports/disk.h"

namespace synod::agent {

inline constexpr char download_blobs[] = "download/blobs/sha256";
inline constexpr char download_digest_file[] = "digest";

struct Manifest {
  std::string digest;
  std::string text;
};

// `directory`: the pull's, beside the store's `images`.
Status add_stand_ins(ports::Disk& disk, const std::string& directory);

// Of the last download that succeeded.
Result<Manifest> downloaded_manifest(ports::Disk& disk, const std::string& directory);

// Of a download that has all its blobs: the manifest that its digest names, and if that is an
// index also the one for this machine.
Result<std::vector<Manifest>> downloaded_manifests(ports::Disk& disk, const std::string& directory);

// Begins image/source, which keep_blobs.sh completes. The first one has the image's digest.
Status keep_manifests(ports::Disk& disk, const std::string& directory,
                      const std::vector<Manifest>& manifests);

// Those of blobs above the `stored` layers: another image has them on another base. True if there
// were any.
Result<bool> remove_wrong_stand_ins(ports::Disk& disk, const std::string& directory,
                                    const json::Value& manifest, std::size_t stored);

// Makes `download_blobs` a source of skopeo's `dir:` transport. What needs no conversion moves into
// the pull's layout.
Status finish_download(ports::Disk& disk, const std::string& directory,
                       const std::string& manifest);

}  // namespace synod::agent
