#include "orchestration/resources/operations.h"

#include <algorithm>
#include <set>
#include <utility>

namespace synod::resources {

namespace {

bool is_dynamic(const Resource& resource) {
  return resource.is_reserved() && resource.reservations.back().type == Reservation::Type::dynamic;
}

std::optional<std::string> reservation_error(const Resource& resource) {
  if (!is_dynamic(resource)) {
    return "'" + to_string(resource) + "' is not reserved by an operation (DYNAMIC)";
  }
  if (resource.is_persistent_volume()) {
    return "the volume '" + resource.disk->persistence->id + "' must be destroyed first";
  }
  if (resource.revocable) {
    return "revocable resources cannot be reserved";
  }
  return std::nullopt;
}

// Its id becomes the name of a folder.
bool is_file_name(const std::string& id) {
  return !id.empty() && id != "." && id != ".." && id.size() <= 255 &&
         std::none_of(id.begin(), id.end(), [](char c) {
           return c == '/' || c == '\\' || static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
         });
}

std::optional<std::string> volume_error(const Resource& resource) {
  if (!resource.is_persistent_volume()) {
    return "'" + to_string(resource) + "' is not a persistent volume";
  }
  const Disk& disk = *resource.disk;
  const std::string name = "the volume '" + disk.persistence->id + "'";
  if (!is_file_name(disk.persistence->id)) {
    return name + " needs an id that can be the name of a file";
  }
  if (disk.container_path.empty()) {
    return name + " needs a container_path";
  }
  if (disk.read_only) {
    return name + " must have the mode RW";
  }
  if (resource.shared) {
    return name + " is shared: shared volumes are not supported";
  }
  if (disk.source && disk.source->type != DiskSource::Type::path &&
      disk.source->type != DiskSource::Type::mount) {
    return name + " lies on a disk of another type than PATH or MOUNT: this is not supported";
  }
  return std::nullopt;
}

Resource without_reservation(Resource resource) {
  resource.reservations.pop_back();
  return resource;
}

Resource without_volume(Resource resource) {
  Disk disk;
  disk.source = resource.disk->source;
  resource.disk = disk.source ? Boxed<Disk>(std::move(disk)) : Boxed<Disk>();
  return resource;
}

template <typename Make>
Resources each(const Resources& resources, Make make) {
  Resources made;
  for (const Resource& item : resources) {
    made.add(make(item));
  }
  return made;
}

// As the agent's flags gave it.
Resource as_given(const Resource& kept) {
  Resource given = kept.is_persistent_volume() ? without_volume(kept) : kept;
  while (is_dynamic(given)) {
    given.reservations.pop_back();
  }
  return given;
}

}  // namespace

std::optional<std::string> change_error(Change change, const Resources& named) {
  if (named.empty()) {
    return "no resources are named";
  }
  const bool of_volumes = change == Change::create || change == Change::destroy;
  std::set<std::pair<std::string, std::string>> seen;
  for (const Resource& item : named) {
    if (auto error = resource_error(item)) {
      return error;
    }
    if (auto error = of_volumes ? volume_error(item) : reservation_error(item)) {
      return error;
    }
    if (of_volumes && !seen.emplace(item.reserved_role(), item.disk->persistence->id).second) {
      return "the volume '" + item.disk->persistence->id + "' is named twice";
    }
  }
  return std::nullopt;
}

Conversion conversion_of(Change change, const Resources& named) {
  switch (change) {
    case Change::reserve: return {each(named, without_reservation), named};
    case Change::unreserve: return {named, each(named, without_reservation)};
    case Change::create: return {each(named, without_volume), named};
    case Change::destroy: return {named, each(named, without_volume)};
    case Change::grow:
    case Change::shrink: break;  // these need to know by how much
  }
  return {};
}

Result<Conversion> conversion_of(const Resources& source, const Resources& named) {
  for (const Resources* side : {&source, &named}) {
    for (const Resource& item : *side) {
      if (auto error = reservation_error(item)) {
        return Error{ErrorCode::invalid_argument, *error};
      }
    }
  }
  if (!(each(source, as_given) == each(named, as_given))) {
    return Error{ErrorCode::invalid_argument,
                 "'source' and 'resources' differ in more than their reservations"};
  }
  return Conversion{source, named};
}

Resources disk_beside(const Resources& volume, Milli amount) {
  return each(volume, [amount](const Resource& item) {
    Resource disk = item.is_persistent_volume() ? without_volume(item) : item;
    disk.value = amount;
    return disk;
  });
}

namespace {

Resource with_size(Resource volume, Milli size) {
  volume.value = size;
  return volume;
}

Resources only(Resource item) { return Resources(std::vector<Resource>{std::move(item)}); }

Result<Conversion> resized(Change change, const Resources& named, const Resources& part) {
  const auto wrong = [](const std::string& why) { return Error{ErrorCode::invalid_argument, why}; };
  if (auto error = change_error(Change::create, named)) {
    return wrong(*error);
  }
  const Resource& volume = *named.begin();
  const std::string name = "the volume '" + volume.disk->persistence->id + "'";
  const Milli amount = part.scalar("disk");
  if (std::next(named.begin()) != named.end()) {
    return wrong("one volume is to be named");
  }
  if (amount <= 0 || !(part == disk_beside(named, amount))) {
    return wrong(name + " grows and shrinks by disk that is reserved as it is");
  }
  if (change == Change::grow) {
    Resources from = named;
    from.add(part);
    return Conversion{from, only(with_size(volume, volume.scalar() + amount))};
  }
  if (amount >= volume.scalar()) {
    return wrong(name + " is not larger than what it is to give back");
  }
  Resources to = only(with_size(volume, volume.scalar() - amount));
  to.add(part);
  return Conversion{named, to};
}

}  // namespace

Result<Conversion> conversion_of(Change change, const Resources& named, const Resources& source) {
  if (change == Change::grow || change == Change::shrink) {
    return resized(change, named, source);
  }
  if (!source.empty()) {
    return conversion_of(source, named);
  }
  if (auto error = change_error(change, named)) {
    return Error{ErrorCode::invalid_argument, *error};
  }
  return conversion_of(change, named);
}

Resources kept_of(const Resources& total) {
  Resources kept;
  for (const Resource& item : total) {
    if (is_dynamic(item) || item.is_persistent_volume()) {
      kept.add(item);
    }
  }
  return kept;
}

Result<Resources> with_kept(const Resources& given, const Resources& kept) {
  Resources total = given;
  for (const Resource& item : kept) {
    const Resource base = as_given(item);
    if (!total.contains(base)) {
      return Error{ErrorCode::invalid_argument,
                   "too little is left for what was reserved here: " + to_string(item)};
    }
    total.subtract(base);
  }
  total.add(kept);
  return total;
}

}  // namespace synod::resources
