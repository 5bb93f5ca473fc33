// Bugs planted on purpose in the resource manager: what runs is not what is wanted, or not what is
// listed, or a caller gets past access control.
//
// As those of planted.h, which has the bugs of the coordination half and of the master_epoch: a
// runtime value in a part's options, set by the simulator and by tests only.
#pragma once

namespace synod {

enum class PlantedTaskBug {
  none,
  // The master.
  missing_tasks_listed,          // what an agent does not have is not asked about: it "runs" on
  refused_write_taken_for_done,  // the registry lacks what the master believes to stand there
  emptied_registry_stays_so,     // nodes that somebody deleted are not written again
  // The scheduler of apps.
  refused_record_taken_for_done,  // an app is promised, and the next leader does not know it
  new_leader_launches_again,      // it forgets the tasks that the records name
  lost_instance_not_replaced,     // TASK_LOST is taken for an end for good
  superfluous_task_runs_on,       // one that was replaced comes back and is not ended
  scheduler_never_reconciles,     // it believes what it remembers
  removed_app_runs_on,            // the app is forgotten before its tasks are ended
  // Access control, in the master.
  revoked_token_stays_valid,         // a master that has seen a token never forgets it
  open_request_outlives_credential,  // requests are checked when they arrive, and never again
  serves_before_rights_are_known,    // a master that has just started lets everybody in
};

}  // namespace synod
