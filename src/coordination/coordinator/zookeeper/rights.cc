#include "coordination/coordinator/zookeeper/rights.h"

#include "platform/access/digest.h"
#include "platform/access/identity.h"
#include "platform/access/namespace_state.h"
#include "platform/access/pass.h"
#include "platform/access/records.h"
#include "platform/access/seal.h"
#include "platform/access/token.h"
#include "platform/access/validity.h"

namespace synod::coordinator {
namespace {

constexpr char scheme[] = "synod";

// One record, as a server of the masters would read it; what is damaged counts for nothing.
void read_record(const znode::Tree& tree, const std::string& rights, const std::string& name,
                 access::Book* book) {
  if (const znode::Node* node = tree.find(rights + "/" + name)) {
    static_cast<void>(access::take_record(book, name, node->data()));
  }
}

// With its ancestors, and the names that these belong to.
void read_token(const znode::Tree& tree, const std::string& rights, std::string hash,
                access::Book* book) {
  while (!hash.empty() && !book->tokens.contains(hash)) {
    read_record(tree, rights, "tokens/" + hash, book);
    const auto token = book->tokens.find(hash);
    if (token == book->tokens.end()) {
      return;
    }
    read_record(tree, rights, "names/" + token->second.name, book);
    if (const std::string& account = token->second.parent.account; !account.empty()) {
      read_record(tree, rights, "names/" + account, book);
    }
    hash = token->second.parent.token;
  }
}

bool is_revoked_in(const znode::Tree& tree, const std::string& rights,
                   const access::Authentication& shown) {
  if (shown == access::Authentication()) {
    return false;
  }
  access::Book book;
  read_token(tree, rights, shown.token, &book);
  read_record(tree, rights, access::revoked_certificates_node, &book);
  if (!shown.account.empty()) {
    read_record(tree, rights, "names/" + shown.account, &book);
  }
  return access::is_revoked(book, shown) || access::why_unconfirmed(book, shown);
}

// Whether a master would still issue it. Its `task_of` is "PLACE/:NAME", or "PLACE/:/APP".
bool is_valid_ticket(const znode::Tree& tree, const std::string& rights, access::Who who,
                     WallTime now) {
  const std::size_t end = who.task_of.find("/:", 1);
  if (end == std::string::npos || is_revoked_in(tree, rights, who.authentication)) {
    return false;
  }
  const bool is_for_all = who.task_of.starts_with(access::all_namespaces);
  const std::string place = is_for_all ? "/" : who.task_of.substr(0, end);
  who.task_of.erase(0, who.task_of[end + 2] == '/' ? end + 2 : std::string::npos);
  const auto book = std::make_shared<access::Book>();
  book->state = access::State::on;
  read_record(tree, rights, "names/" + who.name, book.get());
  read_record(tree, rights, "places/" + access::node_of_place("/"), book.get());
  read_record(tree, rights, "places/" + access::node_of_place(place), book.get());
  if (book->names.contains(who.name)) {
    who = access::with_current_groups(*book, std::move(who));
  }
  return access::Pass(std::move(who), book, now.millis)
      .may(is_for_all ? access::Right::own : access::Right::change, place);
}

}  // namespace

std::vector<zkwire::Id> ids_of_task(std::string place) {
  std::vector<zkwire::Id> ids;
  while (place.size() > 1) {
    ids.push_back({scheme, place});
    place.resize(place.rfind('/'));
  }
  return ids;
}

RightsLogin rights_login(const znode::Tree& tree, const std::string& rights, std::string_view token,
                         WallTime now) {
  if (!token.contains('.')) {
    return {.token_hash = access::hash_of_token(token)};
  }
  access::Book book;
  read_record(tree, rights, "key", &book);
  if (!access::looks_like_identity(token) && !book.key.empty()) {
    const auto ticket =
        access::unsealed(token, now.millis, access::hmac_sha256(book.key, access::ticket_purpose));
    return ticket && is_valid_ticket(tree, rights, *ticket, now)
               ? RightsLogin{"", ticket->task_of, ticket->authentication.until_ms, ticket}
               : RightsLogin();
  }
  const auto identity = access::identity_in(token, now.millis, book.key);
  // A framework's role is a place too, and may have any name.
  return identity && !identity->place.starts_with(access::all_namespaces)
             ? RightsLogin{"", identity->place, identity->until_ms}
             : RightsLogin();
}

std::optional<std::vector<zkwire::Id>> rights_identities(const znode::Tree& tree,
                                                         const std::string& rights,
                                                         const RightsLogin& login, WallTime now) {
  const std::string& hash = login.token_hash;
  if (hash.empty()) {
    return login.until_ms > now.millis &&
                   (!login.issued_to || is_valid_ticket(tree, rights, *login.issued_to, now))
               ? std::optional(ids_of_task(login.task_of))
               : std::nullopt;
  }
  access::Book book;
  read_token(tree, rights, hash, &book);
  read_record(tree, rights, access::revoked_certificates_node, &book);
  // One with `only` is narrower than its name, which ACLs of nodes cannot tell.
  if (access::why_invalid(book, {.token = hash}, now.millis) || book.tokens.at(hash).only) {
    return std::nullopt;
  }
  const std::string& name = book.tokens.at(hash).name;
  std::vector<zkwire::Id> ids{{scheme, name}};
  for (const std::string& group : book.names[name].groups) {
    ids.push_back({scheme, "@" + group});
  }
  return ids;
}

bool awaits_confirmation(const znode::Tree& tree, const std::string& rights,
                         const ports::Peer& peer) {
  if (rights.empty() || peer.certificate_subject.empty() || peer.has_node_certificate) {
    return false;
  }
  access::Book book;
  read_record(tree, rights, access::revoked_certificates_node, &book);
  return access::why_unconfirmed(book, {.since_ms = std::int64_t{peer.certificate_issued_s} * 1000,
                                        .certificate = peer.certificate_subject})
      .has_value();
}

}  // namespace synod::coordinator
