// Native methods of Mesos' jar that are not offered here: each says so, in a sentence that names
// what to use instead. Without them a program would meet an UnsatisfiedLinkError, which names
// nothing.
#include "orchestration/jvm/java.h"
#include "orchestration/jvm/natives.h"

namespace synod::jvm {
namespace {

constexpr char log_sentence[] =
    "org.apache.mesos.Log is not offered by Synod's libmesos.so: keep what must not be lost in the "
    "coordination service";
constexpr char state_sentence[] =
    "org.apache.mesos.state is not offered by Synod's libmesos.so: keep the state in the "
    "coordination service, by a client of ZooKeeper";
constexpr char v1_sentence[] =
    "org.apache.mesos.v1.scheduler is not offered by Synod's libmesos.so: use "
    "MesosSchedulerDriver, "
    "or the master's HTTP API at /api/v1/scheduler";

// No caller looks at the answer: the exception comes first.
jlong refuse(JNIEnv* env, const char* sentence) {
  Java(env).raise("java/lang/UnsupportedOperationException", sentence);
  return 0;
}

}  // namespace

#define SYNOD_ABSENT(name, sentence) \
  SYNOD_NATIVE(jlong, name)(JNIEnv * env, jobject /*self*/) { return refuse(env, sentence); }
// Called for an object whose constructor has failed, too.
#define SYNOD_ABSENT_FINALIZE(type) \
  SYNOD_NATIVE(void, type##_finalize)(JNIEnv* /*env*/, jobject /*self*/) {}

// A class whose constructors all begin with a native initialize(): no object of it is ever there.
#define SYNOD_ABSENT_CLASS(type, sentence)  \
  SYNOD_ABSENT(type##_initialize, sentence) \
  SYNOD_ABSENT_FINALIZE(type)

SYNOD_ABSENT_CLASS(Log, log_sentence)
SYNOD_ABSENT_CLASS(Log_00024Reader, log_sentence)
SYNOD_ABSENT(Log_00024Reader_read, log_sentence)
SYNOD_ABSENT(Log_00024Reader_beginning, log_sentence)
SYNOD_ABSENT(Log_00024Reader_ending, log_sentence)
SYNOD_ABSENT(Log_00024Reader_catchup, log_sentence)
SYNOD_ABSENT_CLASS(Log_00024Writer, log_sentence)
SYNOD_ABSENT(Log_00024Writer_append, log_sentence)
SYNOD_ABSENT(Log_00024Writer_truncate, log_sentence)

SYNOD_ABSENT_CLASS(v1_scheduler_V0Mesos, v1_sentence)
SYNOD_ABSENT(v1_scheduler_V0Mesos_send, v1_sentence)
SYNOD_ABSENT_CLASS(v1_scheduler_V1Mesos, v1_sentence)
SYNOD_ABSENT(v1_scheduler_V1Mesos_send, v1_sentence)
SYNOD_ABSENT(v1_scheduler_V1Mesos_reconnect, v1_sentence)

SYNOD_ABSENT(state_LevelDBState_initialize, state_sentence)
SYNOD_ABSENT(state_ZooKeeperState_initialize, state_sentence)
SYNOD_ABSENT_CLASS(state_LogState, state_sentence)
SYNOD_ABSENT(state_Variable_value, state_sentence)
SYNOD_ABSENT(state_Variable_mutate, state_sentence)
SYNOD_ABSENT_FINALIZE(state_Variable)
SYNOD_ABSENT_FINALIZE(state_AbstractState)

// What the futures of the state are made of: __fetch(), __fetch_cancel() and so on.
#define SYNOD_ABSENT_FUTURE(name)                                               \
  SYNOD_ABSENT(state_AbstractState__1_1##name, state_sentence)                  \
  SYNOD_ABSENT(state_AbstractState__1_1##name##_1cancel, state_sentence)        \
  SYNOD_ABSENT(state_AbstractState__1_1##name##_1is_1cancelled, state_sentence) \
  SYNOD_ABSENT(state_AbstractState__1_1##name##_1is_1done, state_sentence)      \
  SYNOD_ABSENT(state_AbstractState__1_1##name##_1get, state_sentence)           \
  SYNOD_ABSENT(state_AbstractState__1_1##name##_1get_1timeout, state_sentence)  \
  SYNOD_ABSENT(state_AbstractState__1_1##name##_1finalize, state_sentence)

SYNOD_ABSENT_FUTURE(fetch)
SYNOD_ABSENT_FUTURE(store)
SYNOD_ABSENT_FUTURE(expunge)
SYNOD_ABSENT_FUTURE(names)

}  // namespace synod::jvm
