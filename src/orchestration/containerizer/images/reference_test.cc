#include "orchestration/containerizer/images/reference.h"

#include <gtest/gtest.h>

#include "orchestration/containerizer/images/credentials.h"
#include "orchestration/containerizer/images/registry.h"

namespace synod::containerizer {
namespace {

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

struct Named {
  const char* text;
  const char* name;  // empty: refused
  const char* host;
  const char* source;
};

class Reference : public testing::TestWithParam<Named> {};

TEST_P(Reference, is_completed_as_docker_does_it) {
  const auto made = parse_reference(GetParam().text);
  ASSERT_EQ(made.has_value(), *GetParam().name != '\0') << GetParam().text;
  if (made) {
    EXPECT_EQ(made->name, GetParam().name);
    EXPECT_EQ(made->host, GetParam().host);
    EXPECT_EQ(made->sources.front(), GetParam().source);
  }
}

INSTANTIATE_TEST_SUITE_P(
    All, Reference,
    testing::Values(Named{"alpine", "docker.io/library/alpine:latest", "docker.io",
                          "docker://docker.io/library/alpine:latest"},
                    Named{"team/app:1.2", "docker.io/team/app:1.2", "docker.io",
                          "docker://docker.io/team/app:1.2"},
                    Named{"host:5000/a/b/c", "host:5000/a/b/c:latest", "host:5000",
                          "docker://host:5000/a/b/c:latest"},
                    Named{"localhost/a_b__c-d.e:X", "localhost/a_b__c-d.e:X", "localhost",
                          "docker://localhost/a_b__c-d.e:X"},
                    Named{"r.example/a@" DIGEST, "r.example/a@" DIGEST, "r.example",
                          "docker://r.example/a@" DIGEST},
                    Named{"r.example/a:1@" DIGEST, "r.example/a@" DIGEST, "r.example",
                          "docker://r.example/a@" DIGEST},
                    Named{"docker://r.example/a", "r.example/a:latest", "r.example",
                          "docker://r.example/a:latest"},
                    Named{"/srv/app.tar", "/srv/app.tar", "", "oci:/srv/app.tar"},
                    Named{"oci:/srv/layout:one", "oci:/srv/layout:one", "", "oci:/srv/layout:one"},
                    Named{"", "", "", ""}, Named{"Team/app", "", "", ""}, Named{"a b", "", "", ""},
                    Named{"a//b", "", "", ""}, Named{"a..b", "", "", ""}, Named{"-a", "", "", ""},
                    Named{"a:", "", "", ""}, Named{"a:b:c", "", "", ""}, Named{"a:.x", "", "", ""},
                    Named{"a@sha256:12", "", "", ""}, Named{"ho$t.x/a", "", "", ""},
                    Named{"host:5000/", "", "", ""}, Named{"--help", "", "", ""}));

TEST(References, only_registries_of_this_machine_may_speak_plain_http) {
  EXPECT_TRUE(parse_reference("127.0.0.1:5000/a")->plain_http);
  EXPECT_TRUE(parse_reference("localhost:5000/a")->plain_http);
  EXPECT_FALSE(parse_reference("localhost.example/a")->plain_http);
  EXPECT_FALSE(parse_reference("alpine")->plain_http);
}

TEST(References, the_agents_own_registry_takes_names_without_a_host) {
  EXPECT_EQ(parse_reference("alpine", "r.example:443")->name, "r.example:443/alpine:latest");
  EXPECT_EQ(parse_reference("q.example/alpine", "r.example")->name, "q.example/alpine:latest");
}

TEST(References, a_file_is_known_without_the_name_behind_it) {
  EXPECT_EQ(parse_reference("/srv/layout:one")->file, "/srv/layout");
  EXPECT_EQ(parse_reference("oci-archive:/srv/a.tar:x/y:1")->file, "/srv/a.tar");
}

struct ConfigFile {
  const char* text;
  const char* file;  // empty: refused
  const char* helper = "";
};

class CredentialFiles : public testing::TestWithParam<ConfigFile> {};

TEST_P(CredentialFiles, speak_for_a_registry) {
  const auto made = credentials_for(GetParam().text, "r.example");
  ASSERT_EQ(made.has_value(), *GetParam().file != '\0') << GetParam().text;
  if (made) {
    EXPECT_EQ(made->file, GetParam().file);
    EXPECT_EQ(made->helper, GetParam().helper);
  }
}

INSTANTIATE_TEST_SUITE_P(
    All, CredentialFiles,
    testing::Values(
        ConfigFile{R"({"auths":{"r.example":{"auth":"YTpi"}},"HttpHeaders":{"User-Agent":"x"}})",
                   R"({"auths":{"r.example":{"auth":"YTpi"}}})"},
        ConfigFile{R"({"credHelpers":{"r.example":"pass"}})", R"({"auths":{}})", "pass"},
        ConfigFile{R"({"credHelpers":{"other.example":"pass"}})", R"({"auths":{}})"},
        // Docker leaves an empty entry where the store has the words.
        ConfigFile{R"({"auths":{"r.example":{}},"credsStore":"ecr-login"})",
                   R"({"auths":{"r.example":{}}})", "ecr-login"},
        // .dockercfg
        ConfigFile{R"({"https://r.example/v1/":{"auth":"YTpi","email":"a@b"}})",
                   R"({"auths":{"https://r.example/v1/":{"auth":"YTpi","email":"a@b"}}})"},
        ConfigFile{R"({"credsStore":"../../bin/sh"})", ""}, ConfigFile{"not json", ""},
        ConfigFile{"[]", ""}, ConfigFile{R"({"r.example":{}})", ""}));

TEST(Credentials, of_a_helper_join_the_file) {
  const Credentials asked{R"({"auths":{"q.example":{"auth":"YTpi"}}})", "ecr-login", "r.example"};
  const auto file =
      with_answer(asked, R"({"ServerURL":"r.example","Username":"AWS","Secret":"a\"b"})");
  ASSERT_TRUE(file);
  EXPECT_EQ(*file,
            R"({"auths":{"q.example":{"auth":"YTpi"},"r.example":{"auth":"QVdTOmEiYg=="}}})");
  EXPECT_EQ(login_for(*file, "r.example"), "user = \"AWS:a\\\"b\"\n");
  EXPECT_EQ(login_for(*file, "none.example"), "");
  const auto token = with_answer(asked, R"({"Username":"<token>","Secret":"t"})");
  EXPECT_EQ(login_for(*token, "r.example"), "");  // skopeo exchanges it
  EXPECT_FALSE(with_answer(asked, "{}"));
}

TEST(Credentials, of_a_part_of_a_registry_are_not_those_of_all) {
  const std::string file = R"({"auths":{"r.example/team":{"auth":"YTpi"}}})";
  EXPECT_TRUE(speaks_for(file, "r.example"));
  EXPECT_EQ(login_for(file, "r.example"), "");
  EXPECT_FALSE(speaks_for(file, "q.example"));
  EXPECT_TRUE(
      speaks_for(R"({"auths":{"https://index.docker.io/v1/":{"auth":"YTpi"}}})", "docker.io"));
}

TEST(Registries, failures_are_told_in_plain_words_and_without_secrets) {
  const auto lost = pull_failure("writing blob: happened during read: unexpected EOF");
  EXPECT_EQ(lost.why, "the connection to the registry was lost");
  EXPECT_TRUE(lost.passes);
  const auto full = pull_failure("write /a/b: no space left on device");
  EXPECT_EQ(full.why, "the disk of the agent is full");
  EXPECT_FALSE(full.passes);
  EXPECT_EQ(pull_failure("Get \"https://u:p@h/a?sig=s3cret\": something").why,
            "Get \"https://h/a?...\": something");
  EXPECT_EQ(without_secrets("no URI"), "no URI");
}

TEST(Registries, layers_are_asked_for_where_they_are) {
  const auto url_of = [](const char* name) {
    return layers_program(*parse_reference(name), {"sha256:x"}, Duration::seconds(60))[3];
  };
  EXPECT_EQ(url_of("alpine"), "https://registry-1.docker.io/v2/library/alpine/blobs/");
  EXPECT_EQ(url_of("localhost:5000/a/b:1"), "http://localhost:5000/v2/a/b/blobs/");
}

}  // namespace
}  // namespace synod::containerizer
