// --audit_log and --audit_reads of a server.
#pragma once

#include <string>

#include "platform/http/audit.h"

namespace synod::cli {

class Flags;

struct AuditFlags {
  std::string path;  // empty: into the server's log
  bool reads = false;
};
void add_audit_flags(Flags& flags, AuditFlags* into);

// The file is opened anew when it was moved aside, and is its owner's alone to read. The last lines
// are kept in the work_dir, too, if there is one.
http::Audit::Options audit_options(const AuditFlags& flags, const std::string& work_dir);

}  // namespace synod::cli
