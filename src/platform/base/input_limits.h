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
                                        "the fields of a request",
                                        "refused (431), and the connection closes"};
inline constexpr Limit http_body_size{"http_body_size", http_body_size_bytes_max, "bytes",
                                      "the body of a request",
                                      "refused (413), and the connection closes"};

inline constexpr Limit http_request_time{"http_request_time", 30, "seconds",
                                         "the arrival of a request",
                                         "refused (408), and the connection closes"};
inline constexpr Limit http_connections{"http_connections", 16'384, "connections", "a server",
                                        "closed at once; the server's log tells it"};

// --- documents, sent or read from files
inline constexpr Limit document_size{"document_size", 8 << 20, "bytes", "a JSON or YAML document",
                                     "refused"};
inline constexpr Limit document_depth{"document_depth", 64, "levels", "a JSON or YAML document",
                                      "refused"};
// What aliases of YAML may add: a few of them can stand for gigabytes.
inline constexpr Limit document_aliases{"document_aliases", 2 << 20, "bytes behind aliases",
                                        "a YAML document", "refused"};
inline constexpr Limit document_values{"document_values", 1'000'000, "values",
                                       "a JSON or YAML document", "refused"};

// --- apps, and what runs of jobs have in common with them
// Sandboxes are named by it, and more.
inline constexpr Limit app_name{"app_name", 180, "characters", "the id of an app", "refused (422)"};
// Linux starts no program with a longer argument or variable (MAX_ARG_STRLEN, less its last byte).
inline constexpr std::uint64_t argument_size_bytes_max = 131'071;
inline constexpr Limit app_command{"app_command", argument_size_bytes_max, "bytes",
                                   "the command of an app, or one of its arguments",
                                   "refused (422)"};
inline constexpr Limit app_arguments{"app_arguments", 10'000, "arguments", "an app",
                                     "refused (422)"};
inline constexpr Limit app_variable{"app_variable", argument_size_bytes_max, "bytes",
                                    "a variable of the environment, with its name",
                                    "refused (422)"};
inline constexpr Limit app_variables{"app_variables", 5'000, "variables", "an app",
                                     "refused (422)"};
inline constexpr Limit app_labels{"app_labels", 2'000, "labels", "an app", "refused (422)"};
// All that its JSON may hold, whatever it is: what has no limit of its own has this one.
inline constexpr Limit app_values{"app_values", 50'000, "values", "an app", "refused (422)"};
inline constexpr Limit app_ports{"app_ports", 100, "ports", "an app", "refused (422)"};
inline constexpr Limit app_instances{"app_instances", 20'000, "instances", "an app",
                                     "refused (422)"};
inline constexpr Limit app_constraints{"app_constraints", 100, "constraints", "an app",
                                       "refused (422)"};
inline constexpr Limit app_dependencies{"app_dependencies", 500, "dependencies", "an app",
                                        "refused (422)"};
inline constexpr Limit app_files{"app_files", 1'000, "files to fetch", "an app", "refused (422)"};
inline constexpr Limit output_files{"output_files", 1'000, "files",
                                    "the output of a task that is kept", "refused (422)"};
// As registries and Linux have it.
inline constexpr Limit image_name{"image_name", 255, "bytes", "the name of an image", "refused"};
inline constexpr Limit file_name{"file_name", 255, "bytes", "the name of a fetched file",
                                 "refused"};
inline constexpr Limit pattern_size{"pattern_size", 16 << 10, "bytes",
                                    "the regular expression of a constraint", "refused (422)"};
// Of the program that it becomes: "a{1000}" is short.
inline constexpr Limit pattern_memory{"pattern_memory", 1 << 20, "bytes of memory",
                                      "the regular expression of a constraint", "refused (422)"};
inline constexpr Limit selector_size{"selector_size", 8 << 10, "bytes", "a selector of labels",
                                     "refused (422)"};

// --- jobs
inline constexpr Limit job_size{"job_size", 400'000, "bytes", "a job", "refused (413)"};
inline constexpr Limit job_name{"job_name", 200, "characters", "the id of a job", "refused (422)"};
inline constexpr Limit job_labels{"job_labels", 2'000, "labels", "a job", "refused (422)"};
inline constexpr Limit job_dependencies{"job_dependencies", 500, "dependencies", "a job",
                                        "refused (422)"};
inline constexpr Limit job_runs{"job_runs", 1'000, "runs that are not over", "a job",
                                "refused (409); a start by its schedule is skipped"};
inline constexpr Limit job_values{"job_values", 40'000, "values", "a job", "refused (422)"};
inline constexpr Limit schedule_name{"schedule_name", 255, "bytes", "the id of a schedule",
                                     "refused (422)"};
inline constexpr Limit schedule_size{"schedule_size", 1'000, "bytes", "the cron of a schedule",
                                     "refused (422)"};
inline constexpr Limit pause_reason{"pause_reason", 1'000, "bytes", "the reason why a job rests",
                                    "refused (422)"};
inline constexpr Limit zone_name{"zone_name", 100, "bytes", "the name of a time zone",
                                 "refused (422)"};

// --- who may do what
inline constexpr Limit rights_name{"rights_name", 128, "bytes", "the name of a person or a group",
                                   "refused (400)"};
inline constexpr Limit rights_names{"rights_names", 20'000, "names", "a cluster", "refused (400)"};
inline constexpr Limit rights_groups{"rights_groups", 200, "groups", "a name", "refused (400)"};
inline constexpr Limit rights_place{"rights_place", 256, "bytes", "a place that is granted",
                                    "refused (400)"};
inline constexpr Limit rights_levels{"rights_levels", 16, "levels", "a place that is granted",
                                     "refused (400)"};
inline constexpr Limit rights_grants{"rights_grants", 200, "grants", "a place", "refused (400)"};
inline constexpr Limit rights_limits{"rights_limits", 10'000, "folders with limits", "a cluster",
                                     "refused (400)"};
inline constexpr Limit rights_paths{"rights_paths", 100, "paths and capabilities",
                                    "the limits of a place", "refused (400)"};
inline constexpr Limit rights_tokens{"rights_tokens", 20, "tokens that count", "a name",
                                     "refused (400)"};
inline constexpr Limit password_size{"password_size", 256, "bytes", "a password", "refused (400)"};
inline constexpr Limit token_life{"token_life", 366, "days", "the life of a token",
                                  "refused (400)"};

// --- secrets of apps and jobs
inline constexpr Limit secret_size{"secret_size", 512 << 10, "bytes", "a secret", "refused (413)"};
inline constexpr Limit secret_variable{"secret_variable", 64 << 10, "bytes",
                                       "a secret that is the value of a variable", "refused (422)"};
inline constexpr Limit folder_secrets{"folder_secrets", 1'000, "secrets", "a folder",
                                      "refused (409)"};
inline constexpr Limit app_secrets{"app_secrets", 50, "secrets", "an app or a job",
                                   "refused (422)"};

// --- what servers write down of what is done
inline constexpr Limit audit_lines{"audit_lines", 1'000, "lines a second", "the audit of a server",
                                   "counted, and told as a number"};

// --- --resources and --attributes of agents, and what frameworks ask for
inline constexpr Limit resource_count{"resource_count", 1'000, "resources", "a list of resources",
                                      "refused"};
inline constexpr Limit resource_ranges{"resource_ranges", ranges_per_resource_max, "ranges",
                                       "a resource", "refused"};
inline constexpr Limit resource_names{"resource_names", 10'000, "names", "a set of names",
                                      "refused"};
// Of frameworks, agents, executors, tasks, roles: what is made of them must fit into a path.
inline constexpr Limit id_size{"id_size", id_size_bytes_max, "bytes", "an id", "refused"};
inline constexpr Limit attribute_count{"attribute_count", 1'000, "attributes", "an agent",
                                       "refused"};

// --- files of settings
inline constexpr Limit zoo_cfg_size{"zoo_cfg_size", 1 << 20, "bytes", "zoo.cfg",
                                    "its server does not start"};
inline constexpr Limit my_id_size{"my_id_size", 64, "bytes", "the file myid",
                                  "its server does not start"};
inline constexpr Limit logins_size{"logins_size", 16 << 20, "bytes", "a file of logins",
                                   "its server does not start"};
inline constexpr Limit settings_size{"settings_size", 1 << 20, "bytes", "synod.conf", "refused"};
inline constexpr Limit credentials_size{"credentials_size", 1 << 20, "bytes",
                                        "a file of credentials", "its server does not start"};
inline constexpr Limit credentials_count{"credentials_count", 10'000, "principals",
                                         "a file of credentials", "its server does not start"};
inline constexpr Limit acls_size{"acls_size", 1 << 20, "bytes", "the rules of --acls",
                                 "its server does not start"};
inline constexpr Limit acls_count{"acls_count", 10'000, "rules", "the rules of --acls",
                                  "its server does not start"};

// --- what agents and load balancers send to schedulers for service discovery
inline constexpr Limit followed_names{"followed_names", 2'000, "names",
                                      "a request to follow some names",
                                      "refused (400); an agent that needs more follows all"};
// To read a report keeps a scheduler for a millisecond or two.
inline constexpr Limit report_rows{"report_rows", 250, "rows", "a report of calls",
                                   "refused (400); our servers send several reports"};

struct Part {
  const char* title;
  std::vector<const Limit*> limits;
};
// All of them, in the order of docs/limits.md.
std::vector<Part> table();

}  // namespace synod::limits
