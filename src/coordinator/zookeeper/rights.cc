#include "coordinator/zookeeper/rights.h"

#include "access/identity.h"
#include "access/records.h"
#include "access/token.h"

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

// Of a task: its place and the folders above it.
std::vector<zkwire::Id> ids_of_task(std::string place) {
  std::vector<zkwire::Id> ids;
  while (place.size() > 1) {
    ids.push_back({scheme, place});
    place.resize(place.rfind('/'));
  }
  return ids;
}

}  // namespace

std::optional<std::vector<zkwire::Id>> rights_identities(const znode::Tree& tree,
                                                         const std::string& rights,
                                                         std::string_view token, WallTime now) {
  access::Book book;
  if (access::looks_like_identity(token)) {
    read_record(tree, rights, "key", &book);
    const auto identity = access::identity_in(token, now.millis, book.key);
    return identity ? std::optional(ids_of_task(identity->place)) : std::nullopt;
  }
  const std::string hash = access::hash_of_token(token);
  read_record(tree, rights, "tokens/" + hash, &book);
  const auto known = book.tokens.find(hash);
  // One with `only` is narrower than its name, which ACLs of nodes cannot tell.
  if (known == book.tokens.end() || known->second.until_ms <= now.millis || known->second.only) {
    return std::nullopt;
  }
  const std::string& name = known->second.name;
  read_record(tree, rights, "names/" + name, &book);
  std::vector<zkwire::Id> ids{{scheme, name}};
  for (const std::string& group : book.names[name].groups) {
    ids.push_back({scheme, "@" + group});
  }
  return ids;
}

}  // namespace synod::coordinator
