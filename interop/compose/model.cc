// Prints the loaded model of a Compose project as JSON, values included, which `synod` never does.
//
//   compose_model NAME=VALUE... FILE...
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include "orchestration/compose/load.h"
#include "platform/json/value.h"

namespace {

using synod::json::Value;

class RealFiles final : public synod::compose::Files {
 public:
  synod::Result<std::string> read(const std::string& path) const override {
    if (!std::filesystem::is_regular_file(path)) {
      return synod::Error{synod::ErrorCode::not_found, "no such file"};
    }
    std::stringstream content;
    content << std::ifstream(path).rdbuf();
    return content.str();
  }
  bool exists(const std::string& path) const override { return std::filesystem::exists(path); }
  bool is_directory(const std::string& path) const override {
    return std::filesystem::is_directory(path);
  }
};

Value as_json(const synod::compose::Node& node) {
  if (node.is_null() || node.is_scalar()) {
    return node.is_null() ? Value() : Value(node.text);
  }
  Value all = node.is_map() ? Value::object() : Value::array();
  for (const synod::compose::Node& child : node.children) {
    node.is_map() ? all.append_member(child.key, as_json(child)) : all.push(as_json(child));
  }
  return all;
}

}  // namespace

int main(int argc, char** argv) {
  synod::compose::LoadOptions options{{}, std::filesystem::current_path().string()};
  for (const std::string& word : std::vector<std::string>(argv + 1, argv + argc)) {
    if (const std::size_t equals = word.find('='); equals != std::string::npos) {
      options.environment[word.substr(0, equals)] = word.substr(equals + 1);
    } else {
      options.files.push_back(word);
    }
  }
  const auto project = synod::compose::load(RealFiles(), options);
  if (!project) {
    std::cerr << project.error().message << "\n";
    return 1;
  }
  std::cout << synod::json::to_string(as_json(project->model).set("name", project->name)) << "\n";
  return 0;
}
