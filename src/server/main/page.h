// The web page, as it was bundled into the binary from ui/.
#pragma once

#include <string>

namespace synod::cli {

// One HTML document, text/html; charset=utf-8.
std::string page();
// A terminal beside a task, which the page shows in a frame.
std::string terminal_page();

}  // namespace synod::cli
