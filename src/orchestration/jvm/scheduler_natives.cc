// The native methods of org.apache.mesos.MesosSchedulerDriver.
#include "orchestration/jvm/fields.h"
#include "orchestration/jvm/natives.h"
#include "orchestration/jvm/process.h"
#include "orchestration/jvm/scheduler_session.h"
#include "orchestration/mesos/splice.h"
#include "platform/base/text/base64.h"
#include "platform/ports/member_tls.h"

namespace synod::jvm {
namespace {

using mesos::append_field;
using mesos::append_number;

constexpr std::uint64_t launch_operation = 1;

// Field `number` of a message for each message of the collection.
Bytes messages(Java& java, jobject collection, int number) {
  Bytes body;
  java.each(collection, [&](jobject one) { append_field(body, number, java.message(one)); });
  return body;
}

std::vector<std::string> texts(Java& java, jobject collection) {
  std::vector<std::string> all;
  java.each(collection, [&](jobject one) { all.push_back(java.text(one)); });
  return all;
}

// As the old driver does for programs that leave it out.
Bytes named_framework(Bytes framework) {
  if (field_of(framework, 1).body.empty()) {
    framework = mesos::without_fields(framework, {1});
    append_field(framework, 1, process_user());
  }
  if (field_of(framework, 7).body.empty()) {
    append_field(framework, 7, host_name());
  }
  return framework;
}

std::string authorization_of(ByteView credential) {
  const std::string principal(field_of(credential, 1).body);
  const std::string secret(field_of(credential, 2).body);
  return "Basic " + text::to_base64(principal + ":" + secret);
}

Result<SchedulerSettings> settings_of(Java& java, jobject object) {
  SchedulerSettings settings;
  settings.framework = named_framework(
      java.message(java.field(object, "framework", "Lorg/apache/mesos/Protos$FrameworkInfo;")));
  settings.acknowledges = java.flag(object, "implicitAcknowledgements", true);
  if (const jobject suppressed = java.field(object, "suppressedRoles", "Ljava/util/Collection;");
      suppressed != nullptr) {
    settings.suppressed_roles = texts(java, suppressed);
  }
  if (const jobject credential =
          java.field(object, "credential", "Lorg/apache/mesos/Protos$Credential;");
      credential != nullptr) {
    settings.authorization = authorization_of(java.message(credential));
  }
  SYNOD_TRY_ASSIGN(settings.tls, ports::member_tls("", process_environment()));
  SYNOD_TRY_ASSIGN(settings.master,
                   parse_master(java.text(java.field(object, "master", "Ljava/lang/String;"))));
  if (const auto* named = std::get_if<ports::HostPort>(&settings.master);
      named != nullptr && !settings.tls.enabled()) {
    settings.cluster = own_cluster(*named, process_environment());
  }
  if (settings.cluster) {
    settings.tls = settings.cluster->tls;
    // Spark names whoever submits. That is no choice, and the namespace has a user of its own.
    if (field_of(settings.framework, 1).body == process_user()) {
      settings.framework = mesos::without_fields(settings.framework, {1});
      append_field(settings.framework, 1, "");
    }
  }
  return settings;
}

jobject call(Java& java, jobject object, SchedulerCall type, Bytes body) {
  return submit<SchedulerSession>(
      java, object,
      [type, body = std::move(body)](SchedulerSession& session) { session.call(type, body); });
}

jobject launch(Java& java, jobject object, Bytes offers, jobject tasks, jobject filters) {
  Bytes operation;
  append_number(operation, 1, launch_operation);
  append_field(operation, 2, messages(java, tasks, 1));
  append_field(offers, 2, operation);
  append_field(offers, 3, java.message(filters));
  return call(java, object, SchedulerCall::accept, std::move(offers));
}

}  // namespace

#define SYNOD_SCHEDULER(answer, name) SYNOD_NATIVE(answer, MesosSchedulerDriver_##name)

SYNOD_SCHEDULER(void, initialize)(JNIEnv* env, jobject self) {
  Java java(env);
  attach_driver(java, self, "Scheduler");
}

SYNOD_SCHEDULER(void, finalize)(JNIEnv* env, jobject self) {
  Java java(env);
  detach_driver(java, self);
}

SYNOD_SCHEDULER(jobject, start)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  auto settings = settings_of(java, self);
  if (java.thrown()) {
    return nullptr;
  }
  if (!settings) {
    return answer(java, driver->refuse(settings.error().message));
  }
  return answer(java, driver->start([settings = std::move(settings).value()](
                                        ports::Lane& lane, ports::Network& network, Driver& front) {
    return std::make_unique<SchedulerSession>(lane, network, settings, front);
  }));
}

SYNOD_SCHEDULER(jobject, stop)(JNIEnv* env, jobject self, jboolean failover) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  return driver == nullptr ? nullptr : answer(java, driver->stop(failover == 0));
}

SYNOD_SCHEDULER(jobject, abort)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  return driver == nullptr ? nullptr : answer(java, driver->abort());
}

SYNOD_SCHEDULER(jobject, join)(JNIEnv* env, jobject self) {
  Java java(env);
  Driver* driver = driver_of(java, self);
  return driver == nullptr ? nullptr : answer(java, driver->join());
}

SYNOD_SCHEDULER(jobject, requestResources)(JNIEnv* env, jobject self, jobject requests) {
  Java java(env);
  return call(java, self, SchedulerCall::request, messages(java, requests, 1));
}

// Two names that are longer than a line: those of launchTasks(OfferID, Collection, Filters) and of
// launchTasks(Collection, Collection, Filters).
extern "C" jobject
launch_by_offer(JNIEnv* env, jobject self, jobject offer, jobject tasks, jobject filters) __asm__(
    "Java_org_apache_mesos_MesosSchedulerDriver_launchTasks__"
    "Lorg_apache_mesos_Protos_00024OfferID_2Ljava_util_Collection_2"
    "Lorg_apache_mesos_Protos_00024Filters_2");
extern "C" jobject
launch_by_offers(JNIEnv* env, jobject self, jobject offers, jobject tasks, jobject filters) __asm__(
    "Java_org_apache_mesos_MesosSchedulerDriver_launchTasks__"
    "Ljava_util_Collection_2Ljava_util_Collection_2"
    "Lorg_apache_mesos_Protos_00024Filters_2");

jobject launch_by_offer(JNIEnv* env, jobject self, jobject offer, jobject tasks, jobject filters) {
  Java java(env);
  Bytes offers;
  append_field(offers, 1, java.message(offer));
  return launch(java, self, std::move(offers), tasks, filters);
}

jobject launch_by_offers(JNIEnv* env, jobject self, jobject offers, jobject tasks,
                         jobject filters) {
  Java java(env);
  return launch(java, self, messages(java, offers, 1), tasks, filters);
}

SYNOD_SCHEDULER(jobject, acceptOffers)
(JNIEnv* env, jobject self, jobject offers, jobject operations, jobject filters) {
  Java java(env);
  Bytes body = messages(java, offers, 1) + messages(java, operations, 2);
  append_field(body, 3, java.message(filters));
  return call(java, self, SchedulerCall::accept, std::move(body));
}

SYNOD_SCHEDULER(jobject, declineOffer)(JNIEnv* env, jobject self, jobject offer, jobject filters) {
  Java java(env);
  Bytes body;
  append_field(body, 1, java.message(offer));
  append_field(body, 2, java.message(filters));
  return call(java, self, SchedulerCall::decline, std::move(body));
}

SYNOD_SCHEDULER(jobject, killTask)(JNIEnv* env, jobject self, jobject task) {
  Java java(env);
  Bytes body;
  append_field(body, 1, java.message(task));
  return call(java, self, SchedulerCall::kill, std::move(body));
}

SYNOD_SCHEDULER(jobject, reviveOffers__)(JNIEnv* env, jobject self) {
  Java java(env);
  return submit<SchedulerSession>(java, self,
                                  [](SchedulerSession& session) { session.revive({}); });
}

SYNOD_SCHEDULER(jobject, reviveOffers__Ljava_util_Collection_2)
(JNIEnv* env, jobject self, jobject roles) {
  Java java(env);
  return submit<SchedulerSession>(
      java, self,
      [roles = texts(java, roles)](SchedulerSession& session) { session.revive(roles); });
}

SYNOD_SCHEDULER(jobject, suppressOffers__)(JNIEnv* env, jobject self) {
  Java java(env);
  return submit<SchedulerSession>(java, self,
                                  [](SchedulerSession& session) { session.suppress({}); });
}

SYNOD_SCHEDULER(jobject, suppressOffers__Ljava_util_Collection_2)
(JNIEnv* env, jobject self, jobject roles) {
  Java java(env);
  return submit<SchedulerSession>(
      java, self,
      [roles = texts(java, roles)](SchedulerSession& session) { session.suppress(roles); });
}

SYNOD_SCHEDULER(jobject, acknowledgeStatusUpdate)(JNIEnv* env, jobject self, jobject status) {
  Java java(env);
  if (java.flag(self, "implicitAcknowledgements", true)) {
    java.raise("java/lang/IllegalStateException",
               "this driver acknowledges by itself: make it with implicitAcknowledgements=false");
    return nullptr;
  }
  const Bytes update = java.message(status);
  const ByteView uuid = field_of(update, 11).body;
  if (uuid.empty() && !java.thrown()) {
    // What masters say of themselves wants no acknowledgement.
    return answer(java, driver_of(java, self)->status());
  }
  Bytes body;
  append_field(body, 1, field_of(update, 5).body);
  append_field(body, 2, field_of(update, 1).body);
  append_field(body, 3, uuid);
  return call(java, self, SchedulerCall::acknowledge, std::move(body));
}

SYNOD_SCHEDULER(jobject, sendFrameworkMessage)
(JNIEnv* env, jobject self, jobject executor, jobject agent, jbyteArray data) {
  Java java(env);
  Bytes body;
  append_field(body, 1, java.message(agent));
  append_field(body, 2, java.message(executor));
  append_field(body, 3, java.bytes(data));
  return call(java, self, SchedulerCall::message, std::move(body));
}

SYNOD_SCHEDULER(jobject, reconcileTasks)(JNIEnv* env, jobject self, jobject statuses) {
  Java java(env);
  Bytes body;
  java.each(statuses, [&](jobject one) {
    const Bytes status = java.message(one);
    Bytes task;
    append_field(task, 1, field_of(status, 1).body);
    if (const Field agent = field_of(status, 5); agent.number != 0) {
      append_field(task, 2, agent.body);
    }
    append_field(body, 1, task);
  });
  return call(java, self, SchedulerCall::reconcile, std::move(body));
}

namespace {

jobject update_framework(Java& java, jobject self, jobject framework, jobject suppressed,
                         Bytes constraints) {
  return submit<SchedulerSession>(
      java, self,
      [info = named_framework(java.message(framework)), roles = texts(java, suppressed),
       constraints = std::move(constraints)](SchedulerSession& session) {
        session.update_framework(info, roles, constraints);
      });
}

}  // namespace

SYNOD_SCHEDULER(jobject, updateFramework)
(JNIEnv* env, jobject self, jobject framework, jobject suppressed) {
  Java java(env);
  return update_framework(java, self, framework, suppressed, {});
}

SYNOD_SCHEDULER(jobject, updateFrameworkWithConstraints)
(JNIEnv* env, jobject self, jobject framework, jobject suppressed, jobject constraints) {
  Java java(env);
  return update_framework(java, self, framework, suppressed, java.message(constraints));
}

}  // namespace synod::jvm
