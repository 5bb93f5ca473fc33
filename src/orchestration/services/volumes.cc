#include "orchestration/services/volumes.h"

#include <algorithm>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "orchestration/translate/amounts.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using Bag = v1::Offer::Operation::Reserve;  // as good a list of resources as any

constexpr char instance_label[] = "synod_instance";

std::string instance_of(const v1::Resource& resource) {
  for (const v1::Label& label : resource.reservation().labels().labels()) {
    if (label.key() == instance_label && resource.role() == reserving_role) {
      return label.value();
    }
  }
  return "";
}

std::int64_t amount_of(const v1::Resource& resource) {
  const auto milli = translate::milli_from_double(resource.scalar().value());
  return milli ? *milli : 0;
}

void set_amount(std::int64_t milli, v1::Resource* resource) {
  resource->mutable_scalar()->set_value(translate::milli_to_double(milli));
}

v1::Resource scalar(const char* name, std::int64_t milli) {
  v1::Resource resource;
  resource.set_name(name);
  resource.set_type(v1::Value::SCALAR);
  set_amount(milli, &resource);
  return resource;
}

v1::Resource reserved(v1::Resource resource, const std::string& instance) {
  resource.set_role(reserving_role);
  v1::Label* label = resource.mutable_reservation()->mutable_labels()->add_labels();
  label->set_key(instance_label);
  label->set_value(instance);
  return resource;
}

std::string label_of(const core::TaskLaunch& launch) {
  return core::reservation_name(launch.name, launch.generation);
}

void set_source(const core::Disk& disk, v1::Resource* resource) {
  using Source = v1::Resource::DiskInfo::Source;
  if (disk.type == core::DiskType::path) {
    resource->mutable_disk()->mutable_source()->set_type(Source::PATH);
    if (!disk.path.empty()) {
      resource->mutable_disk()->mutable_source()->mutable_path()->set_root(disk.path);
    }
  } else if (disk.type == core::DiskType::mount) {
    resource->mutable_disk()->mutable_source()->set_type(Source::MOUNT);
    resource->mutable_disk()->mutable_source()->mutable_mount()->set_root(disk.path);
  }
}

// The space that it lies on.
void clear_volume(v1::Resource* resource) {
  if (resource->disk().has_source()) {
    resource->mutable_disk()->clear_persistence();
    resource->mutable_disk()->clear_volume();
  } else {
    resource->clear_disk();
  }
}

// Of an instance that has none yet.
std::vector<v1::Resource> new_volumes(const core::App& app, const core::TaskLaunch& launch) {
  std::vector<v1::Resource> volumes;
  for (const core::Volume& wish : app.volumes) {
    const core::Disk place = volumes.size() < launch.disks.size()
                                 ? launch.disks[volumes.size()]
                                 : core::Disk{core::DiskType::root, "", wish.size_milli};
    v1::Resource volume = reserved(scalar("disk", place.size_milli), label_of(launch));
    set_source(place, &volume);
    v1::Resource::DiskInfo& disk = *volume.mutable_disk();
    // A task's id is never used again, and neither is this one.
    disk.mutable_persistence()->set_id(launch.task_id + "." + wish.path);
    disk.mutable_volume()->set_container_path(wish.path);
    disk.mutable_volume()->set_mode(v1::Volume::RW);
    volumes.push_back(std::move(volume));
  }
  return volumes;
}

struct Wish {
  const char* name;
  std::int64_t milli;
};

std::vector<Wish> wishes_of(const core::App& app) {
  return {{"cpus", app.cpus_milli}, {"mem", app.mem_milli}, {"disk", app.disk_milli}};
}

Bag read(const std::string& resources) {
  Bag bag;
  bag.ParsePartialFromString(resources);
  return bag;
}

void add(const v1::Resource& resource, v1::TaskInfo* task) { *task->add_resources() = resource; }

void release(const core::Kept& kept, v1::scheduler::Call::Accept* accept) {
  v1::Offer::Operation destroy;
  v1::Offer::Operation unreserve;
  destroy.set_type(v1::Offer::Operation::DESTROY);
  unreserve.set_type(v1::Offer::Operation::UNRESERVE);
  const Bag bag = read(kept.resources);
  for (const v1::Resource& resource : bag.resources()) {
    v1::Resource* plain = unreserve.mutable_unreserve()->add_resources();
    *plain = resource;
    if (resource.disk().has_persistence()) {
      *destroy.mutable_destroy()->add_volumes() = resource;
      clear_volume(plain);
    }
  }
  if (destroy.destroy().volumes_size() > 0) {
    *accept->add_operations() = std::move(destroy);
  }
  *accept->add_operations() = std::move(unreserve);
}

void release_all_but_volumes(const core::Kept& kept, v1::scheduler::Call::Accept* accept) {
  v1::Offer::Operation& unreserve = *accept->add_operations();
  unreserve.set_type(v1::Offer::Operation::UNRESERVE);
  const Bag bag = read(kept.resources);
  for (const v1::Resource& resource : bag.resources()) {
    if (!resource.disk().has_persistence()) {
      *unreserve.mutable_unreserve()->add_resources() = resource;
    }
  }
}

}  // namespace

std::map<std::string, core::Kept> kept_in(const v1::Offer& offer) {
  std::map<std::string, core::Kept> all;
  std::map<std::string, Bag> bags;
  for (const v1::Resource& resource : offer.resources()) {
    const std::string instance = instance_of(resource);
    if (instance.empty()) {
      continue;
    }
    core::Kept& kept = all[instance];
    kept.scalars.add(resource.name(), resource.has_disk() ? 0 : amount_of(resource));
    v1::Resource* held = bags[instance].add_resources();
    *held = resource;
    held->clear_allocation_info();  // as with all else that is asked for: the offer says it
  }
  for (auto& [instance, kept] : all) {
    // A pod's tasks return their part before its executor returns the volumes. That part alone
    // would start the next instance without them.
    kept.has_volumes = std::ranges::any_of(bags[instance].resources(), [](const v1::Resource& one) {
      return one.disk().has_persistence();
    });
    kept.resources = mesos::encode_protobuf(bags[instance]);
  }
  return all;
}

void fill_amounts(const core::App& app, const core::TaskLaunch& launch, v1::TaskInfo* task) {
  if (app.volumes.empty()) {
    for (const Wish& wish : wishes_of(app)) {
      if (wish.milli > 0) {
        add(scalar(wish.name, wish.milli), task);
      }
    }
    return;
  }
  if (launch.kept.resources.empty()) {
    for (const Wish& wish : wishes_of(app)) {
      if (wish.milli > 0) {
        add(reserved(scalar(wish.name, wish.milli), label_of(launch)), task);
      }
    }
    for (const v1::Resource& volume : new_volumes(app, launch)) {
      add(volume, task);
    }
    return;
  }
  const Bag kept = read(launch.kept.resources);
  for (const Wish& wish : wishes_of(app)) {
    std::int64_t left = wish.milli;
    for (const v1::Resource& resource : kept.resources()) {
      const std::int64_t part = std::min(left, amount_of(resource));
      if (resource.name() == wish.name && !resource.disk().has_persistence() && part > 0) {
        v1::Resource taken = resource;
        set_amount(part, &taken);
        add(taken, task);
        left -= part;
      }
    }
    if (left > 0) {
      add(scalar(wish.name, left), task);
    }
  }
  for (const v1::Resource& resource : kept.resources()) {
    if (resource.disk().has_persistence()) {
      add(resource, task);
    }
  }
}

void add_operations(const core::Accept& effect, v1::scheduler::Call::Accept* accept) {
  for (const core::Kept& kept : effect.released) {
    release(kept, accept);
  }
  for (const core::Kept& kept : effect.set_aside) {
    release_all_but_volumes(kept, accept);
  }
  v1::Offer::Operation reserve;
  v1::Offer::Operation create;
  reserve.set_type(v1::Offer::Operation::RESERVE);
  create.set_type(v1::Offer::Operation::CREATE);
  for (const core::AppLaunch& launch : effect.apps) {
    for (const core::TaskLaunch& task : launch.tasks) {
      if (launch.app.volumes.empty() || !task.kept.resources.empty()) {
        continue;
      }
      for (const Wish& wish : wishes_of(launch.app)) {
        if (wish.milli > 0) {
          *reserve.mutable_reserve()->add_resources() =
              reserved(scalar(wish.name, wish.milli), label_of(task));
        }
      }
      for (const v1::Resource& volume : new_volumes(launch.app, task)) {
        *create.mutable_create()->add_volumes() = volume;
        v1::Resource* disk = reserve.mutable_reserve()->add_resources();
        *disk = volume;
        clear_volume(disk);
      }
    }
  }
  if (create.create().volumes_size() > 0) {
    *accept->add_operations() = std::move(reserve);
    *accept->add_operations() = std::move(create);
  }
}

}  // namespace synod::services
