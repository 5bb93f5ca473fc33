#!/bin/sh
# Runs an app's restore command if a restore has left its marker in a volume.
# $1 the marker's name, $2 the command, $3 set in an image; then the volumes in the sandbox.
marker=$1 command=$2 has_image=$3
shift 3
if [ -n "$has_image" ]; then
  while read -r _ place _; do
    # Spaces are written as \040.
    while [ "${place#*\\040}" != "$place" ]; do
      place="${place%%\\040*} ${place#*\\040}"
    done
    set -- "$@" "$place"
  done </proc/self/mounts
fi
for place; do
  shift
  [ ! -e "$place/$marker" ] || [ ! -w "$place" ] || set -- "$@" "$place/$marker"
done
[ $# != 0 ] || exit 0
# The command may empty the volume. It must still run again if it fails.
trap : TERM
mark() { for file; do [ -e "$file" ] || : >"$file"; done; }
/bin/sh -ec "$command" &
wait $! || {
  status=$?
  mark "$@" # now, because SIGKILL may follow
  wait
  mark "$@"
  exit "$status"
}
# Neither may a power cut lose the loaded data, nor bring the marker back after later writes.
flush() { for file; do sync -f "${file%/*}" 2>/dev/null || sync; done; }
flush "$@"
rm -f -- "$@" || exit
flush "$@" || true
