#include "platform/base/input_limits.h"

#include <string_view>

#include "platform/base/service_limits.h"

namespace synod::limits {

std::string past(const Limit& limit, std::uint64_t allowed) {
  const bool is_text = std::string_view(limit.unit) == "bytes";
  return std::string(limit.of) + (is_text ? " is too long: more than " : " has more than ") +
         std::to_string(allowed) + " " + limit.unit + " (limit " + limit.name + ")";
}

std::vector<Part> table() {
  return {
      {"HTTP requests",
       {&http_header_size, &http_body_size, &http_request_time, &http_connections}},
      {"Documents", {&document_size, &document_depth, &document_values, &document_aliases}},
      {"Apps and job runs",
       {&app_name,     &app_command, &app_arguments, &app_variable,    &app_variables,
        &app_labels,   &app_ports,   &app_instances, &app_constraints, &app_dependencies,
        &app_files,    &app_values,  &app_size,      &group_levels,    &event_listeners,
        &output_files, &image_name,  &file_name,     &pattern_size,    &pattern_memory,
        &selector_size}},
      {"Jobs",
       {&job_size, &job_name, &job_labels, &job_dependencies, &job_runs, &job_values,
        &schedule_name, &schedule_size, &pause_reason, &zone_name}},
      {"Access control",
       {&rights_name, &rights_names, &rights_groups, &rights_place, &rights_levels, &rights_grants,
        &rights_limits, &rights_paths, &rights_tokens, &password_size, &token_life, &audit_lines}},
      {"Secrets", {&secret_size, &secret_variable, &folder_secrets, &app_secrets}},
      {"Names", {&followed_names, &report_rows, &app_routes}},
      {"Resources and attributes",
       {&resource_count, &resource_ranges, &resource_names, &attribute_count, &id_size}},
      {"Configuration files",
       {&zoo_cfg_size, &my_id_size, &logins_size, &settings_size, &credentials_size,
        &credentials_count, &acls_size, &acls_count}},
  };
}

}  // namespace synod::limits
