// A coordinator with a thread for each of its parts, under the load of both protocols. It is there
// for the thread sanitizer: other tests of the coordinator run on simulated threads.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "coordination/coordinator/node.h"
#include "coordination/zkclient/client.h"
#include "platform/base/text/base64.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "test/real/real.h"

namespace synod::coordinator {
namespace {

constexpr int clients_of_each_kind = 4;
constexpr int zookeeper_rounds = 150;
constexpr int etcd_rounds = 2;
constexpr int txns_in_a_round = 25;  // so that each delete is a large revision
constexpr int puts_in_a_txn = 100;

// Sets a watch and fires it, until it is told to stop.
class ZooKeeperLoad {
 public:
  ZooKeeperLoad(test::Real& real, const ports::Address& server, int number)
      : path_(fmt::format("/load{}", number)),
        client_(real.lane(), real.machine().network(),
                {.connect = zkclient::parse_connect_string(to_string(server)).value()},
                [this](zkclient::State state) {
                  if (state == zkclient::State::connected && !std::exchange(has_begun_, true)) {
                    client_.create_path(path_, [this](const auto&) { next_round(); });
                  }
                }) {}

  int rounds() const { return rounds_; }

 private:
  void next_round() {
    client_.get_data(
        path_,
        [this](const zkwire::WatcherEvent&) {
          ++rounds_;
          next_round();
        },
        [](const auto&) {});
    client_.set_data(path_, Bytes(200, 'x'), -1, [](const auto&) {});
  }

  const std::string path_;
  bool has_begun_ = false;
  int rounds_ = 0;
  zkclient::Client client_;
};

// Fills a range of its own, reads it and deletes it, while it watches it.
class EtcdLoad {
 public:
  EtcdLoad(test::Real& real, const ports::Address& server, int number)
      : http_(real.lane(), real.machine().network()),
        server_{server.host, server.port},
        prefix_(fmt::format("{}/", number)),
        range_(fmt::format(R"("key":"{}","range_end":"{}")", text::to_base64(prefix_),
                           text::to_base64(fmt::format("{}0", number)))) {
    watch_ = http_.stream(
        server_, post("watch", R"({"create_request":{"start_revision":1,)" + range_ + "}}"), {},
        {[](const http::Response&) {}, [this](ByteView piece) { count_events(piece); },
         [](const Status&) {}});
    fill();
  }

  bool is_done() const {
    return rounds_ == etcd_rounds && events_ == 2 * etcd_rounds * txns_in_a_round * puts_in_a_txn;
  }

 private:
  static http::Request post(const std::string& path, std::string body) {
    http::Request request;
    request.method = "POST";
    request.target = "/v3/" + path;
    request.body = std::move(body);
    return request;
  }

  void ask(const std::string& path, std::string body, std::function<void(json::Value)> then) {
    call_ = http_.request(server_, post(path, std::move(body)), {.timeout = Duration::seconds(60)},
                          [then = std::move(then)](const Result<http::Response>& response) {
                            ASSERT_TRUE(response);
                            ASSERT_EQ(response->status, 200) << response->body;
                            then(json::parse(response->body).value());
                          });
  }

  void count_events(ByteView piece) {
    unread_ += piece;
    for (std::size_t end = 0; (end = unread_.find('\n')) != std::string::npos;
         unread_.erase(0, end + 1)) {
      const json::Value response = json::parse(unread_.substr(0, end)).value();
      events_ += static_cast<int>(response["result"]["events"].items().size());
    }
  }

  void fill() {
    std::string puts;
    for (int i = 0; i < puts_in_a_txn; ++i) {
      puts += fmt::format(R"({}{{"request_put":{{"key":"{}"}}}})", i == 0 ? "" : ",",
                          text::to_base64(fmt::format("{}{}.{}", prefix_, txns_, i)));
    }
    ask("kv/txn", R"({"success":[)" + puts + "]}", [this](const json::Value&) {
      ++txns_ % txns_in_a_round == 0 ? read_and_delete() : fill();
    });
  }

  void read_and_delete() {
    ask("kv/range", "{" + range_ + "}", [this](const json::Value& found) {
      EXPECT_EQ(std::ssize(found["kvs"].items()), txns_in_a_round * puts_in_a_txn);
      ask("kv/deleterange", "{" + range_ + "}", [this](const json::Value&) {
        if (++rounds_ < etcd_rounds) {
          fill();
        }
      });
    });
  }

  http::Client http_;
  const ports::HostPort server_;
  const std::string prefix_;
  const std::string range_;
  std::unique_ptr<http::Call> watch_;
  std::unique_ptr<http::Call> call_;
  std::string unread_;
  int txns_ = 0;
  int rounds_ = 0;
  int events_ = 0;
};

class CoordinatorThreads : public testing::Test {
 protected:
  ports::Address free_address() {
    ports::Address address;
    real_.on_lane([&] {
      const auto listener = real_.machine().network().listen(real_.lane(), {"127.0.0.1", 0}, {},
                                                             [](std::unique_ptr<ports::Stream>) {});
      address = listener.value()->address();
    });
    return address;
  }

  NodeOptions options() {
    NodeOptions options;
    options.config =
        parse_zoo_config(fmt::format("dataDir={}\nsnapCount=100\nadmin.enableServer=false\n"
                                     "clientPortAddress=127.0.0.1\nclientPort={}\n"
                                     "synod.etcd.address=127.0.0.1\nsynod.etcd.port={}\n",
                                     directory_.path(), zookeeper_.port, etcd_.port))
            .value();
    EXPECT_TRUE(complete_zoo_config(options.config, std::nullopt));
    options.on_failed = [](const Error& error) { ADD_FAILURE() << error.message; };
    options.on_etcd_ready = [this] { is_ready_ = true; };
    return options;
  }

  void SetUp() override {
    machine::Machine& machine = real_.machine();
    const NodePorts ports{engine_,
                          machine.start_lane("journal"),
                          machine.start_lane("packer"),
                          {&machine.start_lane("edge-0"), &machine.start_lane("edge-1")},
                          machine.network(),
                          machine.disk(),
                          *gate_,
                          {&machine.start_lane("etcd-0"), &machine.start_lane("etcd-1")}};
    while (etcd_.port == zookeeper_.port) {
      etcd_ = free_address();
    }
    machine.call(engine_, [&] { node_ = std::make_unique<Node>(ports, options()); });
    ASSERT_TRUE(real_.eventually([&] { return is_ready_.load(); }));
  }

  void TearDown() override {
    real_.machine().call(engine_, [&] { node_->stop([this] { has_stopped_ = true; }); });
    EXPECT_TRUE(real_.eventually([&] { return has_stopped_.load(); }));
    real_.machine().call(engine_, [&] { node_.reset(); });
  }

  test::TemporaryDirectory directory_;
  test::Real real_;
  ports::Lane& engine_ = real_.machine().start_lane("engine");
  std::unique_ptr<ports::Gate> gate_ =
      real_.machine().make_gate(4, machine::GateSharing::many_lanes);
  ports::Address zookeeper_ = free_address();
  ports::Address etcd_ = free_address();
  std::unique_ptr<Node> node_;
  std::atomic<bool> is_ready_ = false;
  std::atomic<bool> has_stopped_ = false;
};

TEST_F(CoordinatorThreads, ServeBothProtocolsWhileSnapshotsAreTaken) {
  std::vector<std::unique_ptr<ZooKeeperLoad>> sessions;
  std::vector<std::unique_ptr<EtcdLoad>> writers;
  real_.on_lane([&] {
    for (int i = 0; i < clients_of_each_kind; ++i) {
      sessions.push_back(std::make_unique<ZooKeeperLoad>(real_, zookeeper_, i));
      writers.push_back(std::make_unique<EtcdLoad>(real_, etcd_, i));
    }
  });
  const auto is_done = [&] {
    return std::ranges::all_of(writers, &EtcdLoad::is_done) &&
           std::ranges::all_of(sessions,
                               [](auto& one) { return one->rounds() > zookeeper_rounds; });
  };
  EXPECT_TRUE(real_.eventually([&] { return HasFailure() || is_done(); }, std::chrono::minutes(3)));
  real_.on_lane([&] {
    sessions.clear();
    writers.clear();
  });
}

}  // namespace
}  // namespace synod::coordinator
