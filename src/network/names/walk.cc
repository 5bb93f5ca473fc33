#include "network/names/walk.h"

#include <optional>
#include <utility>

namespace synod::names {
namespace {

class Walk {
 public:
  // `row_text` null: it ends with the app that it is at.
  Walk(const Directory& directory, std::string prefix, RowText row_text)
      : directory_(&directory), prefix_(std::move(prefix)), row_text_(std::move(row_text)) {}

  void enter(std::string app, InstanceText text) {
    app_ = std::move(app);
    instance_.clear();
    instance_text_ = std::move(text);
  }

  bool operator()(Bytes& text) {
    text += std::exchange(has_begun_, true) ? "" : "[";
    if (tell_instance(text) || enter_next()) {
      return true;
    }
    text += "]";
    return false;
  }

 private:
  bool tell_instance(Bytes& text) {
    const core::Row* row = instance_text_ ? directory_->table().find(*app_) : nullptr;
    if (row == nullptr) {
      return false;
    }
    const auto next = row->instances.upper_bound(instance_);
    if (next == row->instances.end()) {
      return false;
    }
    instance_ = next->first;
    if (const std::string own = instance_text_(*row, next->second); !own.empty()) {
      text += std::exchange(is_empty_, false) ? "" : ",";
      text += own;
    }
    return true;
  }

  bool enter_next() {
    const core::Rows& rows = directory_->table().rows();
    const auto next = app_ ? rows.upper_bound(*app_) : rows.lower_bound(prefix_);
    if (!row_text_ || next == rows.end() || !next->first.starts_with(prefix_)) {
      return false;
    }
    enter(next->first, row_text_(next->second));
    return true;
  }

  const Directory* directory_;
  std::string prefix_;
  RowText row_text_;
  std::optional<std::string> app_;
  std::string instance_;
  InstanceText instance_text_;
  bool has_begun_ = false;
  bool is_empty_ = true;
};

}  // namespace

http::MoreText list_of_instances(const Directory& directory, std::string prefix, RowText text_of) {
  return Walk(directory, std::move(prefix), std::move(text_of));
}

http::MoreText list_of_one_app(const Directory& directory, std::string app, InstanceText text_of) {
  Walk walk(directory, "", nullptr);
  walk.enter(std::move(app), std::move(text_of));
  return walk;
}

http::MoreText just(std::string text) {
  return [whole = std::move(text)](Bytes& out) {
    out += whole;
    return false;
  };
}

http::MoreText one_after_another(std::vector<http::MoreText> parts) {
  return [all = std::move(parts), at = std::size_t{0}](Bytes& text) mutable {
    if (at < all.size() && !all[at](text)) {
      ++at;
    }
    return at < all.size();
  };
}

}  // namespace synod::names
