// A certificate's subject as text, letter by letter as Java writes it: ACLs of scheme x509 that
// were set on Apache ZooKeeper must fit.
//
// Source  RFC 2253 as java.security's X500Principal.getName() has it: names for CN, C, L, ST, O,
//         OU, STREET, DC and UID alone, others (an e-mail address) by number with the value's DER.
#pragma once

#include <string>

struct X509_name_st;

namespace synod::machine {

std::string subject_text(const X509_name_st* name);

}  // namespace synod::machine
