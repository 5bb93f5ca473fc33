// An image as a stack of unpacked layers, which images share. A layer is named by its digest and
// those of all layers below it, since what it unpacks to depends on them.
//
// Source   OCI image-spec 1.0; docs/formats/provisioner.md.
// Threads  Functions with a Disk belong on the journal Lane.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"
#include "platform/ports/disk.h"

namespace synod::agent {

// Mount options must fit into a page. The top one takes all further layers of a manifest.
inline constexpr std::size_t stacked_layers_max = 32;

// From the bottom up, as `digests` are.
std::vector<std::string> layer_names(const std::vector<std::string>& digests);

Status write_layout_file(ports::Disk& disk, const std::string& path, const std::string& text);

// Adds to a pull's layout one image for each of `names`, which holds only that layer.
Status split_image(ports::Disk& disk, const std::string& directory, const json::Value& manifest,
                   const json::Value& config, const std::vector<std::string>& names);

// Runs in the pull's directory. Unpacks all but the lowest `stored` layers into new/NAME, and
// copies the image's passwd and group into image/.
std::vector<std::string> unpack_program(const std::vector<std::string>& names, std::size_t stored,
                                        const std::string& architecture,
                                        const std::string& program);
// Its exit code if neither this machine nor an emulator can run any program of the image.
inline constexpr int exit_wrong_architecture = 86;

// Moves what a pull has unpacked into `store`, unless another pull was faster.
Status store_layers(ports::Disk& disk, const std::string& directory, const std::string& store);

// Of an image's directory; none if release 0.5.0 unpacked it, into `rootfs`.
std::vector<std::string> layers_of_image(ports::Disk& disk, const std::string& directory);

}  // namespace synod::agent
