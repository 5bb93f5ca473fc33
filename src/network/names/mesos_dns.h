// The HTTP API of Mesos-DNS, for programs that read it. Answers are those of DNS (dns/answers.h).
//
// Source   Mesos-DNS 0.9, "HTTP interface".
// Threads  Confined to the Lane of the Directory, which outlives the answers.
#pragma once

#include <string>

#include "network/names/directory.h"
#include "platform/http/long_answer.h"

namespace synod::names {

// Of "web-shop.marathon.mesos", with or without a dot at the end.
http::MoreText mesos_dns_hosts(const Directory& directory, const std::string& host);
// Of "_web-shop._tcp.marathon.mesos".
http::MoreText mesos_dns_services(const Directory& directory, const std::string& service);
// Everything, by framework.
http::MoreText mesos_dns_enumeration(const Directory& directory);

}  // namespace synod::names
