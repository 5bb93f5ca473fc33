#include "orchestration/executor/end_record.h"

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/internal.h"

namespace synod::executor {

Status write_end_record(ports::Disk& disk, const std::string& directory,
                        const ports::ExitStatus& exit, const ::mesos::v1::TaskStatus* status) {
  mesos::internal::TaskEnd end;
  if (status != nullptr) {
    *end.mutable_status() = *status;
  }
  if (exit.code) {
    end.set_exit_code(*exit.code);
  } else if (exit.signal) {
    end.set_exit_signal(*exit.signal);
  }
  SYNOD_TRY(disk.make_directories(directory));
  return ports::write_file_atomically(disk, directory + "/end", mesos::to_json(end) + "\n");
}

void keep_names(ports::Disk& disk, std::string directory) {
  for (std::size_t slash = directory.rfind('/'); slash != std::string::npos && slash > 0;
       slash = directory.rfind('/')) {
    directory.resize(slash);
    // One that we may not open was there before its sandboxes.
    static_cast<void>(disk.sync_directory(directory));
  }
}

}  // namespace synod::executor
