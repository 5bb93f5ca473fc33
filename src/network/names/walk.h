// Lists of instances, written one instance at a time: an app may have thousands, and others are to
// be served between.
//
// The table may change meanwhile. What is there from the beginning to the end is told once.
//
// Threads  Confined to the Lane of the Directory, which outlives the walk.
// Memory   The names of the app and of the instance that were told last.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "network/names/directory.h"
#include "platform/http/long_answer.h"

namespace synod::names {

// What is told of an instance: items of a list, with commas between. "": nothing.
using InstanceText = std::function<std::string(const core::Row&, const core::Instance&)>;
// Asked once for each app; null leaves it out.
using RowText = std::function<InstanceText(const core::Row&)>;

// A JSON array, of all apps whose names begin with `prefix`.
http::MoreText list_of_instances(const Directory& directory, std::string prefix, RowText text_of);
// The same of one app.
http::MoreText list_of_one_app(const Directory& directory, std::string app, InstanceText text_of);

http::MoreText just(std::string text);
http::MoreText one_after_another(std::vector<http::MoreText> parts);

}  // namespace synod::names
