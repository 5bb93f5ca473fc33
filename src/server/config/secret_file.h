// Files that hold one secret on their first line, for one user alone.
//
//   the super user's login    made by `synod join --first`, for who adds or removes coordinators
//   the registry's login      `login=FILE` of zk://...: what masters and schedulers show
#pragma once

#include <string>

#include "coordination/zkclient/connect_string.h"
#include "platform/base/result.h"

namespace synod::cli {

// Empty if the file is not there or not for us.
std::string read_secret(const std::string& path);
// Replaces the file. Without a user it stays ours.
Status write_secret(const std::string& path, const std::string& secret,
                    const std::string& user = "");

// Replaces the content in one step, durably. Owner, group and mode stay, and so does a link to it.
Status replace_private_file(const std::string& path, const std::string& text);

// The login that connect.login_path names, for a server that writes. What stands before the @ of
// zk://... counts more. Errors name the file.
Status take_login(zkclient::ConnectString* connect);

}  // namespace synod::cli
