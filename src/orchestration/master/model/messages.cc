#include "orchestration/master/model/messages.h"

namespace synod::master {

SYNOD_ONE_OF_MEMBERS(ToController);

}  // namespace synod::master
