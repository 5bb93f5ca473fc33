# shellcheck shell=sh
# Names the files of an image that a user namespace cannot own. Runs in the container's directory.

# $1 keeps the result for the image's next container. Idmapped layers show such IDs as the kernel's overflow IDs.
warn_of_unmapped_owners() {
  if [ ! -e "$1" ]; then
    find rootfs \( -uid "$(cat /proc/sys/fs/overflowuid)" -o -gid "$(cat /proc/sys/fs/overflowgid)" \) \
      -printf ' /%P' -prune | head -c 300 >unmapped
    mv unmapped "$1"
  fi
  [ ! -s "$1" ] || echo "synod: warning: a user namespace has only the IDs 0 to 65535, so these files of the image" \
    "belong to nobody; give them another owner there:$(tr -d '[:cntrl:]' <"$1")" >&2
}
