#include "orchestration/master/views/notices.h"

#include "platform/json/writer.h"

namespace synod::master {

std::string notices_page(const std::vector<Notice>& notices) {
  json::Writer out;
  out.begin_object().key("notices").begin_array();
  for (const Notice& notice : notices) {
    out.begin_object().field("id", notice.id).field("text", notice.text);
    out.field("step", notice.step).end_object();
  }
  return out.end_array().end_object().take();
}

}  // namespace synod::master
