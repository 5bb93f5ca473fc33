// Uploads what a program prints as an object of the content store. The program runs once for the
// digest, and again only if the cluster lacks something, so there is no temporary file.
//
// Source   docs/formats/content.md.
// Threads  The main thread only: calls block, as all of Session does.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "orchestration/content/object.h"
#include "server/session/session.h"

namespace synod::cli {

// Gives each piece of the program's output to `take`.
Status read_program(Session& session, std::vector<std::string> command,
                    const std::function<Status(ByteView)>& take);

// `path`: DIGEST for an object's index, or DIGEST/chunks/CHUNK.
Result<json::Value> put_content(Session& session, const Target& target, const std::string& group,
                                const std::string& path, ByteView body);

class Upload {
 public:
  // `group`: where the caller may change apps. `name`: for messages.
  Upload(Session& session, std::string group, std::string name, std::vector<std::string> command)
      : session_(session),
        group_(std::move(group)),
        name_(std::move(name)),
        command_(std::move(command)) {}

  // Finds its digest, and sends nothing.
  Status scan();
  // Until three nodes have it, or all. Precondition: scan() has succeeded.
  Status send(const Target& target);
  // Of the last reading.
  content::Reference object() const;

 private:
  Status read(const std::function<Status(const std::string& digest, ByteView data)>& take);
  Status send_chunks(const Target& target, const json::Value& missing);

  Session& session_;
  const std::string group_;
  const std::string name_;
  const std::vector<std::string> command_;
  content::Index index_;
  std::uint64_t sent_ = 0;  // bytes
};

// Returns the name of the uploaded image.
Result<std::string> upload_image(Session& session, const Target& target, const std::string& group,
                                 const std::string& name, const std::string& archive);
// Whether the cluster has agents, and none of them on this machine.
Result<bool> is_outside_cluster(Session& session, const Target& target);

}  // namespace synod::cli
