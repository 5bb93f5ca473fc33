// Compose files from anywhere: compose.yaml, .env and other.yaml, separated by form feeds.
#include "fuzz/fuzz.h"
#include "orchestration/compose/build.h"
#include "orchestration/compose/project_for_tests.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/text/strings.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  std::vector<std::string> parts = text::to_strings(text::split(input, '\f'));
  parts.resize(3);
  compose::MemoryFiles files;
  files.contents = {
      {"/p/compose.yaml", parts[0]}, {"/p/.env", parts[1]}, {"/p/other.yaml", parts[2]}};
  const auto project = compose::load(files, {{"compose.yaml"}, "/p"});
  if (!project) {
    SYNOD_CHECK(!project.error().message.empty());
    return;
  }
  const bool is_stack = !compose::sign_of_stack(*project).empty();
  const auto placement = compose::place(*project, is_stack,
                                        {{{{"name", "h1"}, "10.0.0.1", true, true, true},
                                          {{"name", "h2"}, "10.0.0.2", true, false, true}}});
  SYNOD_CHECK(placement);
  const auto translation = compose::translate(*project, files, {"/p", is_stack, *placement});
  if (!translation) {
    SYNOD_CHECK(!compose::without_values(*project, translation.error().message).empty());
    return;
  }
  SYNOD_CHECK(translation->apps.size() == project->model["services"].children.size());
  for (const compose::ServiceApp& made : translation->apps) {
    SYNOD_CHECK(json::parse(json::to_string(made.app)));
    SYNOD_CHECK(
        !compose::build_flags(*project, project->model["services"][made.service]["build"]).empty());
  }
}

std::vector<Bytes> seeds() {
  return {R"(x-base: &base {restart: "on-failure:2", env_file: .env, cpus: 0.5, mem_limit: 1.5g}
services:
  web:
    <<: *base
    build: {context: ., args: [A], extra_hosts: {a: "::1"}}
    command: sh -c 'echo "$$A" ${B:-${A:?no}}'
    ports: ["127.0.0.1:80-81:90-91/udp", {target: 1, published: "2"}]
    volumes: ["./a:/a:ro", "v:/v", /x]
    healthcheck: {test: up, interval: 1m1.5s}
    depends_on: {db: {condition: service_healthy}}
    secrets: [{source: s, mode: 0440}]
  db: {extends: {file: other.yaml, service: db}, dns: !reset [], environment: {N: 1e3}}
volumes: {v: }
secrets: {s: {environment: A}}
)"
          "\fA=\"a\\n$B\" # c\nexport B='b'\fservices: {db: {image: db, ulimits: {nofile: 1}}}",
          R"(include: [other.yaml]
services:
  a:
    image: a
    hostname: "{{.Node.Hostname}}"
    links: ["b:c"]
    configs: [c]
    networks: {n: {aliases: [x]}}
    deploy:
      replicas: 3
      update_config: {parallelism: 2, delay: 1s}
      restart_policy: {max_attempts: 2, delay: 2s}
      placement: {constraints: [node.labels.a==b], max_replicas_per_node: 2}
networks: {n: {driver: overlay}}
configs: {c: {content: text}}
)"
          "\f\fservices: {b: {image: b, deploy: {mode: global}}}"};
}

SYNOD_FUZZ_TARGET(compose_file, one, seeds);

}  // namespace
}  // namespace synod::fuzz
