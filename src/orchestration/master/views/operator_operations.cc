#include "orchestration/master/views/operator_operations.h"

#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/resources.h"

namespace synod::master {

namespace {

bool sees_operation(const access::Pass& pass, const core::OperationView& done) {
  const auto sees = [&pass](const std::string& role) {
    return pass.may(access::Right::see, access::place_of_role(role)) &&
           pass.passes(access::Action::view_roles, role);
  };
  for (const resources::Resource& item : done.asked.resources) {
    for (const resources::Reservation& reservation : item.reservations) {
      if (!sees(reservation.role)) {
        return false;
      }
    }
  }
  return sees(done.role);
}

translate::ResourceMessages as_offered_to(const std::string& role, const core::Resources& all) {
  translate::ResourceMessages messages;
  translate::append_resources(all.allocated_to(role), translate::Format::endpoint, messages);
  return messages;
}

// A volume is resized alone, and by one amount: nothing else was carried out.
void fill_asked(const core::OperationView& done, mesos::v1::Offer::Operation& out) {
  using Type = core::OperationType;
  const core::Operation& asked = done.asked;
  out.set_type(static_cast<mesos::v1::Offer::Operation::Type>(asked.type));
  out.mutable_id()->set_value(asked.id);
  const translate::ResourceMessages named = as_offered_to(done.role, asked.resources);
  switch (asked.type) {
    case Type::reserve: *out.mutable_reserve()->mutable_resources() = named; break;
    case Type::unreserve: *out.mutable_unreserve()->mutable_resources() = named; break;
    case Type::create: *out.mutable_create()->mutable_volumes() = named; break;
    case Type::destroy: *out.mutable_destroy()->mutable_volumes() = named; break;
    case Type::grow_volume:
      *out.mutable_grow_volume()->mutable_volume() = named.Get(0);
      *out.mutable_grow_volume()->mutable_addition() =
          as_offered_to(done.role, asked.beside).Get(0);
      break;
    case Type::shrink_volume:
      *out.mutable_shrink_volume()->mutable_volume() = named.Get(0);
      out.mutable_shrink_volume()->mutable_subtract()->set_value(
          translate::milli_to_double(asked.beside.scalar("disk")));
      break;
    default: break;
  }
}

void fill_done(const core::OperationView& done, mesos::v1::Operation& out) {
  out.mutable_agent_id()->set_value(done.agent.value);
  out.mutable_uuid()->set_value(std::string(done.uuid.bytes.begin(), done.uuid.bytes.end()));
  fill_asked(done, *out.mutable_info());
  mesos::v1::OperationStatus& status = *out.mutable_latest_status();
  status.mutable_operation_id()->set_value(done.asked.id);
  status.set_state(mesos::v1::OPERATION_FINISHED);
  *status.mutable_converted_resources() = as_offered_to(done.role, done.converted);
  *status.mutable_uuid() = out.uuid();
  *status.mutable_agent_id() = out.agent_id();
  *out.add_statuses() = status;
}

}  // namespace

mesos::v1::master::Response operations_seen(const access::Pass& pass, const core::View& view) {
  mesos::v1::master::Response out;
  out.set_type(mesos::v1::master::Response::GET_OPERATIONS);
  auto& all = *out.mutable_get_operations();
  for (const auto& framework : view.frameworks) {
    for (const auto& done : framework->operations) {
      if (sees_operation(pass, *done)) {
        mesos::v1::Operation& told = *all.add_operations();
        told.mutable_framework_id()->set_value(framework->id.value);
        fill_done(*done, told);
      }
    }
  }
  return out;
}

}  // namespace synod::master
