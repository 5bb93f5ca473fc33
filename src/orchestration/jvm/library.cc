// How Java loads the library.
#include "orchestration/jvm/java.h"
#include "orchestration/jvm/natives.h"

namespace synod::jvm {
namespace {

// The release of Mesos whose drivers these are.
constexpr jlong major_version = 1;
constexpr jlong minor_version = 11;
constexpr jlong patch_version = 0;

}  // namespace

extern "C" jint JNI_OnLoad(JavaVM* vm, void* /*reserved*/) {
  void* found = nullptr;
  if (vm->call<jint>(VmPlace::GetEnv, &found, jni_version) != jni_ok) {
    return jni_error;
  }
  auto* env = static_cast<JNIEnv*>(found);
  Java::load(vm, env);
  Java java(env);
  // Nobody else tells that class that its library is there.
  const jclass library = java.find("org/apache/mesos/MesosNativeLibrary");
  if (!java.thrown()) {
    if (const auto loaded = env->call<jfieldID>(EnvPlace::GetStaticFieldID, library, "loaded", "Z");
        loaded != nullptr) {
      env->call<void>(EnvPlace::SetStaticBooleanField, library, loaded, jboolean{1});
    }
  }
  return java.thrown() ? jni_error : jni_version;
}

SYNOD_NATIVE(jobject, MesosNativeLibrary__1version)(JNIEnv* env, jclass /*type*/) {
  return Java(env).make(
      "org/apache/mesos/MesosNativeLibrary$Version", "(JJJ)V",
      {jvalue{.j = major_version}, jvalue{.j = minor_version}, jvalue{.j = patch_version}});
}

}  // namespace synod::jvm
