// Whether this master can decrypt the cluster's secrets, with its key file as it is now.
//
// Source   docs/secrets.md.
#pragma once

#include <vector>

#include "orchestration/master/views/notices.h"

namespace synod::master {

// Empty if it can.
std::vector<Notice> secrets_key_notices(const NoticeFacts& facts);

}  // namespace synod::master
