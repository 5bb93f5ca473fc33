// Objects of the content store as a container mounts them: read-only, or as a volume's first files.
//
// Source  docs/formats/content.md.
// Purity  Functions of their arguments.
#pragma once

#include <string>

#include "orchestration/containerizer/container.h"

namespace synod::containerizer {

// Has a directory for each namespace.
std::string content_directory(const std::string& work_dir);
// Says what the volume was filled from.
std::string seed_record(const std::string& work_dir, const std::string& volume);

// Sets the sources of its mounts. Precondition: its user is chosen.
void locate_content(const std::string& work_dir, Container& container);
// Lines of its preparation, for after its volumes exist.
std::string unpacked_content(const Container& container, const std::string& work_dir);

// The shell functions of read_object.sh.
std::string object_reader_script();
// Prints the fingerprint of the directory $1, or of its entry $2.
std::string fingerprint_script();
// Prints "unchanged" or "changed" for the volume $1 with the record $2, and then the fingerprint
// of what it was filled from. If the volume has the fingerprint $3, that is recorded first.
std::string seed_state_script();

}  // namespace synod::containerizer
