// Where a machine keeps what secrets need: the file with the key of the masters, and a folder in
// memory for the files that an agent gives its tasks.
//
// Source  docs/secrets.md.
#pragma once

#include <string>

#include "platform/access/secrets.h"
#include "platform/base/result.h"

namespace synod::cli {

// In the folder of a cluster that `synod up` has made.
inline std::string secrets_key_in(const std::string& directory) {
  return directory + "/secrets.key";
}

// The keys in the file. It must belong to its reader alone (mode 0600): others would read every
// secret that they find in a backup.
Result<access::SecretKeys> read_secrets_key(const std::string& path);
// Makes the file, with a key of chance, if there is none. `user`: whose it becomes; empty: ours.
Status make_secrets_key(const std::string& path, const std::string& user = "");
// The first key of a cluster that `synod join --first` begins: made of its super user's login.
Bytes joined_secrets_key(const std::string& super);
// That one, before any that are there.
Status put_joined_secrets_key(const std::string& path, const std::string& super,
                              const std::string& user);
// Begins a rotation: a new key before those that are there, and a comment that says since when.
Status add_secrets_key(const std::string& path, const std::string& when);
// What that comment says; "": no rotation is in progress. The number of keys does not tell.
std::string rotation_started(const std::string& path);
// The first one alone stays.
Status drop_former_keys(const std::string& path);

// On the first file system in memory that this machine has; "": it has none.
std::string folder_in_memory(const std::string& work_dir, bool is_root);

}  // namespace synod::cli
