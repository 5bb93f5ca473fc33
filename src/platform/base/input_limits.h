// What may come over HTTP, in files or on a command line, and how much of it: one row for each
// limit. The parsers look here, docs/limits.md is made of these rows, and test/limits/ walks them.
//
// A limit lies above what people really bring. Who goes beyond it is told so at once, by its name.
// Parsers of what is stored do not look here: what was accepted once stays readable.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/base/limits.h"

namespace synod::limits {

struct Limit {
  const char* name;
  std::uint64_t value;
  const char* unit;    // "bytes", "labels": what is counted
  const char* of;      // "an app": what may have so many
  const char* beyond;  // what happens to one that has more
};

// "an app has more than 1000 labels (limit app_labels)". `allowed`: where a caller has its own.
std::string past(const Limit& limit, std::uint64_t allowed);
inline std::string past(const Limit& limit) { return past(limit, limit.value); }

// --- every HTTP server: masters, agents, schedulers, coordinators
inline constexpr Limit http_header_size{"http_header_size", http_header_size_bytes_max, "bytes",
                                        "the header of a request",
                                        "rejected (431), and the connection closes"};
inline constexpr Limit http_body_size{"http_body_size", http_body_size_bytes_max, "bytes",
                                      "the body of a request",
                                      "rejected (413), and the connection closes"};

inline constexpr Limit http_request_time{"http_request_time", 30, "seconds", "receiving a request",
                                         "rejected (408), and the connection closes"};
inline constexpr Limit http_connections{"http_connections", 16'384, "connections", "a server",
                                        "closed at once, and logged"};

// --- documents, sent or read from files
inline constexpr Limit document_size{"document_size", 8 << 20, "bytes", "a JSON or YAML document",
                                     "rejected"};
inline constexpr Limit document_depth{"document_depth", 64, "levels", "a JSON or YAML document",
                                      "rejected"};
// What aliases of YAML may add: a few of them can stand for gigabytes.
inline constexpr Limit document_aliases{"document_aliases", 2 << 20, "bytes of alias expansion",
                                        "a YAML document", "rejected"};
inline constexpr Limit document_values{"document_values", 1'000'000, "values",
                                       "a JSON or YAML document", "rejected"};

// --- apps, and what runs of jobs have in common with them
// Sandboxes are named by it, and more.
inline constexpr Limit app_name{"app_name", 180, "characters", "the id of an app",
                                "rejected (422)"};
// Linux starts no program with a longer argument or variable (MAX_ARG_STRLEN, less its last byte).
inline constexpr std::uint64_t argument_size_bytes_max = 131'071;
inline constexpr Limit app_command{"app_command", argument_size_bytes_max, "bytes",
                                   "the command of an app, or one of its arguments",
                                   "rejected (422)"};
inline constexpr Limit app_arguments{"app_arguments", 10'000, "arguments", "an app",
                                     "rejected (422)"};
inline constexpr Limit app_variable{"app_variable", argument_size_bytes_max, "bytes",
                                    "an environment variable, with its name", "rejected (422)"};
inline constexpr Limit app_variables{"app_variables", 5'000, "variables", "an app",
                                     "rejected (422)"};
inline constexpr Limit app_labels{"app_labels", 2'000, "labels", "an app", "rejected (422)"};
// All that its JSON may hold, whatever it is: what has no limit of its own has this one.
inline constexpr Limit app_values{"app_values", 50'000, "values", "an app", "rejected (422)"};
inline constexpr Limit app_ports{"app_ports", 1024, "ports", "an app", "rejected (422)"};
inline constexpr Limit app_instances{"app_instances", 20'000, "instances", "an app",
                                     "rejected (422)"};
inline constexpr Limit app_constraints{"app_constraints", 100, "constraints", "an app",
                                       "rejected (422)"};
inline constexpr Limit app_dependencies{"app_dependencies", 500, "dependencies", "an app",
                                        "rejected (422)"};
inline constexpr Limit app_files{"app_files", 1'000, "files to fetch", "an app", "rejected (422)"};
inline constexpr Limit output_files{"output_files", 1'000, "files", "the retained logs of a task",
                                    "rejected (422)"};
// As registries and Linux have it.
inline constexpr Limit image_name{"image_name", 255, "bytes", "the name of an image", "rejected"};
inline constexpr Limit file_name{"file_name", 255, "bytes", "the name of a fetched file",
                                 "rejected"};
inline constexpr Limit pattern_size{"pattern_size", 16 << 10, "bytes",
                                    "the regular expression of a constraint", "rejected (422)"};
// Of the program that it becomes: "a{1000}" is short.
inline constexpr Limit pattern_memory{"pattern_memory", 1 << 20, "bytes of memory",
                                      "the regular expression of a constraint", "rejected (422)"};
inline constexpr Limit selector_size{"selector_size", 8 << 10, "bytes", "a label selector",
                                     "rejected (422)"};

// --- jobs
inline constexpr Limit job_size{"job_size", 400'000, "bytes", "a job", "rejected (413)"};
inline constexpr Limit job_name{"job_name", 200, "characters", "the id of a job", "rejected (422)"};
inline constexpr Limit job_labels{"job_labels", 2'000, "labels", "a job", "rejected (422)"};
inline constexpr Limit job_dependencies{"job_dependencies", 500, "dependencies", "a job",
                                        "rejected (422)"};
inline constexpr Limit job_runs{"job_runs", 1'000, "active runs", "a job",
                                "rejected (409); a scheduled run is skipped"};
inline constexpr Limit job_values{"job_values", 40'000, "values", "a job", "rejected (422)"};
inline constexpr Limit schedule_name{"schedule_name", 255, "bytes", "the id of a schedule",
                                     "rejected (422)"};
inline constexpr Limit schedule_size{"schedule_size", 1'000, "bytes",
                                     "the cron expression of a schedule", "rejected (422)"};
inline constexpr Limit pause_reason{"pause_reason", 1'000, "bytes", "the reason for pausing a job",
                                    "rejected (422)"};
inline constexpr Limit zone_name{"zone_name", 100, "bytes", "the name of a time zone",
                                 "rejected (422)"};

// --- who may do what
inline constexpr Limit rights_name{"rights_name", 128, "bytes", "the name of a user or group",
                                   "rejected (400)"};
inline constexpr Limit rights_names{"rights_names", 20'000, "names", "a cluster", "rejected (400)"};
inline constexpr Limit rights_groups{"rights_groups", 200, "groups", "a name", "rejected (400)"};
inline constexpr Limit rights_place{"rights_place", 256, "bytes", "the path of a grant",
                                    "rejected (400)"};
inline constexpr Limit rights_levels{"rights_levels", 16, "levels", "the path of a grant",
                                     "rejected (400)"};
inline constexpr Limit rights_grants{"rights_grants", 200, "grants", "a path", "rejected (400)"};
inline constexpr Limit rights_limits{"rights_limits", 10'000, "paths with limits", "a cluster",
                                     "rejected (400)"};
inline constexpr Limit rights_paths{"rights_paths", 100, "paths and capabilities",
                                    "the limits of a path", "rejected (400)"};
inline constexpr Limit rights_tokens{"rights_tokens", 20, "valid tokens", "a name",
                                     "rejected (400)"};
inline constexpr Limit password_size{"password_size", 256, "bytes", "a password", "rejected (400)"};
inline constexpr Limit token_life{"token_life", 366, "days", "the lifetime of a token",
                                  "rejected (400)"};

// --- secrets of apps and jobs
inline constexpr Limit secret_size{"secret_size", 512 << 10, "bytes", "a secret", "rejected (413)"};
inline constexpr Limit secret_variable{"secret_variable", 64 << 10, "bytes",
                                       "a secret in an environment variable", "rejected (422)"};
inline constexpr Limit folder_secrets{"folder_secrets", 1'000, "secrets", "a namespace",
                                      "rejected (409)"};
inline constexpr Limit app_secrets{"app_secrets", 50, "secrets", "an app or a job",
                                   "rejected (422)"};

// --- what servers write down of what is done
inline constexpr Limit audit_lines{"audit_lines", 1'000, "lines a second",
                                   "the audit log of a server",
                                   "dropped, and their number is logged"};

// --- --resources and --attributes of agents, and what frameworks ask for
inline constexpr Limit resource_count{"resource_count", 1'000, "resources", "a list of resources",
                                      "rejected"};
inline constexpr Limit resource_ranges{"resource_ranges", ranges_per_resource_max, "ranges",
                                       "a resource", "rejected"};
inline constexpr Limit resource_names{"resource_names", 10'000, "names", "a set of names",
                                      "rejected"};
// Of frameworks, agents, executors, tasks, roles: what is made of them must fit into a path.
inline constexpr Limit id_size{"id_size", id_size_bytes_max, "bytes", "an id", "rejected"};
inline constexpr Limit attribute_count{"attribute_count", 1'000, "attributes", "an agent",
                                       "rejected"};

// --- files of settings
inline constexpr Limit zoo_cfg_size{"zoo_cfg_size", 1 << 20, "bytes", "zoo.cfg",
                                    "the server does not start"};
inline constexpr Limit my_id_size{"my_id_size", 64, "bytes", "the file myid",
                                  "the server does not start"};
inline constexpr Limit logins_size{"logins_size", 16 << 20, "bytes", "a JAAS login file",
                                   "the server does not start"};
inline constexpr Limit settings_size{"settings_size", 1 << 20, "bytes", "synod.conf", "rejected"};
inline constexpr Limit credentials_size{"credentials_size", 1 << 20, "bytes", "a credentials file",
                                        "the server does not start"};
inline constexpr Limit credentials_count{"credentials_count", 10'000, "principals",
                                         "a credentials file", "the server does not start"};
inline constexpr Limit acls_size{"acls_size", 1 << 20, "bytes", "the rules of --acls",
                                 "the server does not start"};
inline constexpr Limit acls_count{"acls_count", 10'000, "rules", "the rules of --acls",
                                  "the server does not start"};

// --- what agents and load balancers send to schedulers for service discovery
inline constexpr Limit followed_names{"followed_names", 2'000, "names",
                                      "a service discovery subscription",
                                      "rejected (400); an agent that needs more subscribes to all"};
// To read a report keeps a scheduler for a millisecond or two.
inline constexpr Limit report_rows{"report_rows", 250, "rows", "a traffic report",
                                   "rejected (400); Synod's servers send several reports"};

struct Part {
  const char* title;
  std::vector<const Limit*> limits;
};
// All of them, in the order of docs/limits.md.
std::vector<Part> table();

}  // namespace synod::limits
