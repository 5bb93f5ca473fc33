#include "coordination/coordinator/messages/edge.h"

namespace synod::coordinator {

SYNOD_ONE_OF_MEMBERS(InboxItem);

}  // namespace synod::coordinator
