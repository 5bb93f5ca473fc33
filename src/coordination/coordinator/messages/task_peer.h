// How a connection whose task is known looks to the servers of each protocol: the task's app stands
// in place of a certificate's subject, and the token's expiry in place of the certificate's.
//
// No certificate has such a subject: RFC 2253 begins with the name of an attribute.
#pragma once

#include <string>
#include <string_view>

#include "platform/ports/stream.h"

namespace synod::coordinator {

// "/shop/web"; empty: it is not a task.
inline std::string_view task_of(const ports::Peer& peer) {
  return peer.certificate_subject.starts_with('/') ? std::string_view(peer.certificate_subject)
                                                   : std::string_view();
}

// "/shop" of "/shop/web".
inline std::string_view namespace_of(std::string_view app) {
  return app.substr(0, app.find('/', 1));
}

}  // namespace synod::coordinator
