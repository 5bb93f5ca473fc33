// Names in ACLs that nobody can ever have: x509:alice is no subject of a certificate, sasl:a@B@C
// no user. A node with such a list locks out its author.
//
// Judged here and not where writes are applied: the name is made empty, which all rules refuse with
// INVALIDACL in its place, in that part of a multi. So logs mean what they meant, servers of older
// releases agree, and nodes that have such a list keep it.
//
// Source  Apache ZooKeeper 3.10.0: X509AuthenticationProvider.isValid, SASLAuthenticationProvider
//         and KerberosName.
#pragma once

#include <string_view>

#include "coordination/zkwire/records.h"

namespace synod::coordinator {

// A distinguished name: NAME=VALUE,... with commas, quotation marks and backslashes as in RFC 2253.
bool is_subject(std::string_view id);
// user, user/host, user@REALM or user/host@REALM.
bool is_login(std::string_view id);

// In a create, a setACL or the parts of a multi.
void empty_impossible_names(zkwire::Request& request);

}  // namespace synod::coordinator
