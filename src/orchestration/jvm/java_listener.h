// A Listener that is an object of Java, found through the driver's.
#pragma once

#include <string>

#include "orchestration/jvm/java.h"
#include "orchestration/jvm/listener.h"

namespace synod::jvm {

class JavaListener final : public Listener {
 public:
  // Of a driver's native method: `driver` is its object, `kind` is "Scheduler" or "Executor".
  // The reference is weak, so that a driver that the program has forgotten is collected.
  JavaListener(Java& java, jobject driver, std::string kind);
  ~JavaListener() override;
  JavaListener(const JavaListener&) = delete;
  JavaListener& operator=(const JavaListener&) = delete;

  // On a thread that is attached to Java.
  bool hear(const char* method, const std::vector<Argument>& arguments) override;

 private:
  const std::string kind_;
  jobject driver_;
};

// The environment of this thread; none if it is not attached.
JNIEnv* attached_env();

}  // namespace synod::jvm
