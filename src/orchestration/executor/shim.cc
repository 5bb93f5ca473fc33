#include "orchestration/executor/shim.h"

#include "orchestration/executor/command_spec.h"
#include "orchestration/executor/end_record.h"

namespace synod::executor {

namespace {

// Its framework may have given the variables of the sandbox and the user other values.
OutputOptions output_of(const ShimOptions& options) {
  OutputOptions output = options.output;
  output.sandbox = options.state_directory.substr(0, options.state_directory.rfind('/'));
  output.owner = options.user;
  return output;
}

}  // namespace

Shim::Shim(const ShimOptions& options, ports::Lane& lane, ports::Disk& disk,
           ports::Processes& processes, Ended ended)
    : options_(options),
      lane_(lane),
      disk_(disk),
      processes_(processes),
      ended_(std::move(ended)),
      output_(output_of(options), lane, disk, processes) {}

Shim::~Shim() = default;

void Shim::start_in_image() {
  output_.open();
  in_image_ = std::make_unique<ImageCommand>(
      options_.image, output_, options_.environment, lane_, disk_, processes_,
      ImageCommandHandler{[](const std::string&) { return Status(); }, [](ports::ProcessId) {},
                          [this](const std::string& why) {
                            output_.complain("synod: the container was not started: " + why);
                            finish(ports::ExitStatus{127, std::nullopt});
                          },
                          [this](const ports::ExitStatus& status) {
                            output_.settle([this, status] { finish(status); });
                          }});
  in_image_->start();
}

Status Shim::start() {
  if (!options_.image.bundle.empty()) {
    start_in_image();
    return {};
  }
  ports::ProcessSpec spec;
  spec.argv = options_.argv;
  spec.env = options_.environment;
  give_secrets(options_.environment, &spec.env);
  spec.user = options_.user;
  spec.is_login = true;
  // Our session is the executor's, so that what ends us ends it; or its terminal hangs up then.
  output_.open();
  output_.connect(spec);
  auto child = processes_.spawn(lane_, spec);
  if (!child) {
    output_.complain("synod: " + child.error().message);
    finish(ports::ExitStatus{127, std::nullopt});
    return child.error();
  }
  child_ = std::move(*child);
  output_.take(*child_);
  watch_ =
      processes_.watch(lane_, child_->id(), scope_.wrap([this](const ports::ExitStatus& status) {
        output_.settle([this, status] { finish(status); });
      }));
  return {};
}

void Shim::finish(const ports::ExitStatus& status) {
  if (const Status written = write_end_record(disk_, options_.state_directory, status, nullptr);
      !written) {
    lane_.log().error("shim", "{}", to_string(written.error()));
  }
  keep_names(disk_, options_.state_directory);  // whether an agent is there is not known here
  lane_.after(Duration(), scope_.wrap([this, status] { ended_(status); }));
}

}  // namespace synod::executor
