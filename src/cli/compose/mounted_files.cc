#include "cli/compose/mounted_files.h"

#include <fmt/format.h>

#include "cli/projects/project_secrets.h"
#include "cli/projects/remove.h"
#include "orchestration/compose/deployed/containers.h"
#include "orchestration/compose/scalars.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// The file that the service's config at `path` comes from; "" if none does.
std::string source_of_config(const compose::Node& model, const std::string& service,
                             std::string_view path) {
  // The file may no longer give it that config, and then the default path tells which it was.
  std::string name(path.substr(1));
  for (const compose::Node& use : model["services"][service]["configs"].children) {
    if (!use["target"].is_null() && compose::absolute_in("/", use["target"].text) == path) {
      name = use["source"].text;
    }
  }
  return model["configs"][name]["file"].text;
}

Json with_content(const Json& file, const std::string& content) {
  const bool is_text = compose::is_utf8(content) && !content.contains('\0');
  Json changed = Json::object();
  for (const auto& [name, value] : file.members()) {
    if (name.starts_with("content")) {
      changed.set(is_text ? "content" : "contentBase64",
                  is_text ? content : text::to_base64(content));
    } else {
      changed.set(name, value);
    }
  }
  return changed;
}

// `entry` is NAME=REVISION, and so is the result.
Result<std::string> refresh_secret(Session& session, const DeployedProject& project,
                                   std::string_view entry) {
  const std::string name(entry.substr(0, entry.find('=')));
  const std::string path = project.open.group + "/" + name;
  for (const compose::Node& secret : project.open.project.model["secrets"].children) {
    if (secret["file"].is_null() || compose::secret_path(project.open.group, secret) != path) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const std::string value, DiskFiles().read(secret["file"].text));
    SYNOD_TRY_ASSIGN(StoredSecret stored, compare_secret(session, project.target, path, value));
    if (stored.revision.empty()) {
      SYNOD_TRY_ASSIGN(stored.revision, store_secret(session, project.target, path, value));
      stdio::println(" the secret {} was changed", path);
    }
    return name + "=" + stored.revision;
  }
  return std::string(entry);
}

Result<Json> refresh_mounted_files(Session& session, const DeployedProject& project,
                                   const DeployedService& service) {
  const Json& app = service.definition;
  Json fields = Json::object();
  if (compose::layer_of(app).empty()) {  // as in Swarm, those of a stack change only with it
    return fields;
  }
  Json::Array files = app["files"].items();
  for (Json& file : files) {
    const std::string source =
        source_of_config(project.open.project.model, service.service, file["path"].as_string());
    if (!source.empty()) {
      SYNOD_TRY_ASSIGN(const std::string content, DiskFiles().read(source));
      file = with_content(file, content);
    }
  }
  if (files != app["files"].items()) {
    fields.set("files", files);
  }
  const std::string_view before = app["labels"][compose::secrets_label].as_string();
  std::string revisions;
  for (const std::string_view entry : text::fields(before, ",")) {
    SYNOD_TRY_ASSIGN(const std::string now, refresh_secret(session, project, entry));
    revisions += (revisions.empty() ? "" : ",") + now;
  }
  if (revisions != before) {
    fields.set("labels", Json(app["labels"]).set(compose::secrets_label, revisions));
  }
  return fields;
}

}  // namespace

void add_start(Session& session, const DeployedProject& project, const DeployedService& service,
               bool restarts, projects::Request* request) {
  (restarts ? request->restart : request->start).insert("/" + service.app);
  if (!restarts && !has_ended(session, project.target, service.definition)) {
    return;
  }
  if (const auto edits = refresh_mounted_files(session, project, service); edits) {
    request->changes.set("/" + service.app, *edits);
  } else {
    stdio::println(stderr, " warning: {} keeps its configs and secrets: {}", service.service,
                   edits.error().message);
  }
}

}  // namespace synod::cli
