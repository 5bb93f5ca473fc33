#include "cli/projects/deploy.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/apply/file_commands.h"
#include "cli/apps/validate.h"
#include "cli/projects/builder.h"
#include "cli/projects/limits_advice.h"
#include "cli/projects/operation.h"
#include "cli/projects/pause.h"
#include "cli/projects/portable_files.h"
#include "cli/projects/preflight.h"
#include "cli/projects/project_secrets.h"
#include "cli/projects/project_volumes.h"
#include "cli/projects/published_ports.h"
#include "cli/projects/pushed_images.h"
#include "cli/projects/registry_logins.h"
#include "cli/projects/remove.h"
#include "cli/projects/reruns.h"
#include "orchestration/compose/deployed/containers.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/controllers/projects/core/network_scopes.h"
#include "orchestration/controllers/projects/core/networks.h"
#include "orchestration/controllers/projects/core/removal.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Many services exit until their database answers, and count on being restarted.
constexpr Duration restarts_tolerated = Duration::seconds(60);
constexpr Duration pause_min = Duration::seconds(120);

// The app without the secrets that do not exist yet, which the scheduler would reject.
Json without_secrets_at(const std::set<std::string>& paths, Json app) {
  Json secrets = Json::object();
  for (const auto& [name, secret] : app["secrets"].members()) {
    if (!paths.contains("/" + std::string(secret["source"].as_string()))) {
      secrets.set(name, secret);
    }
  }
  Json files = Json::array();
  for (const Json& file : app["files"].items()) {
    if (file.find("secret") == nullptr || secrets.find(file["secret"].as_string()) != nullptr) {
      files.push(file);
    }
  }
  if (Json docker = app["container"]["docker"];
      !docker["pullConfig"].is_null() &&
      secrets.find(docker["pullConfig"]["secret"].as_string()) == nullptr) {
    app.set("container", Json(app["container"]).set("docker", docker.set("pullConfig", Json())));
    app.set("secrets", secrets);
  }
  return app.find("files") == nullptr ? app : app.set("secrets", secrets).set("files", files);
}

// Values of .env may stand in most fields, and those of an earlier .env cannot be recognized.
Json with_hidden_values(const OpenProject& open, Json planned) {
  const std::set<std::string> hidden = {"env",          "args",   "files",    "healthChecks",
                                        "primaryCheck", "labels", "container"};
  Json apps = Json::array();
  for (Json app : planned["apps"].items()) {
    Json fields = Json::array();
    for (Json field : app["fields"].items()) {
      const std::string path(field["path"].as_string());
      for (const char* when : {"before", "after"}) {
        if (path == "container.docker.image" && field[when].is_string()) {
          field.set(when,
                    compose::without_values(open.project, std::string(field[when].as_string())));
        } else if (!field[when].is_null() &&
                   hidden.contains(path.substr(0, path.find_first_of(".[")))) {
          field.set(when, "(not shown)");
        }
      }
      fields.push(std::move(field));
    }
    apps.push(app.set("fields", fields));
  }
  return planned.set("apps", apps);
}

class Deployer {
 public:
  Deployer(Session& session, const Target& target, OpenProject open, bool as_json,
           DeployChoices choices = {})
      : session_(session),
        target_(target),
        open_(std::move(open)),
        as_json_(as_json),
        choices_(std::move(choices)) {}

  // Finds out where the project would run, and with what.
  Status locate() {
    SYNOD_TRY(prefer_pushed_images(session_, target_, choices_, &open_));
    SYNOD_TRY_ASSIGN(survey_, survey_cluster(session_, target_, &open_));
    site_ = open_.site();
    site_.former_volumes = survey_.plan.former_volumes;
    site_.placement = survey_.plan.placement;
    for (const auto& [service, agent] : site_.placement.first_homes) {
      site_.first_homes[service] = agent.id_and_name;
    }
    recall_deployed();
    const std::string directory = image_directory(target_, open_);
    for (const compose::Node* service : built_services()) {
      const std::string& before = images_before_[service->key];
      site_.built_images[service->key] =
          before.starts_with(directory) ? before : directory + "/to-be-built.tar";
      if (open_.project.is_portable) {
        const content::Reference unbuilt{content::namespace_of(open_.group), std::string(64, '0')};
        site_.built_images[service->key] =
            content::parse_reference(before).value_or(unbuilt).text();
      }
    }
    SYNOD_TRY(find_registry_logins(session_, open_, survey_.apps, &site_));
    SYNOD_TRY_ASSIGN(site_.moved_ports, moved_ports(open_, survey_));
    site_.digests = deployed_digests(open_, survey_);
    return translate();
  }

  Status pull(const ChangeOptions& options) {
    const bool stops_first = !files_.can_resume_writers() && !files_.writers(survey_.apps).empty();
    SYNOD_TRY_ASSIGN(Digests digests,
                     resolve_images(session_, target_, open_, survey_, site_, translation_,
                                    choices_.pulls, stops_first, options));
    for (const auto& [service, digest] : digests) {
      if (const auto before = site_.digests.find(service);
          before != site_.digests.end() && before->second != digest) {
        say(fmt::format("{} has a new image, {}", service, digest));
      }
    }
    site_.digests = std::move(digests);
    return {};
  }

  // Changes nothing, except for --set-limits. Returns the scheduler's plan.
  Result<Json> check() {
    SYNOD_TRY(locate());
    SYNOD_TRY(check_data_stays());
    SYNOD_TRY(check_conversion_is_whole());
    SYNOD_TRY(files_.scan(survey_.apps, choices_.services));
    files_.describe(&site_);
    SYNOD_TRY(compare_secrets());
    if (!site_.built_images.empty() && !open_.project.is_portable) {
      translation_.privileges.host_paths.insert(image_directory(target_, open_) + ":ro");
    }
    SYNOD_TRY(check_agents_are_root(session_, target_, survey_.view));
    SYNOD_TRY(projects::check_ownership(request(), survey_.apps));
    SYNOD_TRY(check_published_ports(session_, open_, survey_, site_, translation_));
    auto planned = plan_within_limits();
    if (!planned) {
      Error error = planned.error();
      // No limit helps against a missing permission.
      const std::string advice =
          error.code == ErrorCode::invalid_argument
              ? limits_advice(session_, target_, open_.group, translation_.privileges)
              : "";
      error.message =
          compose::without_values(open_.project, std::move(error.message),
                                  words_of_limits(open_.group, translation_.privileges));
      error.message += advice.empty() ? "" : "\n " + advice;
      return error;
    }
    announce();
    return planned;
  }

  std::vector<const compose::Node*> built_services() const {
    std::vector<const compose::Node*> built;
    for (const compose::Node& service : open_.project.model["services"].children) {
      if (compose::is_built(service, site_.is_stack)) {
        built.push_back(&service);
      }
    }
    return built;
  }

  // The id of the deployment.
  Result<std::string> submit(ProjectOperation& operation, Duration limit) {
    for (const compose::Node* service : built_services()) {
      SYNOD_TRY(provide_image(*service));
    }
    SYNOD_TRY(files_.upload());
    projects::Names writers = files_.writers(survey_.apps);
    const bool suspends = files_.can_resume_writers();
    if (open_.project.is_portable && suspends) {
      SYNOD_TRY(pause_.take_over(open_.key(), survey_.apps, translation_, &writers));
    }
    const projects::Names stopped = suspends ? projects::Names() : writers;
    if (open_.project.is_portable && !images_before_.empty()) {
      files_.describe(&site_);
      SYNOD_TRY(translate());
      SYNOD_TRY(deliver_content(session_, target_, open_.group, translation_, stopped,
                                files_.suspended(survey_.apps), limit));
    }
    SYNOD_TRY_ASSIGN(exited_, find_exited());
    if (!writers.empty()) {
      SYNOD_TRY_ASSIGN(const Json planned, ask_for_plan(session_, target_, specs_for_plan(), true));
      SYNOD_TRY(check_room_to_restart(planned, survey_, writers));
    }
    if (!choices_.no_dependencies) {
      SYNOD_TRY(check_dependencies_are_healthy(translation_, survey_, writers, exited_.whole));
    }
    const Status ready = replace_files(writers, suspends, limit);
    auto deployment = ready ? begin_deployment(operation) : ready.error();
    // An unanswered request may yet be deployed. If it is not, the pause ends by itself.
    if (!ready ? !writers.empty() : !deployment && !stopped.empty()) {
      const bool restarts = (!ready || !operation.view()["rejection"].is_null()) && pause_.end();
      stdio::println(stderr, " {}",
                     restarts ? "the stopped services are being started again"
                              : "warning: if services stay stopped, run: synod compose start");
    }
    return deployment;
  }

  Status replace_files(const projects::Names& writers, bool suspends, Duration limit) {
    SYNOD_TRY(writers.empty() ? Status() : pause_and_scan_again(writers, suspends));
    SYNOD_TRY(files_.overwrite(!writers.empty(), [this] { return pause_.check_lasts(); }));
    SYNOD_TRY(suspends ? pause_.end() : Status());
    return pause_.await_restart(limit, choices_.no_dependencies);
  }

  // Only what has changed since the first upload is sent now.
  Status pause_and_scan_again(const projects::Names& writers, bool suspends) {
    SYNOD_TRY(pause_.begin(open_.key(), survey_.apps, writers, suspends,
                           pause_min + files_.time_spent() * 4));
    const std::vector<std::string> announced = files_.lines();
    SYNOD_TRY(files_.scan(survey_.apps, choices_.services));
    for (const std::string& line : files_.lines()) {
      if (!std::ranges::contains(announced, line)) {
        say("  " + line);
      }
    }
    if (!std::ranges::includes(writers, files_.writers(survey_.apps))) {
      return Error{ErrorCode::busy, "more files have changed meanwhile; repeat the command"};
    }
    return files_.upload();
  }

  Result<std::string> begin_deployment(ProjectOperation& operation) {
    files_.describe(&site_);
    for (const std::string& service : exited_.whole) {
      say(service + " has exited, and is started again");
    }
    std::set<std::string> renewed = choices_.recreated;
    renewed.insert(exited_.whole.begin(), exited_.whole.end());
    SYNOD_TRY(store_secrets());
    std::set<std::string> replaced;
    for (const compose::ServiceApp& one : translation_.apps) {
      if (open_.flags.is_compose_verb && site_.layers.contains(one.service) &&
          site_.layers[one.service] != compose::layer_of(one.app)) {
        replaced.insert(one.service);
        if (choices_.renews_volumes) {
          site_.renewed[one.service] = session_.lane().wall().millis;
        }
      }
    }
    renewed.merge(compose::restarted_with(open_.project, replaced));
    for (const std::string& service : renewed) {
      site_.reruns[service] = site_.reruns[service] % INT32_MAX + 1;
    }
    SYNOD_TRY(translate());
    const Status begun =
        operation.run(request(), {{"directory", open_.project.directory},
                                  {"paused", pause_.id()},
                                  {"leaveData", open_.flags.leaves_data ? "true" : "false"}});
    if (const Json& rejection = operation.view()["rejection"]; !rejection.is_null()) {
      const auto response = http::json_response(static_cast<int>(rejection["status"].as_int()),
                                                json::to_string(rejection["body"]));
      return open_.for_others({code_of_rejection(response),
                               rejection_of_list(response, specs_of(open_, translation_))});
    }
    SYNOD_TRY(begun);
    return std::string(operation.view()["deployment"].as_string());
  }

  // Whether an image has a HEALTHCHECK is known only once an agent has run it.
  Status check_awaited_health() const {
    for (const compose::Node& service : open_.project.model["services"].children) {
      for (const compose::Node& other : service["depends_on"].children) {
        if (other["condition"].text != "service_healthy" || !compose::is_true(other["required"]) ||
            !is_chosen(service.key) || !is_chosen(other.key)) {
          continue;
        }
        SYNOD_TRY_ASSIGN(
            const Json app,
            find_app(session_, target_, open_.group.substr(1) + "/" + compose::id_of(other.key)));
        if (std::ranges::any_of(app["tasks"].items(), [](const Json& task) {
              return task["ready"].as_bool() && task["health_state"].as_string() == "none";
            })) {
          return compose::fault(
              other, "services." + service.key + ".depends_on." + other.key,
              "waits for service_healthy, but " + other.key +
                  " has no healthcheck configured, in the file or in its image; " + service.key +
                  " was started without that wait");
        }
      }
    }
    return {};
  }

  void finish() const {
    std::set<std::string> kept;  // the former images too, for a rollback
    for (const auto* images : {&site_.built_images, &images_before_}) {
      for (const auto& [service, image] : *images) {
        kept.insert(image);
      }
    }
    for (const compose::Node* service : built_services()) {
      kept.insert(last_built_image(target_, open_, *service));
    }
    kept.erase("");
    remove_images_except(target_, open_, kept);
    for (const auto& [volume, service] :
         unreplicated_volumes(session_, target_, open_, translation_)) {
      stdio::println(stderr,
                     " warning: {} fails over without {}, a VOLUME of its image; mount a named "
                     "volume at that path to replicate it",
                     service, volume);
    }
    // Asked again, since a new version may have started them.
    const ExitedServices now = exited_.completed.empty() ? exited_ : find_exited().value_or({});
    for (const std::string& service : now.completed) {
      if (exited_.completed.contains(service)) {
        say(service + " has exited with 0 and does not run   start it: " +
            as_typed("synod start " + open_.group.substr(1) + "/" + compose::id_of(service)));
      }
    }
    PublishedPorts published(session_, target_);
    for (const compose::ServiceApp& one : translation_.apps) {
      for (const std::string& line : published.sentences(one.service, one.app)) {
        say(line);
      }
    }
  }

  void say(const std::string& line) const {
    stdio::println(as_json_ ? stderr : stdout, " {}", line);
    std::fflush(stdout);
  }

  Result<ExitedServices> find_exited() const {
    return find_exited_services(session_, target_, open_, translation_, choices_.reruns_completed);
  }

  const ExitedServices& exited() const { return exited_; }
  const std::set<std::string>& new_secrets() const { return new_secrets_; }
  const std::set<std::string>& changed_secrets() const { return changed_secrets_; }

 private:
  Status check_conversion_is_whole() const {
    const bool converts =
        open_.project.is_portable && !open_.was_portable && !open_.flags.leaves_data;
    for (const compose::Node* part : {&open_.project.model, &open_.project.disabled}) {
      for (const compose::Node& service : (*part)["services"].children) {
        if (converts && !open_.directories[compose::id_of(service.key)].is_null() &&
            !open_.unconverted.contains(open_.group + "/" + compose::id_of(service.key)) &&
            (part == &open_.project.disabled || !is_chosen(service.key))) {
          return Error{ErrorCode::busy, service.key +
                                            " has data in its bind mounts. Nothing was changed; "
                                            "make all services and profiles portable at once"};
        }
      }
    }
    for (const std::string& id : open_.unconverted) {
      if (std::ranges::none_of(translation_.apps, [&id](const auto& one) {
            return one.app["id"].as_string() == id;
          })) {
        return Error{ErrorCode::busy,
                     id + " would keep writing to its bind mounts. Nothing was changed; make all "
                          "services portable at once, or remove it"};
      }
    }
    return {};
  }

  Status check_data_stays() const {
    for (const auto& [service, where] : site_.placement.left_behind) {
      if (!open_.flags.leaves_data && (is_chosen(service) || !site_.placement.spans)) {
        const bool is_pinned = site_.placement.pins.contains(service);
        return Error{ErrorCode::busy,
                     fmt::format("{}, and would start elsewhere. Nothing was changed; {} pass "
                                 "--leave-data to start without that data",
                                 where,
                                 is_pinned ? "run this command on that node, or"
                                           : "let it run there, or take the stack down and")};
      }
    }
    for (const auto& [service, why] : survey_.plan.obstacles) {
      if (is_chosen(service)) {
        return Error{ErrorCode::busy, why};
      }
    }
    return {};
  }

  Result<Json> plan_within_limits() {
    std::string added;
    if (open_.flags.sets_limits) {
      SYNOD_TRY_ASSIGN(added, add_limits(session_, target_, open_.group, translation_.privileges));
    }
    if (!added.empty()) {
      say(added);
    }
    // The scheduler learns of new limits a moment after the master.
    const Instant end = session_.lane().now() + Duration::seconds(5);
    for (;;) {
      auto planned = ask_for_plan(session_, target_, specs_for_plan(), true);
      if (planned || added.empty() || session_.lane().now() >= end ||
          !session_.wait(Duration::millis(100))) {
        return planned;
      }
    }
  }

  void recall_deployed() {
    for (const Json& app : survey_.apps) {
      if (!is_of_project(app, open_)) {
        continue;
      }
      const Json& labels = app["labels"];
      const std::string service(labels[compose::service_label].as_string());
      images_before_[service] = app["container"]["docker"]["image"].as_string();
      site_.layers[service] = compose::layer_of(app);
      site_.renewed[service] =
          compose::read_integer(labels[compose::renewed_label].as_string()).value_or(0);
      if (const auto reruns = compose::read_integer(labels[compose::reruns_label].as_string())) {
        site_.reruns[service] = *reruns;
      }
      if (!labels[compose::created_label].is_null()) {
        site_.created[service] = labels[compose::created_label].as_string();
      }
      if (!labels[compose::first_home_label].is_null()) {
        site_.first_homes[service] = labels[compose::first_home_label].as_string();
      }
      site_.isolates_networks =
          site_.isolates_networks || !labels[compose::isolated_label].is_null();
    }
    // Only nodes of 0.8.0 need the label, so a project that lacks it is not restarted to get it.
    site_.isolates_networks = site_.isolates_networks || images_before_.empty();
    for (const compose::Node& service : open_.project.model["services"].children) {
      if (!images_before_.contains(service.key) || choices_.recreated.contains(service.key)) {
        site_.created[service.key] = std::to_string(session_.lane().wall().millis);
      }
      if (choices_.renews_volumes && choices_.recreated.contains(service.key)) {
        site_.renewed[service.key] = session_.lane().wall().millis;
      }
      site_.renewed.try_emplace(service.key, survey_.plan.renewed[service.key]);
    }
  }

  bool is_chosen(const std::string& service) const {
    return choices_.services.empty() || choices_.services.contains(service);
  }

  // The whole project decides about names and placement, also if only a part is deployed.
  Status translate() {
    SYNOD_TRY_ASSIGN(translation_, translate_project(open_, site_));
    const auto is_left_out = [this](const auto& one) { return !is_chosen(one.service); };
    std::erase_if(translation_.apps, is_left_out);
    std::erase_if(translation_.ports, is_left_out);
    std::set<std::string> used;
    for (compose::ServiceApp& one : translation_.apps) {
      one.app = projects::with_network_scopes(std::move(one.app), survey_.apps);
      for (const auto& [name, secret] : one.app["secrets"].members()) {
        used.insert("/" + std::string(secret["source"].as_string()));
      }
    }
    std::erase_if(translation_.secrets, [&](const auto& one) { return !used.contains(one.first); });
    return {};
  }

  Status provide_image(const compose::Node& service) {
    const auto runs_it = [&](const compose::Node& other) {
      return is_chosen(other.key) &&
             (other.key == service.key ||
              (!service["image"].text.empty() && other["image"].text == service["image"].text));
    };
    const bool is_needed = std::ranges::any_of(open_.project.model["services"].children, runs_it);
    std::string& image = site_.built_images[service.key];
    if (const std::string last = last_built_image(target_, open_, service); !last.empty()) {
      image = last;
    }
    const bool is_uploaded =
        content::parse_reference(image) && image == images_before_[service.key];
    if (!is_needed) {
      return {};
    }
    const std::string& policy = service["pull_policy"].text;
    const bool pulls = choices_.pulls == Pulls::always || policy == "always";
    const bool rebuilds =
        choices_.builds == DeployChoices::Builds::always ||
        (choices_.builds == DeployChoices::Builds::if_missing && policy == "build");
    if (rebuilds || (!is_uploaded && !DiskFiles().exists(image))) {
      if (choices_.builds == DeployChoices::Builds::never) {
        return Error{ErrorCode::not_found, "the image of " + service.key + " has not been built"};
      }
      say("building " + service.key);
      compose::Node built = service;
      if (pulls) {
        built.member("build").set("pull", "true");
      }
      SYNOD_TRY_ASSIGN(image, build_image(session_, target_, open_, built, as_json_));
    } else if (pulls) {
      stdio::println(stderr, " warning: {} keeps its built image; --build pulls its base images",
                     service.key);
    }
    if (open_.project.is_portable && (rebuilds || !is_uploaded)) {
      SYNOD_TRY_ASSIGN(image, upload_image(session_, target_, open_.group,
                                           "the image of " + service.key, image));
    }
    return {};
  }

  Status compare_secrets() {
    for (const std::string& path : projects::secrets_in(open_.project, open_.group, true)) {
      site_.shared_secrets[path] = nearest_secret(session_, target_, path);
    }
    for (const auto& [path, value] : translation_.secrets) {
      SYNOD_TRY_ASSIGN(const StoredSecret stored, compare_secret(session_, target_, path, value));
      site_.secret_revisions[path] = stored.revision.empty() ? "to-be-stored" : stored.revision;
      if (stored.revision.empty()) {
        (stored.exists ? changed_secrets_ : new_secrets_).insert(path);
      }
    }
    SYNOD_TRY(translate());
    return {};
  }

  std::vector<Spec> specs_for_plan() const {
    std::vector<Spec> specs = specs_of(open_, translation_);
    for (Spec& spec : specs) {
      spec.json = without_secrets_at(new_secrets_, std::move(spec.json));
    }
    return specs;
  }

  projects::Names orphans() const { return find_orphans(session_, target_, open_, survey_.apps); }

  projects::Request request() const {
    projects::Request asked{.project = open_.key(),
                            .spans = site_.placement.spans,
                            .remove = open_.flags.removes_orphans ? orphans() : projects::Names(),
                            .external = projects::secrets_in(open_.project, open_.group, true),
                            .prunes = open_.flags.removes_orphans,
                            .no_dependencies = choices_.no_dependencies};
    if (open_.project.is_portable) {
      asked.volume_paths = projects::to_json(files_.volume_paths());
      for (const std::string& path : open_.released_paths) {
        asked.volume_paths.set(path, "content");
      }
    }
    for (const compose::ServiceApp& one : translation_.apps) {
      asked.deploy.push_back(one.app);
      if (const auto move = site_.placement.moves.find(one.service);
          move != site_.placement.moves.end()) {
        const std::string& agent = move->second.id_and_name;
        asked.moves.set(one.app["id"].as_string(), agent.substr(0, agent.find(' ')));
      }
    }
    for (const auto& [path, value] : translation_.secrets) {
      asked.secrets.insert(path);
    }
    return asked;
  }

  void announce() const {
    std::vector<std::string> warnings = warnings_of(open_, translation_);
    warnings.append_range(survey_.plan.warnings);
    for (std::string& warning : projects::ambiguous_networks(request(), survey_.apps)) {
      warnings.push_back(std::move(warning));
    }
    if (std::string owners = owners_advice(session_, target_, open_.group, translation_.privileges);
        !owners.empty()) {
      warnings.push_back(std::move(owners));
    }
    const projects::Names kept = open_.flags.removes_orphans ? projects::Names() : orphans();
    for (const Json& app : survey_.apps) {
      if (kept.contains(std::string(app["id"].as_string())) &&
          app["labels"][compose::oneoff_label].as_string() != "held") {
        warnings.push_back(fmt::format("{} has no service in the file; --remove-orphans deletes it",
                                       app["id"].as_string()));
      }
    }
    for (const std::string& warning : warnings) {
      stdio::println(stderr, " warning: {}", warning);
    }
    say(fmt::format("{} {} {}", site_.is_stack ? "the stack" : "the project", open_.project.name,
                    site_.placement.explanation));
    for (const std::string& line : files_.lines()) {
      say("  " + line);
    }
    for (const auto& [service, agent] : site_.placement.moves) {
      if (is_chosen(service)) {
        say(service + " stops while its anonymous volumes move to " + agent.pin.value);
      }
    }
    if (site_.is_stack && !open_.flags.is_stack) {
      say("it has " + open_.why_a_stack + ", so the defaults of `docker stack deploy` apply");
    } else if (const std::string sign = compose::sign_of_stack(open_.project);
               !site_.is_stack && !sign.empty() && !open_.flags.is_compose_verb) {
      say("it has " + sign + ", but was not deployed as a stack; --stack makes it one");
    }
    if (open_.group != group_of_project(open_.flags, open_.project.name)) {
      say("its apps are in " + open_.group + ", apart from a project with a similar name");
    }
  }

  Status store_secrets() {
    if (!new_secrets_.empty()) {  // they have an owner before they exist
      SYNOD_TRY(ProjectOperation(session_, target_)
                    .run({.project = open_.key(), .secrets = new_secrets_}));
    }
    for (const auto& [path, value] : translation_.secrets) {
      if (new_secrets_.contains(path) || changed_secrets_.contains(path)) {
        SYNOD_TRY_ASSIGN(site_.secret_revisions[path],
                         store_secret(session_, target_, path, value));
        say("the secret " + path + (new_secrets_.contains(path) ? " was created" : " was changed"));
      }
    }
    SYNOD_TRY(translate());
    return {};
  }

  Session& session_;
  const Target& target_;
  OpenProject open_;  // with the names that its volumes have in this cluster
  const bool as_json_;
  const DeployChoices choices_;
  PortableFiles files_{session_, target_, open_};
  Pause pause_{session_, target_, as_json_};
  compose::Site site_;
  Survey survey_;
  compose::Translation translation_;
  std::map<std::string, std::string> images_before_;  // by service
  ExitedServices exited_;
  std::set<std::string> new_secrets_;
  std::set<std::string> changed_secrets_;
};

}  // namespace

int deploy_project(Session& session, const Target& target, const OpenProject& open,
                   ChangeOptions options, const DeployChoices& choices) {
  Deployer deployer(session, target, open, options.as_json(), choices);
  if (const auto checked = deployer.check(); !checked) {
    return fail(options.command, checked.error());
  }
  if (const Status pulled = deployer.pull(options); !pulled) {
    const int exit = fail(options.command, pulled.error());
    return session.interrupted() ? exit_interrupted : exit;
  }
  ProjectOperation operation(session, target, options.limit, options.as_json());
  const auto id = deployer.submit(operation, options.limit);
  if (!id) {
    return fail(options.command, id.error());
  }
  if (choices.unfollowed != nullptr) {
    *choices.unfollowed = *id;
    deployer.finish();
    return start_exited_replicas(session, target, options, deployer.exited());
  }
  options.failures_tolerated = restarts_tolerated;
  const std::optional<int> exit = follow_deployment(session, target, options, *id);
  if (!exit) {
    return fail(options.command,
                Error{ErrorCode::not_found, "the scheduler does not know the deployment"},
                "synod ps");
  }
  if (*exit == exit_success) {
    if (const Status pruned = open.flags.removes_orphans ? operation.follow(true) : Status();
        !pruned) {
      stdio::println(stderr, " warning: unused secrets may remain: {}", pruned.error().message);
    }
    deployer.finish();
    if (const Status checked = deployer.check_awaited_health(); !checked) {
      static_cast<void>(fail(options.command, checked.error()));
      return exit_failed;
    }
    return start_exited_replicas(session, target, options, deployer.exited());
  }
  if (*exit == exit_failed && !session.interrupted()) {
    if (const std::string advice = root_advice(session, target, open.group); !advice.empty()) {
      stdio::println(stderr, " {}", as_typed(advice));
    }
  }
  return *exit;
}

Status pull_project(Session& session, const Target& target, const OpenProject& open,
                    const std::set<std::string>& services, bool ignores_buildable) {
  DeployChoices choices;
  choices.builds =
      ignores_buildable ? DeployChoices::Builds::always : DeployChoices::Builds::if_missing;
  choices.services = services;
  choices.pulls = Pulls::always;
  Deployer deployer(session, target, open, false, choices);
  SYNOD_TRY(deployer.locate());
  return deployer.pull({"compose", {}, {}});
}

int plan_project(Session& session, const Target& target, const OpenProject& open, bool as_json) {
  Deployer deployer(session, target, open, as_json);
  const auto planned = deployer.check();
  if (!planned) {
    static_cast<void>(fail("plan", planned.error()));
    return exit_failed;
  }
  for (const compose::Node* service : deployer.built_services()) {
    deployer.say(service->key + " would be built, and replaced if its image changes");
  }
  // No change of a definition, so the exit code does not tell of it.
  const ExitedServices exited = deployer.find_exited().value_or({});
  for (const std::string& service : exited.whole) {
    deployer.say(service + " has exited, and would be started again");
  }
  for (const Json& app : exited.partial) {
    deployer.say(
        fmt::format("the exited replicas of {} would be started again", app["name"].as_string()));
  }
  for (const std::string& path : deployer.new_secrets()) {
    deployer.say("the secret " + path + " would be created");
  }
  for (const std::string& path : deployer.changed_secrets()) {
    deployer.say("the secret " + path + " would be changed, and its services restarted");
  }
  std::vector<std::string> words = project_words(open.flags);
  for (const auto& [flag, is_given] :
       {std::pair("--stack", open.flags.is_stack), std::pair("--spread", open.flags.spreads),
        std::pair("--leave-data", open.flags.leaves_data),
        std::pair("--replicate", open.flags.replicates),
        std::pair("--end-replicate", open.flags.ends_replication),
        std::pair("--portable", open.flags.is_portable),
        std::pair("--with-registry-auth", open.flags.sends_logins)}) {
    if (is_given) {
      words.emplace_back(flag);
    }
  }
  return show_plan(with_hidden_values(open, *planned), Json::array(), words, as_json);
}

int validate_project(const ProjectFlags& flags, bool as_json) {
  const auto open = open_project(flags);
  const auto translation = open ? translate_for_any_cluster(*open) : open.error();
  const std::vector<std::string> warnings =
      translation ? warnings_of(*open, *translation) : std::vector<std::string>();
  if (as_json) {
    Json errors = Json::array();
    if (!translation) {
      errors.push(Json::object({{"message", translation.error().message}}));
    }
    print_json(Json::array().push(
        Json::object({{"file", flags.files.front()},
                      {"valid", translation.has_value()},
                      {"errors", errors},
                      {"warnings", Json::Array(warnings.begin(), warnings.end())}})));
  } else if (!translation) {
    stdio::println(stderr, "{}", translation.error().message);
  } else {
    for (const std::string& warning : warnings) {
      stdio::println(stderr, " warning: {}", warning);
    }
    std::vector<std::string> names;
    for (const Spec& spec : specs_of(*open, *translation)) {
      names.push_back(spec.name());
    }
    stdio::println(" {} is valid: {}", flags.files.front(), fmt::join(names, ", "));
  }
  return translation ? exit_success : exit_failed;
}

}  // namespace synod::cli
