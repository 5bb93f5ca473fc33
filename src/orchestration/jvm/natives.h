// What the native methods of both drivers share.
//
// The name of a native method is that of its C function, "Java_" and the class before it; one with
// overloads, in any release of Mesos' jar, also has its parameters there. The linker makes visible
// what begins so, and nothing else (exports.map).
//
// Source   Java Native Interface Specification, "Resolving Native Method Names".
#pragma once

#include "orchestration/jvm/driver.h"
#include "orchestration/jvm/java.h"

#define SYNOD_NATIVE(answer, name) extern "C" answer Java_org_apache_mesos_##name

namespace synod::jvm {

// A driver of Java keeps the pointer to ours. `kind` is "Scheduler" or "Executor".
void attach_driver(Java& java, jobject object, const char* kind);
void detach_driver(Java& java, jobject object);
// Nothing, and an IllegalStateException, after it was finalized.
Driver* driver_of(Java& java, jobject object);

// The Protos.Status; nothing if an exception is pending.
jobject answer(Java& java, DriverStatus status);
// Runs `work` on the driver's thread, unless Java threw while its arguments were read.
template <typename OurSession, typename Work>
jobject submit(Java& java, jobject object, Work work) {
  Driver* driver = driver_of(java, object);
  if (java.thrown()) {
    return nullptr;
  }
  return answer(java, driver->submit([work = std::move(work)](Session& session) {
    work(static_cast<OurSession&>(session));
  }));
}

}  // namespace synod::jvm
