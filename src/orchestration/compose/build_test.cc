#include "orchestration/compose/build.h"

#include <gtest/gtest.h>

namespace synod::compose {
namespace {

TEST(ComposeBuild, the_link_flag_is_removed) {
  for (const auto& [written, wanted] : std::vector<std::pair<std::string, std::string>>{
           {"COPY --link a b", "COPY  a b"},
           {"add --chown=1 --link=true a b\r\n", "add --chown=1  a b\r\n"},
           {"ONBUILD COPY --link a b\n", "ONBUILD COPY  a b\n"},
           {"COPY --from=x \\\n# why\n --link\\\n a b\n", "COPY --from=x \\\n# why\n \\\n a b\n"},
           {"RUN <<-'E'\nx\n\tE\nCOPY --link a b", "RUN <<-'E'\nx\n\tE\nCOPY  a b"}}) {
    EXPECT_EQ(without_link_flags(written), wanted);
  }
}

TEST(ComposeBuild, the_same_word_elsewhere_stays) {
  for (const char* written :
       {"", "RUN cp --link a b", "COPY a --link", "COPY --linked a b", "# COPY --link a b",
        "RUN echo \\\n COPY --link a b", "COPY <<E /f\nCOPY --link a b\nE\n"}) {
    EXPECT_EQ(without_link_flags(written), written);
  }
}

}  // namespace
}  // namespace synod::compose
