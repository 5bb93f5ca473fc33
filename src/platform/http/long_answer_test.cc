// Long answers over a real connection: whole, and made no faster than they are read.
#include "platform/http/long_answer.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "platform/http/client.h"
#include "test/real/real.h"

namespace synod::http {
namespace {

class LongAnswerTest : public testing::Test {
 protected:
  LongAnswerTest() {
    real_.on_lane([this] {
      ports::Network& network = real_.machine().network();
      turns_ = std::make_unique<ports::Turns>(real_.lane());
      server_ = std::make_unique<Server>(
          real_.lane(), network, ServerOptions(),
          [this](const Request&, Responder responder) { answer(std::move(responder)); });
      ASSERT_TRUE(server_->listen({"127.0.0.1", 0}));
      client_ = std::make_unique<Client>(real_.lane(), network);
    });
  }
  ~LongAnswerTest() override {
    real_.on_lane([this] {
      call_.reset();
      client_.reset();
      server_.reset();
      turns_.reset();
    });
  }

  // "0123...", a number a line.
  void answer(Responder responder) {
    made_ = 0;
    answer_at_length(*turns_, text_response(200, ""), std::move(responder), [this](Bytes& text) {
      text += line(made_);
      return ++made_ < lines_;
    });
  }
  static std::string line(std::size_t number) {
    return std::to_string(number) + std::string(100, '.') + "\n";
  }

  void ask() {
    real_.on_lane([this] {
      Request request;
      StreamConsumer consumer;
      consumer.on_head = [this](const Response& head) {
        head_ = head;
        if (pauses_) {
          call_->pause();
        }
      };
      consumer.on_body = [this](ByteView piece) { heard_.append(piece); };
      consumer.on_end = [this](const Status& end) { end_ = end; };
      const ports::HostPort to{"127.0.0.1", server_->address().port};
      call_ = client_->stream(to, std::move(request), {}, std::move(consumer));
    });
  }
  std::string whole() const {
    std::string text;
    for (std::size_t i = 0; i < lines_; ++i) {
      text += line(i);
    }
    return text;
  }

  test::Real real_;
  std::unique_ptr<ports::Turns> turns_;
  std::unique_ptr<Server> server_;
  std::unique_ptr<Client> client_;
  std::unique_ptr<Call> call_;
  std::size_t lines_ = 3;
  std::size_t made_ = 0;
  bool pauses_ = false;  // behind the head, until somebody resumes
  std::optional<Response> head_;
  std::string heard_;
  std::optional<Status> end_;
};

TEST_F(LongAnswerTest, a_short_one_has_its_length) {
  ask();
  ASSERT_TRUE(real_.eventually([this] { return end_.has_value(); }));
  EXPECT_EQ(head_->headers.get("Content-Length"), std::to_string(whole().size()));
  EXPECT_EQ(heard_, whole());
}

TEST_F(LongAnswerTest, a_long_one_comes_whole) {
  lines_ = 50'000;
  ask();
  ASSERT_TRUE(real_.eventually([this] { return end_.has_value(); }));
  EXPECT_TRUE(end_->has_value());
  EXPECT_TRUE(heard_ == whole());
}

TEST_F(LongAnswerTest, nothing_is_made_before_it_is_read) {
  lines_ = 500'000;  // 50 MB: more than connections hold by themselves
  pauses_ = true;
  ask();
  std::size_t before = 0;
  ASSERT_TRUE(real_.eventually([&] {  // it stands still
    return made_ != 0 && std::exchange(before, made_) == made_ && head_.has_value();
  }));
  real_.on_lane([this] {
    EXPECT_LT(made_, lines_);
    call_->resume();
  });
  // Under a sanitizer this takes seconds of CPU time, which a busy machine multiplies.
  ASSERT_TRUE(real_.eventually([this] { return end_.has_value(); }, std::chrono::seconds(120)));
  EXPECT_EQ(made_, lines_);
  EXPECT_EQ(heard_.size(), whole().size());
}

}  // namespace
}  // namespace synod::http
