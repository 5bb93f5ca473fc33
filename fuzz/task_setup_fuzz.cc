// What a framework may put into a task's setup, and the templates of its files.
#include "fuzz/fuzz.h"
#include "orchestration/mesos/task_setup.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/file_template.h"
#include "platform/base/text/base64.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  constexpr std::size_t size_max = 200;
  const auto expanded = translate::expand_template(input, {{"a", "{{ a }}"}}, size_max);
  SYNOD_CHECK(!expanded || (expanded->size() <= size_max && translate::template_names(input)));
  const auto signal = mesos::signal_number(input);
  SYNOD_CHECK(!signal || (*signal >= 1 && *signal <= 64));

  ::mesos::v1::CommandInfo command;
  command.add_uris()->set_value("synod-setup://x?" + text::to_base64url(input));
  const auto setup = mesos::setup_of(command);
  if (!setup || mesos::problem_with(setup->files, false)) {
    return;
  }
  for (const mesos::TaskFile& file : setup->files) {
    SYNOD_CHECK(!file.path.starts_with('/') &&
                ("/" + file.path + "/").find("/../") == std::string::npos);
  }
}

std::vector<Bytes> seeds() {
  return {R"(x {{ a }} {{{a}}} {{ "{{" }} y)", "SIGRTMIN+3",
          R"({"files":{"list":[{"path":"a/b","kind":"template","data":"e3t9fQ==","mode":420}],
"secrets":{"s":"a/b"},"values":{"a":"b"}},"initSteps":[{"name":"a","argv":["b"],"timeout":1}],
"hostPorts":[{"port":53,"udp":true,"address":"127.0.0.1"}],"stopSignal":"QUIT",
"imageHealthCheck":{"interval":1}})"};
}

SYNOD_FUZZ_TARGET(task_setup, one, seeds);

}  // namespace
}  // namespace synod::fuzz
