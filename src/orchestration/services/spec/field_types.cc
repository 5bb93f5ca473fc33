#include "orchestration/services/spec/field_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <sstream>
#include <string_view>

#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "platform/base/text/strings.h"

namespace synod::services {
// Its own namespace: the names of the types are common words.
namespace field_rules {
namespace {

using Json = json::Value;

enum class FieldType { string, boolean, whole_number, array, object };

struct FieldRule {
  std::string_view path;  // "*" is each item or member
  FieldType type;
  // Between spaces: the members that an object may have, or the values of a string; "": any.
  std::string_view only = {};
};

using enum FieldType;

// Fields whose readers check them are left out.
constexpr FieldRule app_field_rules[] = {
    {"args", array},
    {"user", string},
    {"resourceLimits", object},
    {"constraints", array},
    {"acceptedResourceRoles", array},
    {"acceptedResourceRoles/*", string},
    {"dependencies", array},
    {"secrets", object},
    {"networks", array},
    {"networks/*/name", string},
    {"networks/*/labels", object},
    {"networks/*/labels/*", string},
    {"ipAddress", object},
    {"ipAddress/networkName", string},
    {"ports", array},
    {"portDefinitions", array},
    {"portDefinitions/*", object},
    {"portDefinitions/*/name", string},
    {"portDefinitions/*/labels", object},
    {"portDefinitions/*/labels/*", string},
    {"container", object},
    {"container/type", string},
    {"container/volumes", array},
    {"container/volumes/*/mode", string},
    {"container/volumes/*/persistent/type", string},
    {"container/portMappings", array},
    {"container/portMappings/*", object},
    {"container/portMappings/*/name", string},
    {"container/portMappings/*/labels", object},
    {"container/portMappings/*/labels/*", string},
    {"container/docker/network", string},
    {"container/docker/privileged", boolean},
    {"container/docker/forcePullImage", boolean},
    {"container/docker/portMappings", array},
    {"container/docker/portMappings/*", object},
    {"container/docker/parameters", array},
    {"container/docker/parameters/*", object, " key value "},
    {"container/linuxInfo", object},
    {"container/linuxInfo/seccomp", object},
    {"container/linuxInfo/seccomp/unconfined", boolean},
    {"container/linuxInfo/ipcInfo", object},
    {"container/linuxInfo/ipcInfo/mode", string},
    {"container/linuxInfo/ipcInfo/shmSize", whole_number},
    {"residency", object},
    {"residency/taskLostBehavior", string},
    {"upgradeStrategy", object},
    {"unreachableStrategy/inactiveAfterSeconds", whole_number},
    {"unreachableStrategy/expungeAfterSeconds", whole_number},
    {"unreachableStrategy/replaceAfterSeconds", whole_number},
    {"unreachableStrategy/stopAfterSeconds", whole_number},
    {"unreachableStrategy/replaceLostAfterSeconds", whole_number},
    {"primaryCheck", object},
    {"primaryCheck/path", string},
    {"primaryCheck/ipProtocol", string, " IPv4 IPv6 "},
    {"primaryCheck/ignoreHttp1xx", boolean},
    {"uris", array},
    {"fetch", array},
    {"fetch/*/extract", boolean},
    {"fetch/*/executable", boolean},
    {"fetch/*/cache", boolean},
    {"fetch/*/destPath", string},
    {"healthChecks/*", object},
    {"healthChecks/*/path", string},
    {"healthChecks/*/ipProtocol", string, " IPv4 IPv6 "},
    {"healthChecks/*/ignoreHttp1xx", boolean},
    {"readinessChecks/*", object},
    {"readinessChecks/*/name", string},
    {"readinessChecks/*/path", string},
    {"readinessChecks/*/httpStatusCodesForReady", array},
};

// What a pod shares with apps is checked when its parts are read as apps.
constexpr FieldRule pod_field_rules[] = {
    {"environment", object},
    {"networks", array},
    {"networks/*", object, " mode name labels "},
    {"networks/*/name", string},
    {"executorResources", object},
    {"volumes", array},
    {"volumes/*", object, " name host secret persistent "},
    {"scaling", object},
    {"scaling/kind", string},
    {"scaling/maxInstances", whole_number},
    {"scheduling", object},
    {"scheduling/backoff", object},
    {"scheduling/placement", object},
    {"scheduling/placement/constraints", array},
    {"scheduling/placement/constraints/*", object, " fieldName operator value "},
    {"containers/*/environment", object},
    {"containers/*/exec", object},
    {"containers/*/exec/command", object},
    {"containers/*/exec/overrideEntrypoint", boolean},
    {"containers/*/lifecycle", object, " killGracePeriodSeconds "},
    {"containers/*/volumeMounts", array},
    {"containers/*/volumeMounts/*/readOnly", boolean},
    {"containers/*/endpoints", array},
    {"containers/*/endpoints/*/containerPort", whole_number},
    {"containers/*/endpoints/*/hostPort", whole_number},
    {"containers/*/endpoints/*/protocol", array},
    {"containers/*/endpoints/*/protocol/*", string, " tcp udp http https TCP UDP HTTP HTTPS "},
    {"containers/*/healthCheck", object,
     " http tcp exec gracePeriodSeconds intervalSeconds maxConsecutiveFailures timeoutSeconds "
     "delaySeconds "},
    {"containers/*/healthCheck/http", object, " endpoint path scheme "},
    {"containers/*/healthCheck/http/scheme", string, " HTTP HTTPS http https "},
    {"containers/*/healthCheck/tcp", object, " endpoint "},
    {"containers/*/healthCheck/exec", object, " command "},
    {"containers/*/healthCheck/exec/command", object, " shell "},
};

constexpr FieldRule job_field_rules[] = {
    {"dependencies/*", object, " id "},
    {"run/args", array},
    {"run/user", string},
    {"run/secrets", object},
    {"run/networks/*", object, " mode "},
    {"run/placement", object, " constraints "},
    {"run/placement/constraints", array},
    {"run/placement/constraints/*", object, " attribute operator value "},
    {"run/artifacts", array},
    {"run/artifacts/*/extract", boolean},
    {"run/artifacts/*/executable", boolean},
    {"run/artifacts/*/cache", boolean},
    {"run/artifacts/*/destPath", string},
    {"run/volumes", array},
    {"run/volumes/*/mode", string},
    {"run/docker/network", string, " HOST "},  // runs always have the machine's
    {"run/docker/privileged", boolean},
    {"run/docker/forcePullImage", boolean},
    {"run/docker/parameters", array},
    {"run/docker/parameters/*", object, " key value "},
    {"run/ucr", object, " image privileged "},
    {"run/ucr/privileged", boolean},
    {"run/ucr/image", object, " id kind forcePull "},
    {"run/ucr/image/kind", string},
    {"run/ucr/image/forcePull", boolean},
};

// As Marathon names the fault; nullptr if there is none.
const char* type_fault(const Json& value, FieldType type) {
  switch (type) {
    case string: return value.is_string() ? nullptr : "error.expected.jsstring";
    case boolean: return value.kind() == Json::Kind::boolean ? nullptr : "error.expected.jsboolean";
    case whole_number: return value.as_int(-1) >= 0 ? nullptr : "error.expected.jsnumber";
    case array: return value.is_array() ? nullptr : "error.expected.jsarray";
    case object: return value.is_object() ? nullptr : "error.expected.jsobject";
  }
  return nullptr;
}

void check_field(const Json& value, const FieldRule& rule, const std::string& path,
                 Faults* faults) {
  const auto is_listed = [&rule](std::string_view word) {
    return rule.only.empty() ||
           (!word.contains(' ') && rule.only.find(" " + std::string(word) + " ") != rule.only.npos);
  };
  if (const char* fault = type_fault(value, rule.type)) {
    faults->push_back({path, fault, true});
    return;
  }
  if (value.is_string() && !is_listed(value.as_string())) {
    faults->push_back(
        not_allowed(path, fmt::format("{}", fmt::join(text::fields(rule.only, " "), ", "))));
  }
  if (value.is_object() && !rule.only.empty()) {
    std::istringstream words{std::string(rule.only)};
    reject_unknown_fields(value, path, {std::istream_iterator<std::string>(words), {}}, faults);
  }
}

// `rest`: of the rule's path, what lies below `value`.
void apply_field_rule(const Json& value, const FieldRule& rule, std::string_view rest,
                      const std::string& path, Faults* faults) {
  if (says_nothing(value) || faults->size() >= faults_told_max) {
    return;
  }
  if (rest.empty()) {
    return check_field(value, rule, path, faults);
  }
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  const std::string step(rest.substr(0, slash));
  rest.remove_prefix(std::min(slash + 1, rest.size()));
  if (step != "*") {
    return apply_field_rule(value[step], rule, rest, path + "/" + step, faults);
  }
  for (std::size_t i = 0; i < value.items().size(); ++i) {
    apply_field_rule(value.items()[i], rule, rest, path + "(" + std::to_string(i) + ")", faults);
  }
  for (const auto& [name, member] : value.members()) {
    apply_field_rule(member, rule, rest, path + "(" + name + ")", faults);
  }
}

void apply_field_rules(const Json& json, std::span<const FieldRule> rules, Faults* faults) {
  for (const FieldRule& rule : rules) {
    apply_field_rule(json, rule, rule.path, "", faults);
  }
}

}  // namespace
}  // namespace field_rules

void check_app_types(const json::Value& app, Faults* faults) {
  using namespace field_rules;
  apply_field_rules(app, app_field_rules, faults);
  // It may also be the word "disabled".
  if (const json::Value& strategy = app["unreachableStrategy"]; strategy.is_object()) {
    check_field(
        strategy,
        {"", object,
         " inactiveAfterSeconds expungeAfterSeconds stopAfterSeconds replaceLostAfterSeconds "
         "replaceAfterSeconds "},
        "/unreachableStrategy", faults);
  }
}

void check_pod_types(const json::Value& pod, Faults* faults) {
  field_rules::apply_field_rules(pod, field_rules::pod_field_rules, faults);
}

void check_job_types(const json::Value& job, Faults* faults) {
  field_rules::apply_field_rules(job, field_rules::job_field_rules, faults);
}

}  // namespace synod::services
