// What a package, or `./dev install`, has put on this machine (package/).
#pragma once

#include <string>
#include <vector>

#include "platform/ports/disk.h"

namespace synod::cli {

inline constexpr char joined_settings_path[] = "/etc/synod/joined.conf";
inline constexpr char joined_zoo_config_path[] = "/etc/synod/joined.cfg";
// user:password of the ensemble's super user, for root; and of the registry, for masters.
inline constexpr char joined_super_path[] = "/etc/synod/joined.super";
inline constexpr char installed_secrets_key[] = "/var/lib/synod/secrets.key";
inline constexpr char joined_login_path[] = "/etc/synod/joined.login";
// In a master's work_dir: by it root comes in whatever the rights say.
inline constexpr char own_socket_name[] = "master.sock";
// The settings of a cluster that the package has begun here, and the login of which the password of
// its registry was made; for root.
inline constexpr char installed_settings_path[] = "/etc/synod/installed.conf";
inline constexpr char installed_super_path[] = "/var/lib/synod/super";
// Whom all units but the agent's run as.
inline constexpr char installed_user[] = "synod";
inline constexpr char installed_data_dir[] = "/var/lib/synod/coordinator";

// Where the units have servers keep what they need.
std::vector<std::string> installed_work_dirs();

// systemd runs here and has our units.
bool has_units(ports::Disk& disk);

// What the unit of the coordinator reads.
std::string installed_zoo_config(ports::Disk& disk);

// The cluster that the units belong to, as --zk has it; empty where nothing is installed.
std::string installed_zk(ports::Disk& disk);
// Nothing of it has ever run or joined, as far as one can see without asking.
bool is_never_started(ports::Disk& disk);
// What this machine's masters, agents and schedulers show, if they speak HTTPS: SYNOD_TLS of the
// environment, else of the settings.
std::string own_tls(ports::Disk& disk);
// What the last NAME=... of such a file says, read as systemd reads it for the units.
std::string setting_in(const std::string& text, const std::string& name);
// By which the others reach this machine's.
std::string installed_ip(ports::Disk& disk);

}  // namespace synod::cli
