// What a failed task printed last: its executor says it beside the task's end, in labels of that
// status, so that whoever tells why a task failed need not look for its output.
//
// Threads  plain functions.
#pragma once

#include <string>
#include <vector>

#include "orchestration/mesos/v1.h"
#include "platform/base/bytes.h"

namespace synod::mesos {

inline constexpr char last_line_label[] = "synod.last_line";
inline constexpr char last_lines_label[] = "synod.last_lines";  // where there are more, all of them
inline constexpr std::size_t last_lines_max = 5;

// The last lines of the text that say something, oldest first, as people may read them: each of at
// most 200 characters, none of them a control character or half of one.
std::vector<std::string> last_lines_in(ByteView text, std::size_t most = last_lines_max);
// The very last of them; "" if there is none.
std::string last_line_in(ByteView text);

void set_last_lines(const std::vector<std::string>& lines, ::mesos::v1::TaskStatus* status);
// "" if it does not say.
std::string last_line_of(const ::mesos::v1::TaskStatus& status);
// One below the other; "" if it does not say.
std::string last_lines_of(const ::mesos::v1::TaskStatus& status);

}  // namespace synod::mesos
