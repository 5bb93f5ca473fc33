// ports::Kerberos by MIT's libraries, which are loaded when the first server asks for them: few do,
// and every start of an executor would pay for them.
#pragma once

#include <memory>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/kerberos.h"

namespace synod::machine {

// Logins to `principal` ("zookeeper/host@REALM"; "*": any) by its key in the file `keytab`.
// `worker`: where they are worked on; it may wait for disks. Errors: there is no such key, or no
// library. Logins may outlive it.
Result<std::unique_ptr<ports::Kerberos>> make_kerberos(ports::Lane& worker,
                                                       const std::string& keytab,
                                                       const std::string& principal);

}  // namespace synod::machine
