#include "server/main/domain.h"

#include "platform/json/value.h"
#include "server/config/content.h"

namespace synod::cli {

Status read_domain(const std::string& flag, std::string* region, std::string* zone) {
  if (flag.empty()) {
    return {};
  }
  std::string text = flag;
  constexpr std::string_view file = "file://";
  if (text.starts_with(file)) {
    text.erase(0, file.size());
  }
  if (text.starts_with('/')) {
    SYNOD_TRY_ASSIGN(text, read_content(text));
  }
  const auto json = json::parse(text);
  if (json) {
    const json::Value& domain = (*json)["fault_domain"];
    *region = std::string(domain["region"]["name"].as_string());
    *zone = std::string(domain["zone"]["name"].as_string());
  }
  return region->empty() || zone->empty()
             ? Status(Error{ErrorCode::invalid_argument,
                            "--domain must name a region and a zone: {\"fault_domain\": "
                            "{\"region\": {\"name\": \"eu\"}, \"zone\": {\"name\": \"r1\"}}}"})
             : Status();
}

}  // namespace synod::cli
