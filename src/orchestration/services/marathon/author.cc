#include "orchestration/services/marathon/author.h"

#include <algorithm>

namespace synod::services {
namespace {

constexpr std::size_t author_size_max = 100;

// Browsers all begin with the name of the first one.
constexpr std::string_view browser = "Mozilla/";

bool is_control(char byte) {
  return static_cast<unsigned char>(byte) < 0x20 || static_cast<unsigned char>(byte) == 0x7f;
}

// Our own programs tell "ann@desk"; another scheduler tells what it made of both.
std::string with_proof(const std::string& name, const std::string& said) {
  const bool is_the_same = said.empty() || said == name || said.starts_with(name + "@");
  return is_the_same                           ? name
         : said.starts_with(name + " (says: ") ? said
                                               : name + " (says: " + said + ")";
}

}  // namespace

std::string author_of(const http::Request& request) {
  std::string author(request.headers.get(author_header));
  const access::Who& who = request.pass.who();
  if (!who.name.empty() || !who.task_of.empty()) {
    author = with_proof(to_string(who), author);
  } else if (author.empty()) {
    const std::string_view agent = request.headers.get("User-Agent");
    author = agent.starts_with(browser) ? "a browser" : agent.substr(0, agent.find(' '));
    const std::string& host = request.peer.address.host;
    author += (author.empty() || host.empty() ? "" : " at ") + host;
  }
  std::erase_if(author, is_control);
  if (author.size() > author_size_max) {
    std::size_t end = author_size_max;
    while (end > 0 && (static_cast<unsigned char>(author[end]) & 0xc0) == 0x80) {
      --end;  // not within a character
    }
    author.resize(end);
  }
  return author;
}

}  // namespace synod::services
