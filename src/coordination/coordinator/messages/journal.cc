#include "coordination/coordinator/messages/journal.h"

namespace synod::coordinator {

SYNOD_ONE_OF_MEMBERS(JournalCommand);
SYNOD_MOVED_ONE_OF_MEMBERS(JournalReport);

}  // namespace synod::coordinator
