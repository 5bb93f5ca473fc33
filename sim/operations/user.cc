#include "sim/operations/user.h"

#include <fmt/format.h>

namespace synod::sim::stored_operations {

void User::send(const std::string& method, const std::string& path, const std::string& body,
                const Then& then) {
  is_busy_ = true;
  client_.send(method, path, body);
  await_answer(then);
}

void User::await_answer(const Then& then) {
  world_.after(Duration::millis(50), [this, then] {
    if (!client_.is_idle()) {
      return await_answer(then);
    }
    is_busy_ = false;
    SYNOD_CHECK(client_.status() != 401 && client_.status() != 403);  // or the run tests nothing
    if (client_.status() / 100 != 2) {
      world_.note("refused: " + client_.body());
    } else if (then) {
      then();
    }
  });
}

void User::begin(const char* kind, const std::string& app, int instance, const std::string& more,
                 const std::function<void(const std::string&)>& then) {
  const std::string all = "/synod/v1/volume-operations";
  send("POST", all,
       fmt::format(R"({{"kind":"{}","app":"{}","instance":{}{}}})", kind, app, instance, more),
       [=, this] { then(fmt::format("{}/{}", all, answer()["id"].as_string())); });
}

void User::await_copying(const std::string& route, const Then& then) {
  send("GET", route, "", [=, this] {
    answer()["step"].as_string() == "stopping" ? await_copying(route, then) : then();
  });
}

void User::back_up(const std::string& app, int instance,
                   const std::function<void(const Bytes&)>& then) {
  begin("backup", app, instance, "", [=, this](const std::string& route) {
    await_copying(route, [=, this] {
      send("POST", route + "?piece=0", "", [=, this] {
        send("POST", route + "?piece=1", "", [then, copy = client_.body()] { then(copy); });
      });
    });
  });
}

void User::restore(const std::string& app, int instance, const Bytes& content, bool undoes_it) {
  const char* more = R"(,"restore":{"id":"0000000a"},"manifest":{"instances":[{"instance":1,)"
                     R"("volumes":[{"kind":"persistent","name":"data","file":"volume-1.tar"}]}]})";
  begin("restore", app, instance, more, [=, this](const std::string& route) {
    send("POST", route + "?piece=0", content, [=, this] {
      send("POST", route + "?piece=1", "",
           undoes_it ? Then([=, this] { undo_once_done(route); }) : nullptr);
    });
  });
}

void User::undo_once_done(const std::string& route) {
  send("GET", route, "", [=, this] {
    if (answer()["step"].as_string() != "done") {
      return undo_once_done(route);
    }
    send("POST", "/synod/v1/volume-operations",
         fmt::format(R"({{"kind":"restore","restore":{{"id":"0000000b","undo":"{}"}}}})",
                     answer()["id"].as_string()));
  });
}

void User::move(const std::string& app, int instance, const std::string& agent) {
  begin("move", app, instance, R"(,"agent_id":")" + agent + "\"", [](const std::string&) {});
}

}  // namespace synod::sim::stored_operations
