#include "coordination/coordinator/quotas/certificate_grants.h"

#include "platform/access/records.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {

bool certificate_has_grant(const znode::Tree& tree, const std::string& rights,
                           std::string_view subject, std::string_view place, WallTime now) {
  constexpr std::string_view common_name = "CN=";
  access::Who who;
  who.proof = "certificate";
  for (const std::string_view part : text::split_trimmed(subject, ',')) {
    if (who.name.empty() && part.starts_with(common_name)) {
      who.name = part.substr(common_name.size());
    }
  }
  access::Book book;
  for (const std::string& name :
       {std::string("state"), "names/" + who.name, "places/" + access::node_of_place("/"),
        "places/" + access::node_of_place(place)}) {
    if (const znode::Node* record = tree.find(rights + "/" + name)) {
      static_cast<void>(access::take_record(&book, name, record->data()));
    }
  }
  who.groups = book.names[who.name].groups;
  const auto right = book.greatest(who, place, now.millis);
  return !book.judges(who) ||
         (right && *right >= (place == "/" ? access::Right::own : access::Right::change));
}

}  // namespace synod::coordinator
