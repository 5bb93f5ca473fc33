// The rules as they are stored: one JSON document for each name, token and place.
//
//   state            {"format":1,"state":"on","local":"owner"}
//   names/ann        {"format":1,"groups":["shop"],"password":"scrypt:..."}
//   provider         platform/access/provider.h
//   tokens/HASH      {"format":1,"name":"ci","until":MS,"made":MS,"by":"olga","only":{...},
//                    "parent":{...}}
//   places/:shop:web
//   {"format":1,"grants":[{"who":"@shop","right":"change","until":MS,"why":"","by":"olga"}]} key
//   the bytes with which servers vouch for callers
//
// Source   docs/formats/rights.md.
// Purity   Functions of their arguments.
#pragma once

#include <string>
#include <string_view>

#include "platform/access/rights.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::access {

// The name of a place's record: ":shop:web" for "/shop/web", ":" for "/". No place has a colon.
std::string node_of_place(std::string_view place);

std::string record_of_state(State state, const std::string& local);
std::string record_of(const Name& name);
std::string record_of(const Token& token);
// Book::revoked_certificates.
inline constexpr char revoked_certificates_node[] = "revoked_certificates";
std::string record_of_revoked(const std::map<std::string, std::int64_t>& certificates);
std::string record_of(const std::vector<Grant>& grants);

// Takes what one node holds. If that cannot be read, what the book had there counts for nothing any
// more, all else stays, and the reason comes back.
Status take_record(Book* book, std::string_view node, ByteView data);
void drop_record(Book* book, std::string_view node);

// Empty members are left out.
json::Value to_json(const Authentication& shown);
Authentication authentication_from(const json::Value& json);

// As answers tell it, and as it is stored in a list.
json::Value to_json(const Grant& grant);
// Of {"who","right","place","until","why"}; `place` if it names none.
Result<Grant> grant_from_json(const json::Value& json, std::string_view place);

}  // namespace synod::access
