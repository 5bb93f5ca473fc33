// Amounts as scripts write them: "cpus:1", "cpus(db):1" reserved by flags, "cpus(db!):1" by an
// operation, "v1@data/disk(db!):64" a volume v1 that tasks see at data. Parts are joined by ';'.
#pragma once

#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "orchestration/resources/text.h"

namespace synod::master::core {

inline resources::Resources amount_of(const std::string& text) {
  resources::Resources all;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, ';');) {
    const std::size_t path = part.find('@');
    const std::size_t name = path == std::string::npos ? 0 : part.find('/') + 1;
    std::string plain = part.substr(name);
    const std::size_t mark = plain.find('!');
    if (mark != std::string::npos) {
      plain.erase(mark, 1);
    }
    const auto parsed = resources::parse_resources(plain);
    EXPECT_TRUE(parsed) << text;
    for (resources::Resource item : parsed ? *parsed : resources::Resources()) {
      if (mark != std::string::npos) {
        item.reservations.back().type = resources::Reservation::Type::dynamic;
      }
      if (path != std::string::npos) {
        resources::Disk disk;
        disk.persistence = resources::Persistence{part.substr(0, path), ""};
        disk.container_path = part.substr(path + 1, name - path - 2);
        item.disk = disk;
      }
      all.add(item);
    }
  }
  return all;
}

}  // namespace synod::master::core
