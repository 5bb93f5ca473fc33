// The functions that the program would need of glibc 2.35 and 2.36, so that it loads with 2.34.
// Most are called by static libraries, so no change of our own callers would do.
#include <dlfcn.h>
#include <link.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>

namespace {

struct Search {
  std::uintptr_t address;
  dl_find_object* result;
};

int search_object(dl_phdr_info* object, std::size_t /*size*/, void* data) {
  const auto& search = *static_cast<Search*>(data);
  bool holds_address = false;
  std::uintptr_t unwind_table = 0;
  for (std::size_t i = 0; i < object->dlpi_phnum; ++i) {
    const auto& segment = object->dlpi_phdr[i];
    const std::uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_LOAD) {
      holds_address |= search.address >= start && search.address - start < segment.p_memsz;
    } else if (segment.p_type == PT_GNU_EH_FRAME) {
      unwind_table = start;
    }
  }
  if (!holds_address) {
    return 0;
  }
  *search.result = {};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
  search.result->dlfo_eh_frame = reinterpret_cast<void*>(unwind_table);
  return 1;
}

}  // namespace

// Hidden, so that shared libraries keep using glibc's.
extern "C" {

// For libgcc's unwinder, which reads only dlfo_eh_frame on 64-bit machines.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
[[gnu::visibility("hidden")]] int _dl_find_object(void* address, dl_find_object* result) noexcept {
  Search search{reinterpret_cast<std::uintptr_t>(address), result};
  return ::dl_iterate_phdr(search_object, &search) == 1 ? 0 : -1;
}

// For libcrypt.
[[gnu::visibility("hidden")]] void arc4random_buf(void* buffer, std::size_t size) noexcept {
  for (std::size_t done = 0; done < size;) {
    const ssize_t got = ::getrandom(static_cast<char*>(buffer) + done, size - done, 0);
    if (got > 0) {
      done += static_cast<std::size_t>(got);
    } else if (errno != EINTR) {
      std::abort();  // as glibc does: it has no way to report an error
    }
  }
}

// For std::random_device.
[[gnu::visibility("hidden")]] std::uint32_t arc4random() noexcept {
  std::uint32_t value = 0;
  ::arc4random_buf(&value, sizeof(value));
  return value;
}

[[gnu::visibility("hidden")]] int epoll_pwait2(int epoll, epoll_event* events, int count,
                                               const timespec* timeout, const sigset_t* mask) {
  constexpr std::size_t kernel_mask_bytes = 8;
  return static_cast<int>(
      ::syscall(SYS_epoll_pwait2, epoll, events, count, timeout, mask, kernel_mask_bytes));
}

}  // extern "C"
