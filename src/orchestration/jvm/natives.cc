#include "orchestration/jvm/natives.h"

#include "orchestration/jvm/java_listener.h"

namespace synod::jvm {
namespace {

constexpr char pointer[] = "__driver";

// Java shows the thread by its name, and does not wait for it when the program ends.
void attach_thread() {
  char name[] = "mesos-driver";
  JavaVMAttachArgs arguments{jni_version, name, nullptr};
  void* env = nullptr;
  Java::vm().call<jint>(VmPlace::AttachCurrentThreadAsDaemon, &env, &arguments);
}

void detach_thread() { Java::vm().call<jint>(VmPlace::DetachCurrentThread); }

}  // namespace

void attach_driver(Java& java, jobject object, const char* kind) {
  auto driver = std::make_unique<Driver>(std::make_unique<JavaListener>(java, object, kind),
                                         ThreadFrame{attach_thread, detach_thread});
  // detach_driver() deletes it.
  java.set_number(object, pointer, reinterpret_cast<jlong>(driver.release()));
}

void detach_driver(Java& java, jobject object) {
  const std::unique_ptr<Driver> driver(reinterpret_cast<Driver*>(java.number(object, pointer)));
  java.set_number(object, pointer, 0);
}

Driver* driver_of(Java& java, jobject object) {
  auto* driver = reinterpret_cast<Driver*>(java.number(object, pointer));
  if (driver == nullptr && !java.thrown()) {
    java.raise("java/lang/IllegalStateException", "the driver was finalized");
  }
  return driver;
}

jobject answer(Java& java, DriverStatus status) {
  return java.make_status(static_cast<jint>(status));
}

}  // namespace synod::jvm
