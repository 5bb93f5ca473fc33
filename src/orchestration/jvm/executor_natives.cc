// The native methods of org.apache.mesos.MesosExecutorDriver.
#include "orchestration/jvm/executor_session.h"
#include "orchestration/jvm/natives.h"
#include "orchestration/jvm/process.h"

namespace synod::jvm {

#define SYNOD_EXECUTOR(answer, name) SYNOD_NATIVE(answer, MesosExecutorDriver_##name)

SYNOD_EXECUTOR(void, initialize)(JNIEnv* env, jobject self) {
  Java java(env);
  attach_driver(java, self, "Executor");
}

SYNOD_EXECUTOR(void, finalize)(JNIEnv* env, jobject self) {
  Java java(env);
  detach_driver(java, self);
}

SYNOD_EXECUTOR(jobject, start)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  if (driver == nullptr) {
    return nullptr;
  }
  const auto settings = executor_settings(process_environment());
  if (!settings) {
    return answer(java, driver->refuse(settings.error().message));
  }
  return answer(java, driver->start([settings = *settings](ports::Lane& lane,
                                                           ports::Network& network, Driver& front) {
    return std::make_unique<ExecutorSession>(lane, network, settings, front);
  }));
}

SYNOD_EXECUTOR(jobject, stop)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  return driver == nullptr ? nullptr : answer(java, driver->stop(false));
}

SYNOD_EXECUTOR(jobject, abort)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  return driver == nullptr ? nullptr : answer(java, driver->abort());
}

SYNOD_EXECUTOR(jobject, join)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  return driver == nullptr ? nullptr : answer(java, driver->join());
}

SYNOD_EXECUTOR(jobject, sendStatusUpdate)(JNIEnv* env, jobject self, jobject status) {
  Java java(env);
  return submit<ExecutorSession>(
      java, self,
      [status = java.message(status)](ExecutorSession& session) { session.send_update(status); });
}

SYNOD_EXECUTOR(jobject, sendFrameworkMessage)(JNIEnv* env, jobject self, jbyteArray data) {
  Java java(env);
  return submit<ExecutorSession>(java, self, [data = java.bytes(data)](ExecutorSession& session) {
    session.send_message(data);
  });
}

}  // namespace synod::jvm
