// Changes of the rights, as plans for the Keeper: each looks at the rules of the moment, and says
// what to write or why not.
//
// Threads  plain functions of their arguments.
#pragma once

#include <cstdint>
#include <string>

#include "orchestration/rights/keeper.h"
#include "platform/access/rights.h"

namespace synod::rights {

// Who asks for a change, and when.
struct Asker {
  access::Who who;
  bool is_open = false;  // the server lets them: rights are open, or they own "/"
  std::int64_t now_ms = 0;
};

// `who` as a grant may name them: "ann", "@shop", "/shop/web", "known", "anyone".
Status check_whom(const std::string& who);
Status check_place(const std::string& place);
Status check_life(std::uint64_t token_life_ms);

// Switches rights on, off, or to a rehearsal. `admin`: gets `own /`, unless it is "".
// `local`: to whom of its machines' users the cluster is open without rights; "": as before.
Plan to_state(access::State state, std::string admin, std::string token_hash,
              std::int64_t token_until_ms, Asker asker, std::string local = "");
Plan to_grant(access::Grant grant, Asker asker);
Plan to_revoke(std::string who, std::string place, Asker asker);
// `value.subject`, if there is one, is the `sub` of the provider's account to link the name to.
Plan to_name(std::string name, access::Name value, Asker asker);
// `record`: as platform/access/password.h keeps it. `verified`: the fingerprint
// (platform/access/validity.h) of the old password, if the asker has just shown that.
Plan to_password(std::string name, std::string record, Asker asker, std::string verified = "");
// Whether they must show their password to change it.
bool needs_old_password(const access::Book& book, const access::Who& who);
// The same password at today's cost, unless it was changed meanwhile.
Plan to_rehash(std::string name, std::string outdated, std::string current);
// The name that this account of the provider has here; "": none yet.
std::string linked_name(const access::Book& book, const access::Person& person);
// Somebody has logged in by the provider: nothing is written if that is known already.
Plan to_person(access::Person person, std::int64_t now_ms);
// nullopt: nobody logs in by one any more.
Plan to_provider(std::optional<access::Provider> provider, Asker asker);
Status check_password(const std::string& password);
// Ends the session, and whatever descends from it.
Plan to_log_out(access::Authentication session, std::int64_t now_ms);
Plan to_forget(std::string name, Asker asker);
// It becomes a child of the asker's credential (platform/access/validity.h).
Plan to_add_token(std::string hash, access::Token token, Asker asker);
// Ends what certificates of this name, issued up to that second, have created or would create.
Plan to_revoke_certificates(std::string name, std::int64_t second);
// The credentials of a restored backup count again.
Plan to_confirm_credentials();
// Whether it belongs to a service account within the asker's paths, who may list and revoke it.
bool is_team_token(const Asker& asker, const access::Book& book, const access::Token& token);
// Replaces Book::key (platform/access/cluster_key.h).
Plan to_rotate_key(Bytes random, std::int64_t grace_ms, Asker asker);
// `id`: as people name it, the beginning of its hash.
Plan to_end_token(std::string id, Asker asker);

}  // namespace synod::rights
