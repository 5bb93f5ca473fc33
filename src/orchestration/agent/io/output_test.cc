// What an executor writes of a task's output, and what the agent reads of it meanwhile.
#include <gtest/gtest.h>

#include <algorithm>

#include "orchestration/agent/io/files.h"
#include "orchestration/agent/io/output_times.h"
#include "orchestration/executor/output_file.h"
#include "orchestration/executor/output_times.h"
#include "platform/base/prng.h"
#include "test/real/real.h"

namespace synod::agent {
namespace {

class OutputTest : public testing::Test {
 protected:
  void open(const std::string& rotation) {
    file = std::make_unique<executor::OutputFile>(disk(), real.lane().log(), folder.path(),
                                                  "stdout", "", executor::rotation_from(rotation));
    ASSERT_TRUE(file->open());
  }
  ports::Disk& disk() { return real.machine().disk(); }

  std::string text_of(const std::string& name) {
    return ports::read_file(disk(), folder.path() + "/" + name, 1 << 24).value_or("-");
  }

  // One look of somebody who follows, at most so many bytes of it.
  std::string read_on(std::uint64_t length = 1 << 20) {
    const auto piece = read_output(
        disk(), {folder.path(), "stdout", static_cast<std::int64_t>(offset), length, true, false});
    EXPECT_TRUE(piece);
    EXPECT_GE(piece->offset, offset);
    offset = piece->next_offset;
    return piece->data;
  }
  std::string read_all() {
    std::string all;
    for (std::string piece = read_on(); !piece.empty(); piece = read_on()) {
      all += piece;
    }
    return all;
  }

  test::Real real{LogLevel::error};
  test::TemporaryDirectory folder;
  std::unique_ptr<executor::OutputFile> file;
  std::uint64_t offset = 0;
};

TEST_F(OutputTest, a_file_ends_with_a_line) {
  open("10 rotate 2");
  EXPECT_TRUE(file->write("one\ntwo\nthree and").empty());
  EXPECT_EQ(text_of("stdout"), "one\ntwo\nthree and");
  EXPECT_TRUE(file->write(" a half\nfour\n").empty());
  EXPECT_EQ(text_of("stdout"), "four\n");
  EXPECT_EQ(text_of("stdout.1"), "one\ntwo\nthree and a half\n");
  EXPECT_TRUE(file->write("five5\nsix666666\nseven").empty());
  EXPECT_EQ(text_of("stdout"), "seven");
  EXPECT_EQ(text_of("stdout.1"), "six666666\n");
  EXPECT_EQ(text_of("stdout.2"), "four\nfive5\n");
  EXPECT_EQ(text_of("stdout.3"), "-");
  EXPECT_EQ(read_all(), "four\nfive5\nsix666666\nseven");
}

TEST_F(OutputTest, a_line_without_an_end_is_cut_at_last) {
  open("10 rotate 1");
  const std::string endless(3 << 20, 'x');
  EXPECT_TRUE(file->write(endless).empty());
  EXPECT_LE(text_of("stdout.1").size(), (1U << 20) + 10);
  EXPECT_FALSE(text_of("stdout").empty());
}

TEST_F(OutputTest, without_a_size_there_is_one_file) {
  open("");
  EXPECT_TRUE(file->write(std::string(100'000, '\n')).empty());
  EXPECT_EQ(disk().list(folder.path())->size(), 1U);
  EXPECT_EQ(read_all().size(), 100'000U);
}

TEST_F(OutputTest, who_follows_and_lags_has_every_byte_once) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Prng prng(seed);
    ASSERT_TRUE(disk().remove_tree(folder.path()));
    ASSERT_TRUE(disk().make_directories(folder.path()));
    open("300 rotate " + std::to_string(prng.below(3) * 2));
    offset = 0;
    std::string written;
    std::string heard;
    for (int i = 0; i < 200; ++i) {
      // Of which at most one file fills in between.
      std::string piece(prng.below(150), 'a');
      std::generate(piece.begin(), piece.end(), [&] {
        return prng.below(10) == 0 ? '\n' : static_cast<char>(prng.below(256));
      });
      EXPECT_TRUE(file->write(piece).empty());
      written += piece;
      heard += read_on(50 + prng.below(400));
    }
    heard += read_all();
    EXPECT_EQ(heard, written) << "seed " << seed;
  }
}

TEST_F(OutputTest, the_end_is_counted_over_all_files) {
  open("10 rotate 5");
  EXPECT_TRUE(file->write("0123456789\nabcdefghij\nxyz").empty());
  const auto last = read_output(disk(), {folder.path(), "stdout", -2, 100, true, false});
  ASSERT_TRUE(last);
  EXPECT_EQ(last->data, "yz");
  EXPECT_EQ(last->size, 25U);
  const auto more = read_output(disk(), {folder.path(), "stdout", -5, 100, true, false});
  EXPECT_EQ(more->data, "j\n");  // and goes on from there
  EXPECT_EQ(more->next_offset, 22U);
}

TEST_F(OutputTest, a_task_cannot_lead_its_executor_elsewhere) {
  test::TemporaryDirectory other;
  const std::string target = other.path() + "/precious";
  ASSERT_TRUE(ports::write_file_atomically(disk(), target, "mine"));
  for (const char* name : {"/stdout", "/.stdout@4", "/.stdout", "/.stdout.new"}) {
    ASSERT_EQ(::symlink(target.c_str(), (folder.path() + name).c_str()), 0);
  }
  open("4 rotate 1");
  EXPECT_TRUE(file->write("one\ntwo\n").empty());
  EXPECT_EQ(*ports::read_file(disk(), target, 100), "mine");
  EXPECT_EQ(read_all(), "one\ntwo\n");
}

TEST_F(OutputTest, a_program_moves_the_file_where_its_options_say_more) {
  open("4 rotate 1\ncompress");
  const std::string text = "one\ntwo\n";
  EXPECT_EQ(file->write(text), "two\n");
  file->before_program();
  ASSERT_TRUE(disk().rename(folder.path() + "/stdout", folder.path() + "/stdout.1"));
  EXPECT_EQ(read_on(), "");  // just then nobody knows where it is
  file->after_program();
  EXPECT_TRUE(file->write("two\n").empty());
  EXPECT_EQ(read_all(), "one\ntwo\n");
  EXPECT_EQ(text_of("stdout"), "two\n");
}

TEST_F(OutputTest, a_program_that_fails_is_asked_again_later) {
  open("4 compress");
  EXPECT_EQ(file->write("one\ntwo\n"), "two\n");
  file->before_program();
  file->after_program();
  EXPECT_TRUE(file->write("two\n").empty());
  EXPECT_EQ(file->write("six\n"), "six\n");
}

TEST(Printable, tells_how_many_bytes_it_replaced) {
  std::uint64_t replaced = 0;
  EXPECT_EQ(printable("gr\xfc\xdf"
                      "e",
                      &replaced),
            "gr\xef\xbf\xbd\xef\xbf\xbd"
            "e");
  EXPECT_EQ(replaced, 2U);
}

// "0@1000+0 2@3000+9": which line, when, and what was written before it.
std::string told(const std::vector<LineTime>& times) {
  std::string text;
  for (const LineTime& time : times) {
    text += (text.empty() ? "" : " ") + std::to_string(time.line) + "@" +
            std::to_string(time.at_ms) + "+" + std::to_string(time.before);
  }
  return text;
}

TEST_F(OutputTest, lines_of_both_streams_have_one_order) {
  executor::OutputTimes times(disk(), folder.path(), "");
  times.note(0, 8, 1000);  // one, two
  times.note(1, 6, 1200);  // wrong
  times.note(0, 3, 1300);  // thr
  times.note(0, 3, 1400);  // ee: the line goes on
  times.note(0, 5, 2500);  // four
  const std::string path = folder.path();
  const Piece all{"one\ntwo\nthree\nfour\n", 0, 19, 19};
  EXPECT_EQ(told(times_of(disk(), path, "stdout", all)), "0@1000+0 2@1300+14 3@2500+20");
  EXPECT_EQ(told(times_of(disk(), path, "stderr", {"wrong\n", 0, 6, 6})), "0@1200+8");
  // Whoever reads on is told it for the first line as well.
  EXPECT_EQ(told(times_of(disk(), path, "stdout", {"two\n", 4, 8, 19})), "0@1000+0");
  EXPECT_EQ(told(times_of(disk(), path, "stdout", {"", 19, 19, 19})), "");
}

TEST_F(OutputTest, a_clock_that_is_set_back_changes_no_order) {
  executor::OutputTimes times(disk(), folder.path(), "");
  times.note(0, 4, 9000);
  times.note(1, 4, 1000);
  EXPECT_EQ(told(times_of(disk(), folder.path(), "stderr", {"two\n", 0, 4, 4})), "0@9000+4");
}

TEST_F(OutputTest, of_long_output_the_last_times_are_kept) {
  executor::OutputTimes times(disk(), folder.path(), "");
  constexpr std::uint64_t lines = 50'000;
  for (std::uint64_t i = 0; i < lines; ++i) {
    times.note(i % 2, 2, static_cast<std::int64_t>(1'000'000 + i));
  }
  EXPECT_LE(text_of(".times").size(), executor::OutputTimes::size_max);
  const std::uint64_t last = lines - 2;
  EXPECT_EQ(told(times_of(disk(), folder.path(), "stdout", {"x\n", last, last + 2, lines})),
            "0@" + std::to_string(1'000'000 + last) + "+" + std::to_string(2 * last));
  EXPECT_EQ(told(times_of(disk(), folder.path(), "stdout", {"x\n", 0, 2, lines})), "");
}

TEST_F(OutputTest, what_a_task_wrote_into_the_times_is_no_order) {
  ASSERT_TRUE(ports::write_file_atomically(disk(), folder.path() + "/.times", "5 100 0\n6 0 0\nx"));
  EXPECT_EQ(told(times_of(disk(), folder.path(), "stdout", {"x\n", 200, 202, 202})), "");
}

}  // namespace
}  // namespace synod::agent
