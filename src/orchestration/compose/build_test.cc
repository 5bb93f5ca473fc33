#include <gtest/gtest.h>

#include "orchestration/compose/builds/dockerfile.h"
#include "orchestration/compose/builds/ignore_rules.h"
#include "platform/base/prng.h"

namespace synod::compose {
namespace {

std::string for_buildah(const std::string& dockerfile) {
  return dockerfile_for_buildah(dockerfile, [](const BindMount& mount) {
    return mount.from + (mount.may_be_stage ? "!" : ":") + mount.source;
  });
}

TEST(ComposeBuild, the_link_flag_is_removed) {
  for (const auto& [written, wanted] : std::vector<std::pair<std::string, std::string>>{
           {"COPY --link a b", "COPY  a b"},
           {"add --chown=1 --link=true a b\r\n", "add --chown=1  a b\r\n"},
           {"ONBUILD COPY --link a b\n", "ONBUILD COPY  a b\n"},
           {"COPY --from=x \\\n# why\n --link\\\n a b\n", "COPY --from=x \\\n# why\n \\\n a b\n"},
           {"RUN <<-'E'\nx\n\tE\nCOPY --link a b", "RUN <<-'E'\nx\n\tE\nCOPY  a b"}}) {
    EXPECT_EQ(for_buildah(written), wanted);
  }
}

TEST(ComposeBuild, the_same_word_elsewhere_stays) {
  for (const char* written :
       {"", "RUN cp --link a b", "COPY a --link", "COPY --linked a b", "# COPY --link a b",
        "RUN echo \\\n COPY --link a b", "COPY <<E /f\nCOPY --link a b\nE\n",
        "RUN --mount=target=/c,type=cache a", "RUN --mount=\"type=secret,id=a\" a",
        "RUN a --mount=target=/a"}) {
    EXPECT_EQ(for_buildah(written), written);
  }
}

TEST(ComposeBuild, a_bind_mount_gets_its_digest_its_type_and_an_absolute_target) {
  const std::string stage = "FROM x AS Base\nWORKDIR /a\nWORKDIR b\n";
  for (const auto& [before, written, wanted] : std::vector<std::array<std::string, 3>>{
           {stage, "src=r,type=bind,target=r", ":r,src=r,target=/a/b/r"},
           {stage + "FROM base\n", "target=.", ":,target=/a/b"},
           {stage + "FROM y\n", "from=base,dst=r", "base!,from=base,dst=r"},
           {stage, "from=x,target=/r,rw", "x:,from=x,target=/r,rw"}}) {
    EXPECT_EQ(for_buildah(before + "RUN \\\n --mount=" + written + " a"),
              before + "RUN \\\n --mount=type=bind,consistency=" + wanted + " a");
  }
}

TEST(ComposeBuild, files_are_left_out_as_under_docker) {
  struct Row {
    const char* rules;
    const char* left_out;
    const char* kept;
  };
  for (const Row& row : std::vector<Row>{{"*\n!**/*.py", "a/b/c.txt", "a/b/c.py"},
                                         {"*\n!src/*/n.py", "src/a/b/n.py", "src/a/n.py"},
                                         {"*.md", "a.md", "d/a.md"},
                                         {"**.pyc", "d/a.pyc", "d/a.py"},
                                         {"**/.env", ".env", "a.env"},
                                         {"\xef\xbb\xbf/a/ \r\n#b\r\n", "a/x", "#b"},
                                         {"./a/**\n! a/b", "a/c", "a/b/c"},
                                         {"!a\na", "a", "ab"},
                                         {"[^a-c]?", "d\xc3\xa9", "be"},
                                         {"a\\*\n.\n../b", "a*", "b"}}) {
    const IgnoreRules rules = IgnoreRules::parse(row.rules).value();
    EXPECT_TRUE(rules.excludes(row.left_out)) << row.rules;
    EXPECT_FALSE(rules.excludes(row.kept)) << row.rules;
  }
  EXPECT_TRUE(IgnoreRules::parse("a\n[b").error().message.starts_with("line 2"));
}

TEST(ComposeBuild, no_directory_is_skipped_that_has_a_kept_file) {
  Prng prng(1);
  const auto joined = [&prng](const std::vector<std::string>& parts) {
    std::string text = parts[prng.below(parts.size())];
    while (prng.below(2) != 0) {
      text += "/" + parts[prng.below(parts.size())];
    }
    return text;
  };
  int skipped = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string text;
    for (int line = 0; line < 3; ++line) {
      text += (prng.below(2) == 0 ? "!" : "") + joined({"a", "b", "*", "**", "a*", "?"}) + "\n";
    }
    const IgnoreRules rules = IgnoreRules::parse(text).value();
    if (const std::string directory = joined({"a", "b", "ab"}); !rules.may_keep_below(directory)) {
      ++skipped;
      ASSERT_TRUE(rules.excludes(directory + "/" + joined({"a", "b", "ab"}))) << text << directory;
    }
  }
  EXPECT_GT(skipped, 500);
}

}  // namespace
}  // namespace synod::compose
