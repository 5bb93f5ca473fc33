// Walks the table of platform/base/input_limits.h: what keeps to a limit is taken, what passes it
// by one is refused by the limit's name, soon and in little memory. And docs/limits.md is that
// table.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>

#include "cli/apps/documents.h"
#include "orchestration/containerizer/artifact.h"
#include "orchestration/master/core/validate.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/resources/text.h"
#include "orchestration/rights/limits.h"
#include "orchestration/rights/plans.h"
#include "orchestration/rights/secrets.h"
#include "orchestration/services/marathon/events.h"
#include "orchestration/services/marathon/group_json.h"
#include "orchestration/services/marathon/label_selector.h"
#include "orchestration/services/metronome/job_json.h"
#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/metronome/timetable.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/app_limits.h"
#include "orchestration/translate/ids.h"
#include "orchestration/translate/output.h"
#include "platform/access/acls.h"
#include "platform/access/credentials.h"
#include "platform/access/seal.h"
#include "platform/base/input_limits.h"
#include "platform/base/log.h"
#include "platform/base/service_limits.h"
#include "platform/http/audit.h"
#include "platform/http/reader.h"
#include "platform/http/server.h"
#include "platform/json/value.h"
#include "test/limits/names_for_tests.h"
#include "test/limits/rights_for_tests.h"
#include "test/real/real.h"

namespace synod {
namespace {

using Json = json::Value;

// What is said of an input that has so many; "": it is taken.
using Try = std::function<std::string(std::size_t count)>;

class Silence final : public Log {
 public:
  bool enabled(LogLevel) const override { return false; }
  void write(LogLevel, std::string_view, std::string_view) override {}
};

// --- texts of any size

std::string numbered(const std::string& name, std::size_t i) { return name + std::to_string(i); }

// "a0:1;a1:1" of "a", ":1" and ";".
std::string joined(std::size_t count, const std::string& name, const std::string& value,
                   const std::string& between) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) {
    all += (i == 0 ? "" : between) + numbered(name, i) + value;
  }
  return all;
}

// "a0: a0, a1: a1 ..."
Json object_of(std::size_t count) {
  Json object = Json::object();
  for (std::size_t i = 0; i < count; ++i) {
    const std::string name = numbered("a", i);
    object.append_member(name, name);
  }
  return object;
}

Json list_of(std::size_t count, const std::function<Json(std::size_t)>& item) {
  Json list = Json::array();
  for (std::size_t i = 0; i < count; ++i) {
    list.push(item(i));
  }
  return list;
}

// --- what users send

std::string request(const std::string& bytes) {
  http::RequestReader reader({limits::http_header_size.value, limits::http_body_size.value, false});
  const auto fed = reader.feed(bytes);
  return fed ? reader.is_done() ? "" : "there is more to come" : fed.error().why;
}

std::string request_with_fields(std::size_t size) {
  const std::string name = "X: ";
  const std::string end = "\r\n\r\n";
  return request("GET / HTTP/1.1\r\n" + name + std::string(size - name.size() - end.size(), 'x') +
                 end);
}

std::string request_with_body(std::size_t size) {
  return request("POST / HTTP/1.1\r\nContent-Length: " + std::to_string(size) + "\r\n\r\n" +
                 std::string(size, 'x'));
}

// A client that knows nothing but sockets.
class Client {
 public:
  explicit Client(std::uint16_t port) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const timeval patience{10, 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(socket_, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
  }
  ~Client() { ::close(socket_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void say(const std::string& bytes) {
    (void)!::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  std::string next_piece() {
    char piece[4096];
    const ssize_t size = ::recv(socket_, piece, sizeof piece, 0);
    return {piece, static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
  }
  std::string answer_to_end() {
    std::string all;
    char piece[4096];
    for (ssize_t size = 1; size > 0;) {
      size = ::recv(socket_, piece, sizeof piece, 0);
      all.append(piece, static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    }
    return all;
  }

 private:
  int socket_;
};

// What the next one hears when so many follow the events but for one.
std::string listener(std::size_t count) {
  constexpr std::size_t few = 2;  // who takes fewer says the same
  const bool is_one_more = count > limits::event_listeners.value;
  machine::Machine machine({.log_path = "", .log_level = LogLevel::error});
  ports::Lane& lane = machine.start_lane("server");
  std::unique_ptr<services::Events> events;
  std::unique_ptr<http::Server> server;
  std::uint16_t port = 0;
  machine.call(lane, [&] {
    events = std::make_unique<services::Events>(lane, few);
    server = std::make_unique<http::Server>(lane, machine.network(), http::ServerOptions(),
                                            [&](const http::Request& request, http::Responder to) {
                                              events->listen(request, std::move(to), {});
                                            });
    EXPECT_TRUE(server->listen({"127.0.0.1", 0}));
    port = server->address().port;
  });
  std::vector<std::unique_ptr<Client>> connected;
  std::string heard;
  for (std::size_t i = 0; i < (is_one_more ? few + 1 : few); ++i) {
    connected.push_back(std::make_unique<Client>(port));
    connected.back()->say("GET /v2/events HTTP/1.1\r\nHost: localhost\r\n\r\n");
    heard = connected.back()->next_piece();
  }
  machine.call(lane, [&] {
    server.reset();
    events.reset();
  });
  return heard.starts_with("HTTP/1.1 200") ? "" : heard;
}

// What a server answers to so many clients, each of whom says that, and what its log tells.
std::string served(http::ServerOptions options, std::size_t clients, const std::string& bytes) {
  const test::TemporaryDirectory directory;
  const std::string log = directory.path() + "/log";
  std::string all;
  {
    machine::Machine machine({.log_path = log, .log_level = LogLevel::warning});
    ports::Lane& lane = machine.start_lane("server");
    std::unique_ptr<http::Server> server;
    std::uint16_t port = 0;
    machine.call(lane, [&] {
      server = std::make_unique<http::Server>(lane, machine.network(), options,
                                              [](const http::Request&, http::Responder to) {
                                                to.respond(http::text_response(200, ""));
                                              });
      EXPECT_TRUE(server->listen({"127.0.0.1", 0}));
      port = server->address().port;
    });
    std::vector<std::unique_ptr<Client>> connected;
    for (std::size_t i = 0; i < clients; ++i) {
      connected.push_back(std::make_unique<Client>(port));
    }
    for (const auto& client : connected) {
      client->say(bytes);
      all += client->answer_to_end();
    }
    machine.call(lane, [&] { server.reset(); });
  }
  std::ifstream file(log);
  all.append(std::istreambuf_iterator<char>(file), {});
  return all.find("(limit ") == std::string::npos ? "" : all;
}

const std::string whole_request = "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

std::string request_that_lasts(std::size_t seconds) {
  const bool lasts = seconds > limits::http_request_time.value;
  http::ServerOptions options;
  options.request_timeout = Duration::millis(lasts ? 100 : 30'000);
  return served(options, 1, whole_request.substr(0, lasts ? 10 : whole_request.size()));
}

std::string connections(std::size_t count) {
  constexpr std::size_t few = 2;  // a server that takes fewer says the same
  http::ServerOptions options;
  options.connections_max = few;
  return served(options, count > limits::http_connections.value ? few + 1 : few, whole_request);
}

Json dependency(std::size_t i) { return Json::object({{"id", numbered("a", i)}}); }

// An app of an id, a command and that.
std::string app(const std::string& field, const Json& value) {
  Json json = Json::object({{"id", "/web"}, {"cmd", "x"}});
  return said(services::app_from_json(json.set(field, value)));
}

std::string app_with_pattern(const std::string& pattern) {
  return app("constraints",
             Json::array().push(Json::array().push("rack").push("LIKE").push(pattern)));
}

std::string app_with_arguments(const Json& arguments) {
  return said(services::app_from_json(Json::object({{"id", "/web"}, {"args", arguments}})));
}

// Of statuses that its readiness check takes: there may be any number of them.
std::string app_of_values(std::size_t count) {
  const Json check = Json::object(
      {{"httpStatusCodesForReady", list_of(count - 9, [](std::size_t) { return 200; })}});
  const Json port = Json::object({{"name", "http-api"}});
  return said(services::app_from_json(Json::object({{"id", "/web"},
                                                    {"cmd", "x"},
                                                    {"portDefinitions", Json::array().push(port)},
                                                    {"readinessChecks", Json::array().push(check)},
                                                    {"tasks", list_of(count, dependency)}})));
}

std::string in_words(const services::JobFaults& faults) {
  return faults.empty() ? "" : faults.front().path + " " + faults.front().text;
}

std::string job(const std::string& field, const Json& value) {
  Json json = Json::object({{"id", "backup"}, {"run", Json::object({{"cmd", "x"}, {"mem", 32}})}});
  json.set(field, value);
  services::JobFaults faults;
  Silence silence;
  services::Timetable zones([](const std::string&) { return std::optional(Bytes()); }, silence);
  const auto read = services::job_of_user(
      json, [&](const std::string& zone) { return zones.wrong_with(zone); }, &faults);
  return faults.empty() ? services::too_large(read).value_or("") : in_words(faults);
}

// It takes so many bytes as it is stored, with another one that it replaces.
std::string app_of_size(std::size_t size) {
  services::core::App app;
  app.name = "web";
  app.command = "x";
  const services::core::App former = app;
  app.command.append(size - services::record_size_of(app, &former), 'x');
  return services::wrong_with_size(app, &former).value_or("");
}

std::string group_of_levels(std::size_t levels) {
  Json group = Json::object();
  for (std::size_t i = 0; i < levels; ++i) {
    const Json inner = group;
    group = Json::object({{"groups", Json::array().push(Json(inner).set("id", "a"))}});
  }
  services::Faults faults;
  services::group_change(services::core::Core(), "", group, &faults);
  return faults.empty() ? "" : faults.front().text;
}

// Frameworks' ids, as they come and as the master judges them.
std::string id_of_size(std::size_t size) {
  const std::string id(size, 'x');
  const std::string read = translate::id_error(id).value_or("");
  const std::string judged = master::core::id_violation("the task id", id).value_or("");
  return read.empty() == judged.empty() ? judged : "only one of them takes it";
}

// Of networks, each of which says what is so anyway, and a disk if the number is even.
std::string job_of_values(std::size_t count) {
  const Json network = Json::object({{"mode", "host"}});
  Json run = Json::object({{"cmd", "x"}});
  run.set("networks", list_of((count - 5) / 2, [&](std::size_t) { return network; }));
  if (count % 2 == 0) {
    run.set("disk", 0);
  }
  return job("run", run);
}

// What is said when that many are asked for, one after the other.
std::string runs_of_job(std::size_t count) {
  services::jobs::Core core([](const auto&, WallTime) { return std::nullopt; });
  services::jobs::Effects effects;
  // Each start copies the record, so most runs are there from the beginning.
  services::jobs::Record record;
  record.job.id = "queue";
  for (std::size_t i = 0; i < count - 100; ++i) {
    record.runs.emplace_back().id = numbered("run", i);
  }
  core.step(services::jobs::Lead{{1000}, "t", {record}}, effects);
  for (std::size_t i = record.runs.size(); i < count; ++i) {
    effects.clear();
    core.step(services::jobs::Start{{1000}, 2, "queue"}, effects);
  }
  for (const auto& effect : effects) {
    const auto* reply = std::get_if<services::jobs::Reply>(&effect);
    if (reply != nullptr && reply->answer == services::jobs::Answer::conflict) {
      return reply->text;
    }
  }
  return "";
}

std::string job_with_schedule(const std::string& field, const std::string& value) {
  Json schedule = Json::object({{"id", "s"}, {"cron", "0 3 * * *"}});
  return job("schedules", Json::array().push(schedule.set(field, value)));
}

// Its record has so many bytes.
std::string job_of_size(std::size_t size) {
  const auto described = [](std::size_t letters) {
    services::jobs::Record record;
    services::JobFaults faults;
    record.job = services::job_from_json(
        Json::object({{"id", "backup"},
                      {"run", Json::object({{"cmd", "x"}, {"mem", 32}})},
                      {"description", std::string(letters, 'x')}}),
        [](const std::string&) { return ""; }, &faults);
    return services::job_record_to_json(record).size();
  };
  return job("description", std::string(size - described(1) + 1, 'x'));
}

// A file of that many bytes, read as settings are.
Try file(const limits::Limit& limit) {
  return [&limit](std::size_t size) {
    const test::TemporaryDirectory directory;
    machine::Machine machine({.log_path = "", .log_level = LogLevel::error});
    const std::string path = directory.path() + "/file";
    EXPECT_TRUE(ports::write_file_atomically(machine.disk(), path, Bytes(size, '#')));
    return said(ports::read_file(machine.disk(), path, limit));
  };
}

// A document that is one list within another.
std::string nested(std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); }

std::string yaml_with_aliases(std::size_t bytes) {
  // Without aliases it may have so many as it has by itself.
  constexpr std::size_t piece = 1 << 10;
  std::string text = "a: &a " + std::string(piece, 'x') + "\nb:\n";
  for (std::size_t behind = 0; behind < bytes + 40 * text.size(); behind += piece) {
    text += "- *a\n";
  }
  return text;
}

const std::map<std::string, Try>& tries() {
  static const std::map<std::string, Try> all = {
      {"http_header_size", request_with_fields},
      {"http_body_size", request_with_body},
      {"http_request_time", request_that_lasts},
      {"http_connections", connections},
      {"document_size",
       [](std::size_t n) { return said(json::parse("\"" + std::string(n - 2, 'x') + "\"")); }},
      {"document_depth", [](std::size_t n) { return said(json::parse(nested(n))); }},
      {"document_values",
       [](std::size_t n) {
         std::string text(2 * n - 1, ',');  // the list is one, too
         for (std::size_t i = 1; i + 1 < text.size(); i += 2) {
           text[i] = '0';
         }
         text.front() = '[';
         text.back() = ']';
         return said(json::parse(text));
       }},
      {"app_name",
       [](std::size_t n) {
         std::string name = joined(n / 8 + 1, "/web1234", "", "").substr(0, n + 1);
         return app("id", name.back() == '/' ? name.substr(0, n) + "x" : name);
       }},
      {"app_command", [](std::size_t n) { return app("cmd", std::string(n, 'x')); }},
      {"app_arguments",
       [](std::size_t n) {
         return app_with_arguments(list_of(n, [](std::size_t) { return "x"; }));
       }},
      {"app_variable",
       [](std::size_t n) {
         return app("env", Json::object({{"A", std::string(n - 2, 'x')}}));
       }},
      {"app_variables", [](std::size_t n) { return app("env", object_of(n)); }},
      {"app_labels", [](std::size_t n) { return app("labels", object_of(n)); }},
      {"app_ports",
       [](std::size_t n) { return app("ports", list_of(n, [](std::size_t) { return 0; })); }},
      {"app_instances", [](std::size_t n) { return app("instances", std::uint64_t{n}); }},
      {"app_constraints",
       [](std::size_t n) {
         return app("constraints", list_of(n, [](std::size_t i) {
                      return Json::array().push(numbered("a", i)).push("UNIQUE");
                    }));
       }},
      {"app_dependencies",
       [](std::size_t n) {
         return app("dependencies", list_of(n, [](std::size_t i) { return numbered("/a", i); }));
       }},
      {"app_values", app_of_values},
      {"app_size", app_of_size},
      {"group_levels", group_of_levels},
      {"event_listeners", listener},
      {"app_files",
       [](std::size_t n) {
         return app("fetch", list_of(n, [](std::size_t i) {
                      return Json::object({{"uri", numbered("http://h/", i)}});
                    }));
       }},
      {"output_files",
       [](std::size_t n) { return said(translate::kept_output_from(std::to_string(n) + "x1MB")); }},
      {"image_name",
       [](std::size_t n) {
         return app("container",
                    Json::object({{"docker", Json::object({{"image", std::string(n, 'x')}})}}));
       }},
      {"file_name",
       [](std::size_t n) {
         ::mesos::v1::CommandInfo command;
         command.add_uris()->set_value("http://h/" + std::string(n, 'x'));
         return said(containerizer::artifacts_from(command, ""));
       }},
      {"pattern_size", [](std::size_t n) { return app_with_pattern(std::string(n, 'x')); }},
      {"pattern_memory",  // how much one takes is RE2's to say
       [](std::size_t n) {
         const bool much = n > limits::pattern_memory.value;
         return app_with_pattern(joined(much ? 1000 : 10, "a", "{500}", "|"));
       }},
      {"selector_size",
       [](std::size_t n) { return said(services::LabelSelector::parse(std::string(n, 'x'))); }},
      {"job_size", job_of_size},
      {"job_name", [](std::size_t n) { return job("id", std::string(n, 'x')); }},
      {"job_labels", [](std::size_t n) { return job("labels", object_of(n)); }},
      {"job_dependencies",
       [](std::size_t n) { return job("dependencies", list_of(n, dependency)); }},
      {"job_runs", runs_of_job},
      {"job_values", job_of_values},
      {"schedule_name", [](std::size_t n) { return job_with_schedule("id", std::string(n, 'x')); }},
      {"schedule_size",
       [](std::size_t n) {
         return job_with_schedule("cron", "0 3 * * *" + std::string(n - 9, ' '));
       }},
      {"pause_reason",
       [](std::size_t n) {
         services::jobs::Job paused;
         paused.schedule.emplace().enabled = false;
         services::JobFaults faults;
         services::check_pause(paused, std::string(n, 'x'), &faults);
         return in_words(faults);
       }},
      {"zone_name",
       [](std::size_t n) {
         Silence silence;
         services::Timetable zones(nullptr, silence);
         const std::string wrong = zones.wrong_with(std::string(n, 'x'));
         return wrong.find("limit") == std::string::npos ? "" : wrong;  // there is none of the name
       }},
      {"rights_name", [](std::size_t n) { return named(std::string(n, 'x'), {}); }},
      {"rights_names",
       [](std::size_t n) {
         access::Book book;
         for (std::size_t i = 1; i < n; ++i) {
           book.names[numbered("a", i)];
         }
         return said(rights::to_name("ann", {}, asker())(book));
       }},
      {"rights_groups",
       [](std::size_t n) { return named("ann", std::vector<std::string>(n, "shop")); }},
      {"rights_place",
       [](std::size_t n) { return said(rights::check_place(std::string(n, 'x'))); }},
      {"rights_levels",
       [](std::size_t n) { return said(rights::check_place(joined(n, "/", "", ""))); }},
      {"rights_grants",
       [](std::size_t n) {
         access::Book book;
         for (std::size_t i = 1; i < n; ++i) {
           book.places["/shop"].emplace_back().who = numbered("a", i);
         }
         access::Grant grant;
         grant.who = "ann";
         grant.place = "/shop";
         return said(rights::to_grant(grant, asker())(book));
       }},
      {"rights_limits",
       [](std::size_t n) {
         access::Book book;
         for (std::size_t i = 1; i < n; ++i) {
           book.limits.places["/" + numbered("a", i)].run_as = "70000";
         }
         return said(rights::to_users({"/shop"}, {}, {})(book));
       }},
      {"rights_paths",
       [](std::size_t n) {
         json::Value paths = json::Value::array();
         for (std::size_t i = 0; i < n; ++i) {
           paths.push("/srv/" + numbered("a", i));
         }
         const auto wish = json::Value::object({{"host_paths", std::move(paths)}});
         return said(rights::to_limits("/shop", wish, {}, asker())(access::Book()));
       }},
      {"rights_tokens",
       [](std::size_t n) {
         access::Book book;
         for (std::size_t i = 1; i < n; ++i) {
           book.tokens[numbered("a", i)] = {"ann", 2, {}, 0, ""};
         }
         return said(rights::to_add_token("b", {"ann", 2, {}, 0, ""}, asker())(book));
       }},
      {"password_size",
       [](std::size_t n) { return said(rights::check_password(std::string(n, 'x'))); }},
      {"token_life", [](std::size_t n) { return said(rights::check_life(n * 86'400'000)); }},
      {"audit_lines",
       [](std::size_t n) {
         http::AuditBudget budget;
         bool taken = true;
         for (std::size_t i = 0; i < n; ++i) {
           taken = budget.takes_line(7);
         }
         return taken ? "" : limits::past(limits::audit_lines);
       }},
      {"secret_size", [](std::size_t n) { return secret_of(n, access::Book()); }},
      {"followed_names", following_of},
      {"app_routes", routes_of},
      {"report_rows", report_of},
      {"secret_variable", secret_in_variable},
      {"folder_secrets",
       [](std::size_t n) {
         access::Book book;
         for (std::size_t i = 1; i < n; ++i) {
           book.secrets["/shop/" + numbered("a", i)].versions.emplace_back();
         }
         return secret_of(1, book);
       }},
      {"app_secrets",
       [](std::size_t n) {
         Json secrets = Json::object();
         for (std::size_t i = 0; i < n; ++i) {
           secrets.append_member(numbered("a", i), Json::object({{"source", "shop/key"}}));
         }
         return app("secrets", secrets);
       }},
      {"resource_count",
       [](std::size_t n) { return said(resources::parse_resources(joined(n, "a", ":1", ";"))); }},
      {"resource_ranges",
       [](std::size_t n) {
         std::string text;
         for (std::size_t i = 0; i < n; ++i) {
           text += (i == 0 ? "" : ",") + numbered("", 2 * i) + "-" + numbered("", 2 * i);
         }
         return said(resources::parse_resources("ports:[" + text + "]"));
       }},
      {"resource_names",
       [](std::size_t n) {
         return said(resources::parse_resources("disks:{" + joined(n, "a", "", ",") + "}"));
       }},
      {"id_size", id_of_size},
      {"attribute_count",
       [](std::size_t n) { return said(resources::parse_attributes(joined(n, "a", ":b", ";"))); }},
      {"document_aliases",
       [](std::size_t n) {
         const bool much = n > limits::document_aliases.value;
         return said(cli::parse_documents(yaml_with_aliases(much ? n : 0), "a.yaml"));
       }},
      {"zoo_cfg_size", file(limits::zoo_cfg_size)},
      {"my_id_size", file(limits::my_id_size)},
      {"logins_size", file(limits::logins_size)},
      {"settings_size", file(limits::settings_size)},
      {"credentials_size",
       [](std::size_t n) {
         const std::string text = R"({"credentials":[]})";
         return said(access::Credentials::from(text + std::string(n - text.size(), ' ')));
       }},
      {"credentials_count",
       [](std::size_t n) {
         const Json list = list_of(n, [](std::size_t i) {
           return Json::object({{"principal", numbered("a", i)}, {"secret", "s"}});
         });
         return said(access::Credentials::from(to_string(Json::object({{"credentials", list}}))));
       }},
      {"acls_size",
       [](std::size_t n) { return said(access::Acls::from("{}" + std::string(n - 2, ' '))); }},
      {"acls_count",
       [](std::size_t n) {
         const Json any = Json::object({{"type", "ANY"}});
         const Json list = list_of(n, [&any](std::size_t) {
           return Json::object({{"principals", any}, {"roles", any}});
         });
         return said(access::Acls::from(to_string(Json::object({{"view_roles", list}}))));
       }},
  };
  return all;
}

// What it cost this process so far.
double seconds_of_work() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto in_seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return in_seconds(usage.ru_utime) + in_seconds(usage.ru_stime);
}

// So that what grows without end fails here, and not the machine.
void cap_memory() {
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
  const rlimit cap{rlim_t{1} << 30, rlim_t{1} << 30};
  ASSERT_EQ(setrlimit(RLIMIT_AS, &cap), 0);
#endif
}

TEST(Limits, each_is_kept_and_named) {
  cap_memory();
  std::size_t known = 0;
  for (const limits::Part& part : limits::table()) {
    for (const limits::Limit* limit : part.limits) {
      const auto it = tries().find(limit->name);
      ASSERT_NE(it, tries().end()) << limit->name << " has no input here";
      ++known;
      const double before = seconds_of_work();
      EXPECT_EQ(it->second(limit->value), "") << limit->name;
      const std::string refused = it->second(limit->value + 1);
      EXPECT_NE(refused.find("(limit " + std::string(limit->name) + ")"), std::string::npos)
          << limit->name << ": " << refused;
      EXPECT_LT(seconds_of_work() - before, 5) << limit->name;  // most of it makes the inputs
    }
  }
  EXPECT_EQ(known, tries().size());
}

// --- far beyond the limits: nothing that one user sends may stop everybody

TEST(Limits, what_is_far_beyond_is_refused_soon) {
  cap_memory();
  const std::pair<const char*, std::function<std::string()>> cases[] = {
      {"a pattern of 50 kB", [] { return app_with_pattern(joined(7'000, "a", "{99}", "|")); }},
      {"20,000 dependencies", [] { return job("dependencies", list_of(20'000, dependency)); }},
      {"a schedule of 1.1 MB",
       [] { return job_with_schedule("cron", joined(150'000, "", "", ",") + " * * * *"); }},
      {"a schedule that is all blanks",
       [] { return job_with_schedule("cron", "0 3 * * *" + std::string(1'100'000, ' ')); }},
      {"an id of 1 MB", [] { return job_with_schedule("id", std::string(1 << 20, 'x')); }},
      {"a zone of 1 MB", [] { return job_with_schedule("timezone", std::string(1 << 20, 'x')); }},
      {"200,000 labels", [] { return app("labels", object_of(200'000)); }},
      {"200,000 labels of a job", [] { return job("labels", object_of(200'000)); }},
      {"200,000 unknown fields of a run", [] { return job("run", object_of(200'000)); }},
      {"200,000 ports",
       [] { return app("ports", list_of(200'000, [](std::size_t) { return 0; })); }},
      {"200,000 health checks",
       [] {
         return app("healthChecks", list_of(200'000, [](std::size_t) { return Json::object(); }));
       }},
      {"a name of 1 MB", [] { return app("id", std::string(1 << 20, 'x')); }},
      {"a container of 200,000 fields", [] { return app("container", object_of(200'000)); }},
      {"a number of 1 MB", [] { return said(json::parse(std::string(1 << 20, '9') + "x")); }},
      {"a deep document", [] { return said(json::parse(nested(4'000'000))); }},
      {"100,000 resources",
       [] { return said(resources::parse_resources(joined(100'000, "a", ":1", ";"))); }},
  };
  for (const auto& [name, refuse] : cases) {
    const double before = seconds_of_work();
    const std::string refused = refuse();
    EXPECT_NE(refused, "") << name;
    EXPECT_LT(refused.size(), 4'000u << 10) << name;
    EXPECT_LT(seconds_of_work() - before, 3) << name;
  }
}

// An app that no limit of documents stops, and that an app's limits do: these count before anything
// is converted, on a thread that all others wait for.
TEST(Limits, what_an_app_may_not_have_is_counted_first) {
  constexpr std::size_t many = 60'000;
  const Json object = object_of(many);
  const Json texts = list_of(many, [](std::size_t i) { return numbered("/a", i); });
  const Json objects = list_of(many, [](std::size_t) { return Json::object(); });
  const Json lists = list_of(many, [](std::size_t) { return Json::array(); });
  const Json image = Json::object({{"image", "a"}});
  const std::pair<const char*, Json> cases[] = {
      {"args", texts},
      {"constraints", lists},
      {"container", Json::object({{"docker", image}, {"portMappings", objects}})},
      {"container", Json::object({{"docker", image}, {"volumes", objects}})},
      {"container", object},
      {"dependencies", texts},
      {"env", object},
      {"fetch", objects},
      {"healthChecks", Json::array().push(object)},
      {"labels", object},
      {"networks", Json::array().push(object)},
      {"portDefinitions", objects},
      {"portDefinitions", Json::array().push(Json::object({{"labels", object}}))},
      {"ports", texts},
      {"readinessChecks", Json::array().push(object)},
      {"uris", texts},
      {"whatever", object},
  };
  for (const auto& [field, value] : cases) {
    const Json app = Json::object({{"id", "/web"}, {field, value}});
    const double before = seconds_of_work();
    const std::string refused = said(services::app_from_json(app));
    const double spent = seconds_of_work() - before;
    EXPECT_NE(refused.find("(limit app_"), std::string::npos) << field << ": " << refused;
    EXPECT_LT(spent, 0.05) << field;
  }
}

// --- the page

std::string amount(const limits::Limit& limit) {
  const std::uint64_t value = limit.value;
  const std::string unit = limit.unit;
  constexpr std::string_view bytes = "bytes";
  if (unit.starts_with(bytes)) {
    for (const auto& [shift, name] : {std::pair(20, " MiB"), std::pair(10, " KiB")}) {
      if (value >> shift != 0 && value >> shift << shift == value) {
        return std::to_string(value >> shift) + name + unit.substr(bytes.size());
      }
    }
  }
  std::string digits = std::to_string(value);
  for (std::size_t at = digits.size(); at > 3; at -= 3) {
    digits.insert(at - 3, ",");
  }
  return digits + " " + unit;
}

std::string page() {
  std::string text =
      "# Limits\n\n"
      "Maximum sizes and counts of HTTP requests, files and command lines. Input above a limit is "
      "rejected at once, with a\nmessage that names it: `an app has more than 2000 labels (limit "
      "app_labels)`. Stored data is not affected when a\nlimit changes.\n\n"
      "The largest cluster that was tested had 1,000 secure nodes, of which 997 were simulated.\n"
      "[Benchmarks](benchmarks.md#a-secure-cluster) has the method and the results.\n\n"
      "<!-- Generated from src/platform/base/input_limits.h by `SYNOD_REWRITE=1 ./dev test "
      "test/limits`. -->\n";
  for (const limits::Part& part : limits::table()) {
    text += "\n## " + std::string(part.title) +
            "\n\n| limit | at most | of | beyond it |\n| --- | --- | --- | --- |\n";
    for (const limits::Limit* limit : part.limits) {
      text += "| `" + std::string(limit->name) + "` | " + amount(*limit) + " | " + limit->of +
              " | " + limit->beyond + " |\n";
    }
  }
  return text;
}

TEST(Limits, are_told_on_a_page) {
  const std::string path = "docs/limits.md";
  if (std::getenv("SYNOD_REWRITE") != nullptr) {
    std::ofstream(path, std::ios::binary) << page();
  }
  std::ifstream file(path, std::ios::binary);
  const std::string there(std::istreambuf_iterator<char>(file), {});
  EXPECT_EQ(there, page()) << "SYNOD_REWRITE=1 ./dev test test/limits writes it anew";
}

}  // namespace
}  // namespace synod
