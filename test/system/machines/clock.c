// For /etc/ld.so.preload: adds the seconds in /etc/clock_offset to a machine's wall clock.
// Linux has no namespace for that clock.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* offset;
static int (*next)(clockid_t, struct timespec*);

__attribute__((constructor)) static void map_offset(void) {
  next = dlsym(RTLD_NEXT, "clock_gettime");
  // systemd gives absolute times to the kernel's timers, so it must agree with the kernel.
  if (getpid() == 1 || strncmp(program_invocation_short_name, "systemd", 7) == 0) return;
  const int fd = open("/etc/clock_offset", O_RDONLY);
  if (fd < 0) return;
  void* mapped = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, fd, 0);
  if (mapped != MAP_FAILED) offset = mapped;
  close(fd);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = next ? next(clock, now) : (int)syscall(SYS_clock_gettime, clock, now);
  if (result == 0 && offset && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
    now->tv_sec += *offset;
  }
  return result;
}

int gettimeofday(struct timeval* out, void* zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  TIMESPEC_TO_TIMEVAL(out, &now);
  return 0;
}

time_t time(time_t* out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (out) *out = now.tv_sec;
  return now.tv_sec;
}
