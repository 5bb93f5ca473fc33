#include <yaml.h>

#include <algorithm>
#include <array>

#include "platform/base/check.h"
#include "platform/base/text/strings.h"
#include "platform/yaml/yaml.h"

namespace synod::cli {
namespace {

// Without quotes it is text to every reader: no number, date, boolean, null or merge key.
bool is_safe_as_plain(const std::string& word) {
  constexpr std::array<std::string_view, 9> special = {"y",   "n",    "yes",   "no",  "on",
                                                       "off", "true", "false", "null"};
  const std::string text = text::to_lower(word);
  return !text.empty() && ((text[0] >= 'a' && text[0] <= 'z') || text[0] == '/') &&
         !std::ranges::contains(special, text);
}

class Emitter {
 public:
  Emitter() {
    yaml_emitter_initialize(&emitter_);
    yaml_emitter_set_output(&emitter_, append, &text_);
    yaml_emitter_set_unicode(&emitter_, 1);
    yaml_emitter_set_width(&emitter_, -1);
  }
  ~Emitter() { yaml_emitter_delete(&emitter_); }
  Emitter(const Emitter&) = delete;
  Emitter& operator=(const Emitter&) = delete;

  std::string document(const json::Value& root) {
    emit(yaml_stream_start_event_initialize(&event_, YAML_UTF8_ENCODING));
    emit(yaml_document_start_event_initialize(&event_, nullptr, nullptr, nullptr, 1));
    value(root);
    emit(yaml_document_end_event_initialize(&event_, 1));
    emit(yaml_stream_end_event_initialize(&event_));
    return text_;
  }

 private:
  static int append(void* text, unsigned char* bytes, std::size_t size) {
    static_cast<std::string*>(text)->append(reinterpret_cast<const char*>(bytes), size);
    return 1;
  }

  // Both fail only for lack of memory, or for text that is not UTF-8.
  void emit(int initialized) {
    const bool emitted = initialized != 0 && yaml_emitter_emit(&emitter_, &event_) != 0;
    SYNOD_CHECK(emitted);
  }

  void scalar(std::string text, yaml_scalar_style_t style) {
    emit(yaml_scalar_event_initialize(&event_, nullptr, nullptr,
                                      reinterpret_cast<yaml_char_t*>(text.data()),
                                      static_cast<int>(text.size()), 1, 1, style));
  }

  // libyaml adds quotes where the style cannot hold the text.
  void string(const std::string& text) {
    scalar(text, text.contains('\n')      ? YAML_LITERAL_SCALAR_STYLE
                 : is_safe_as_plain(text) ? YAML_PLAIN_SCALAR_STYLE
                                          : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
  }

  void value(const json::Value& json) {
    if (json.is_object()) {
      emit(yaml_mapping_start_event_initialize(&event_, nullptr, nullptr, 1,
                                               YAML_BLOCK_MAPPING_STYLE));
      for (const auto& [name, member] : json.members()) {
        string(name);
        value(member);
      }
      emit(yaml_mapping_end_event_initialize(&event_));
    } else if (json.is_array()) {
      emit(yaml_sequence_start_event_initialize(&event_, nullptr, nullptr, 1,
                                                YAML_BLOCK_SEQUENCE_STYLE));
      for (const json::Value& item : json.items()) {
        value(item);
      }
      emit(yaml_sequence_end_event_initialize(&event_));
    } else if (json.is_string()) {
      string(std::string(json.as_string()));
    } else {
      const std::string text = json::to_string(json);
      scalar(text.substr(0, text.size() - (text.ends_with(".0") ? 2 : 0)), YAML_PLAIN_SCALAR_STYLE);
    }
  }

  yaml_emitter_t emitter_{};
  yaml_event_t event_{};
  std::string text_;
};

}  // namespace

std::string to_yaml(const json::Value& value) { return Emitter().document(value); }

}  // namespace synod::cli
