// Files that say what is wanted, as people save them: JSON or YAML, in UTF-8, or in UTF-16 with its
// mark, as PowerShell writes it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::cli {

// Every document of the text. `name` tells the form: JSON for *.json, YAML for *.yaml and *.yml,
// else whichever of the two can be read. malformed, with line and column.
Result<std::vector<json::Value>> parse_documents(std::string text, const std::string& name);

struct SpecFile {
  std::string path;
  std::string text;  // in UTF-8
  std::vector<json::Value> documents;
};

// "-" is standard input. Messages begin with the path.
Result<std::shared_ptr<const SpecFile>> read_spec_file(const std::string& path);

// An app, a pod, an ensemble or a job, and where it is written.
struct Spec {
  json::Value json;
  std::shared_ptr<const SpecFile> file;
  std::size_t document = 0;
  std::vector<std::string> steps;  // member names and list indexes, from the document to it
  bool is_job = false;
  bool is_route = false;

  bool is_pod() const { return json.find("containers") != nullptr; }

  // Its id, without a slash in front.
  std::string name() const;
  // Of one of its fields; 0 if it is not known.
  std::size_t line_of(const std::vector<std::string>& field) const;
  // "web.yaml:12"
  std::string location_of(const std::vector<std::string>& field) const;
};

// The apps that the documents hold, "id" absolute in each: an app, a list, {"app": ...},
// {"apps": [...]} or groups, as Marathon exports them. An app that depends on others of them stands
// behind these. Sizes with a unit, as `mem: 1GB`, become the MiB that the API takes. Messages begin
// with path and line. Pods and ensembles may stand wherever apps do, and jobs outside of groups.
Result<std::vector<Spec>> specs_in(const std::shared_ptr<const SpecFile>& file);
// The same of jobs: one, a list, or {"jobs": [...]}, as Metronome exports them.
Result<std::vector<Spec>> jobs_in(const std::shared_ptr<const SpecFile>& file);

// Those first whom others wait for; where they wait for each other, as they stand.
std::vector<Spec> in_dependency_order(std::vector<Spec> specs);

}  // namespace synod::cli
