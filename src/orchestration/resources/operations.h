// What operations make of an agent's resources: RESERVE, UNRESERVE, CREATE, DESTROY, and
// GROW_VOLUME and SHRINK_VOLUME.
//
// Source      Mesos 1.11: common/resources_utils.cpp, master/validation.cpp (operation); docs/
//             reservation.md, docs/persistent-volume.md.
// Invariants  O1 an operation changes whose something is, never how much there is: both sides of a
//                Conversion have the same quantities.
// Purity      Same operands, same answer. Resources here carry no role of allocation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "orchestration/resources/resources.h"
#include "platform/base/result.h"

namespace synod::resources {

enum class Change : std::uint8_t { reserve, unreserve, create, destroy, grow, shrink };

// `from` is taken out of what an agent has, and `to` comes in its place.
struct Conversion {
  Resources from;
  Resources to;

  friend bool operator==(const Conversion&, const Conversion&) = default;
};

// nullopt if the change can be made of what is named (that which RESERVE and CREATE are to make,
// that which UNRESERVE and DESTROY are to end), else why not, as a sentence without a stop. Whether
// the agent has it is another question.
std::optional<std::string> change_error(Change change, const Resources& named);

// Precondition: no change_error.
Conversion conversion_of(Change change, const Resources& named);

// What is reserved already becomes somebody else's, in one step. Error: invalid_argument if the two
// differ in more than their reservations.
Result<Conversion> conversion_of(const Resources& source, const Resources& named);

// So much disk as a volume takes in when it grows, or gives back when it shrinks.
Resources disk_beside(const Resources& volume, Milli amount);
// Any of them, or why it cannot be made. `source`: of RESERVE, what is reserved already, if it is;
// of a volume that grows or shrinks, the disk of the above.
Result<Conversion> conversion_of(Change change, const Resources& named, const Resources& source);

// What an agent must remember, since nobody gives it again at its next start: what was reserved by
// operations, and volumes.
Resources kept_of(const Resources& total);

// What the agent has, once operations have made `kept` of what it was given by its flags. Error:
// invalid_argument, with the first thing of which it has too little.
Result<Resources> with_kept(const Resources& given, const Resources& kept);

}  // namespace synod::resources
