#include "orchestration/containerizer/artifact.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {
namespace {

namespace fs = std::filesystem;
using Use = Artifact::Use;

Result<std::vector<Artifact>> artifacts_of(const std::string& uri, const std::string& home = "") {
  ::mesos::v1::CommandInfo command;
  EXPECT_TRUE(mesos::from_json(R"({"value":"true","uris":[)" + uri + "]}", command)) << uri;
  return artifacts_from(command, home);
}

TEST(Artifact, name_and_use_follow_the_uri_as_in_mesos) {
  struct Row {
    const char* uri;
    const char* name;
    Use use;
  };
  for (const Row& row : {
           Row{R"({"value":"http://h/a/app.tgz"})", "app.tgz", Use::tar},
           Row{R"({"value":"https://h:81/App.TAR.BZ2"})", "App.TAR.BZ2", Use::tar},
           Row{R"({"value":"http://h/a.tar.zst"})", "a.tar.zst", Use::tar},
           Row{R"({"value":"http://h/a.zip"})", "a.zip", Use::zip},
           Row{R"({"value":"http://h/a.txt.gz"})", "a.txt.gz", Use::gzip},
           Row{R"({"value":"http://h/a.tgz","extract":false})", "a.tgz", Use::keep},
           Row{R"({"value":"http://h/a.tgz","executable":true})", "a.tgz", Use::execute},
           Row{R"({"value":"http://h/get?file=/a.tgz"})", "a.tgz", Use::tar},
           Row{R"({"value":"http://h/get?x=1"})", "get?x=1", Use::keep},
           Row{R"({"value":"http://h/get?x=1","output_file":"d/b.zip"})", "d/b.zip", Use::zip},
           Row{R"({"value":"  /srv/app.jar"})", "app.jar", Use::keep},
       }) {
    const auto made = artifacts_of(row.uri);
    ASSERT_TRUE(made) << row.uri << ": " << made.error().message;
    EXPECT_EQ(made->front().name, row.name) << row.uri;
    EXPECT_EQ(made->front().use, row.use) << row.uri;
  }
}

TEST(Artifact, files_are_named_by_absolute_path_or_below_frameworks_home) {
  EXPECT_EQ(artifacts_of(R"({"value":"file:///srv/a b"})")->front().path, "/srv/a b");
  EXPECT_EQ(artifacts_of(R"({"value":"file://localhost/srv/a"})")->front().path, "/srv/a");
  EXPECT_EQ(artifacts_of(R"({"value":"jobs/a"})", "/home")->front().path, "/home/jobs/a");
  EXPECT_EQ(artifacts_of(R"({"value":"jobs/a"})").error().message,
            "cannot fetch jobs/a: a relative path needs the agent's --frameworks_home");
}

TEST(Artifact, what_cannot_be_fetched_is_refused_by_name_and_without_its_password) {
  struct Row {
    const char* uri;
    const char* message;
  };
  const std::string of_name = "its output_file must be a file in the sandbox, not ";
  for (const Row& row : {
           Row{R"({"value":"hdfs://u:secret@h/a"})",
               "cannot fetch hdfs://h/a: only file, http and https are fetched"},
           Row{R"({"value":"http://u:p@ss@h"})", "cannot fetch http://h: it names no file"},
           Row{R"({"value":"http://h/?key=secret"})", nullptr},
           Row{R"({"value":"http://h/a/"})", "cannot fetch http://h/a/: it names no file"},
           Row{R"({"value":"http://h/a\nurl = b"})", nullptr},
       }) {
    const auto made = artifacts_of(row.uri);
    if (row.message != nullptr) {
      ASSERT_FALSE(made) << row.uri;
      EXPECT_EQ(made.error().message, row.message);
    } else if (!made) {
      EXPECT_EQ(made.error().message.find("secret"), std::string::npos);
    }
  }
  for (const char* name : {"../a", "/a", "a/../../b", "./a", ".synod/end", "a/"}) {
    EXPECT_FALSE(
        artifacts_of(R"({"value":"http://h/x","output_file":")" + std::string(name) + "\"}"))
        << name;
  }
  const auto long_name = artifacts_of("{\"value\":\"http://h/" + std::string(300, 'a') + "\"}");
  ASSERT_FALSE(long_name);
  EXPECT_NE(long_name.error().message.find("output_file"), std::string::npos);
}

TEST(Artifact, a_uri_reaches_curl_by_its_input_alone) {
  const Artifact artifact = artifacts_of(R"({"value":"http://u:\"p\\w@h/a?sig=x"})")->front();
  EXPECT_EQ(artifact.shown, "http://h/a?...");
  EXPECT_EQ(fetch_request(artifact), "url = \"http://u:\\\"p\\\\w@h/a?sig=x\"\n");
  for (const std::string& word : fetch_process(artifact, Duration::seconds(60)).argv) {
    EXPECT_EQ(word.find("p\\w"), std::string::npos) << word;
  }
}

TEST(Artifact, the_size_is_that_of_the_last_answer) {
  EXPECT_EQ(content_length("HTTP/1.1 302 Found\r\nContent-Length: 5\r\n\r\n"
                           "HTTP/1.1 200 OK\r\ncontent-length:  1234\r\nX: 1\r\n\r\n"),
            1234U);
  EXPECT_EQ(content_length("HTTP/1.1 302 Found\r\nContent-Length: 5\r\n\r\nHTTP/2 200\r\n\r\n"),
            0U);
  EXPECT_EQ(content_length("HTTP/1.1 200\r\nContent-Length: x"), 0U);
  EXPECT_EQ(content_length("HTTP/1.1 206 Partial Content\r\nContent-Length: 5\r\n"
                           "Content-Range: bytes 7-11/12\r\n\r\n"),
            12U);
  EXPECT_EQ(content_length(""), 0U);
}

// A sandbox below a temporary folder, in which the real programs run.
class Settling : public testing::Test {
 protected:
  Settling() {
    std::string pattern = (fs::temp_directory_path() / "synod_artifact_XXXXXX").string();
    root_ = ::mkdtemp(pattern.data());
    sandbox_ = root_ / "sandbox";
    fs::create_directories(fetch_directory(sandbox_.string()));
    fs::create_directories(root_ / "outside");
    shell("cd '" + root_.string() + "' && mkdir made && cd made && mkdir d && echo file >d/file");
  }
  ~Settling() override { fs::remove_all(root_); }

  static int shell(const std::string& command) {
    return std::system(("( " + command + " ) >/dev/null 2>&1").c_str());
  }

  // `command` leaves `data`, in a folder that has d/file.
  bool settle(const std::string& uri, const std::string& command, bool cached = false) {
    const fs::path data = cached ? root_ / "cached" : fs::path(fetch_directory(sandbox_)) / "data";
    EXPECT_EQ(shell("cd '" + (root_ / "made").string() + "' && " + command + " && mv data '" +
                    data.string() + "'"),
              0);
    std::string words = "cd '" + fetch_directory(sandbox_.string()) + "' &&";
    const Artifact artifact = artifacts_of(uri)->front();
    for (const std::string& word : settle_process(artifact, cached ? data.string() : "").argv) {
      std::string quoted = word;
      for (std::size_t at = 0; (at = quoted.find('\'', at)) != std::string::npos; at += 4) {
        quoted.replace(at, 1, "'\\''");
      }
      words += " '" + quoted + "'";
    }
    return shell(words) == 0;
  }

  std::string read(const std::string& name) const {
    std::ifstream file(sandbox_ / name);
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
  }

  fs::path root_;
  fs::path sandbox_;
};

TEST_F(Settling, archives_are_unpacked_and_stay_unless_they_are_cached) {
  ASSERT_TRUE(settle(R"({"value":"http://h/a.tar.gz"})", "tar czf data d"));
  EXPECT_EQ(read("d/file"), "file\n");
  EXPECT_TRUE(fs::exists(sandbox_ / "a.tar.gz"));
  ASSERT_TRUE(settle(R"({"value":"http://h/b.txz","cache":true})",
                     "echo other >d/other && tar cJf data d", true));
  EXPECT_EQ(read("d/file") + read("d/other"), "file\nother\n");
  EXPECT_FALSE(fs::exists(sandbox_ / "b.txz"));
  EXPECT_TRUE(fs::exists(root_ / "cached"));
  ASSERT_TRUE(settle(R"({"value":"http://h/note.txt.gz"})", "gzip -c d/file >data"));
  EXPECT_EQ(read("note.txt"), "file\n");
  EXPECT_TRUE(fs::is_empty(fetch_directory(sandbox_.string())));
}

TEST_F(Settling, a_file_gets_its_name_and_may_be_run) {
  ASSERT_TRUE(settle(R"({"value":"http://h/a","output_file":"b/c/run","executable":true})",
                     "echo 'exit 0' >data"));
  EXPECT_EQ(fs::status(sandbox_ / "b/c/run").permissions(), fs::perms(0755));
  ASSERT_TRUE(
      settle(R"json({"value":"http://h/it's $(x)","cache":true})json", "echo 1 >data", true));
  EXPECT_EQ(read("it's $(x)"), "1\n");
}

TEST_F(Settling, what_is_no_archive_fails) {
  EXPECT_FALSE(settle(R"({"value":"http://h/a.tgz"})", "echo text >data"));
  EXPECT_FALSE(settle(R"({"value":"http://h/a.gz"})", "echo text >data"));
}

TEST_F(Settling, nothing_is_written_through_the_links_of_an_archive) {
  ASSERT_TRUE(settle(R"({"value":"http://h/1.tar"})", "ln -s '" + (root_ / "outside").string() +
                                                          "' way && ln -s way/f link && "
                                                          "tar cf data way link"));
  ASSERT_TRUE(fs::is_symlink(sandbox_ / "way"));
  EXPECT_FALSE(settle(R"({"value":"http://h/2.tar"})",
                      "rm way && mkdir way && echo 2 >way/f && tar cf data way"));
  EXPECT_FALSE(settle(R"({"value":"http://h/3","output_file":"way/f"})", "echo 3 >data"));
  EXPECT_FALSE(settle(R"({"value":"http://h/3","output_file":"way/d/f"})", "echo 3 >data"));
  ASSERT_TRUE(settle(R"({"value":"http://h/4","output_file":"link"})", "echo 4 >data"));
  EXPECT_EQ(read("link"), "4\n");
  EXPECT_FALSE(settle(R"({"value":"http://h/5.tar"})",
                      "tar cPf data --transform='s,d/file,../../../../escaped,' d/file"));
  EXPECT_FALSE(fs::exists(root_ / "escaped"));
  EXPECT_TRUE(fs::is_empty(root_ / "outside"));
}

}  // namespace
}  // namespace synod::containerizer
