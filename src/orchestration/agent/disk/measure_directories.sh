#!/bin/sh
# Prints du's records, in the unit $1, for the other arguments. What is on another file system than
# the current directory is left out. Three kinds of argument are no plain paths:
#   PREFIX*      all paths that begin so
#   open:CGROUP  the deleted files that its processes keep open or mapped
#   user:NAME    that user's files in the host's temporary directories
unit=$1
shift
device=$(stat -c %d .) && blocks=$(stat -f -c %b .) || exit

# Reads lines of "INODE BLOCKS".
print_sum() {
  sum=$(sort -u | awk -v unit="$unit" '{ n += $2 * 512 } END { printf "%.0f", unit == "--inodes" ? NR : n }')
  printf '%s\t%s\0' "$sum" "$1"
}

links_of() {
  for list in "$1/cgroup.procs" "$1"/*/cgroup.procs; do
    while read -r pid; do echo "/proc/$pid/fd /proc/$pid/map_files"; done <"$list"
  done
}

exec 2>/dev/null
for path; do
  case $path in
    open:*)
      [ -d "${path#*:}" ] || continue
      # shellcheck disable=SC2046 # the names have no spaces
      deleted=$(find /dev/null $(links_of "${path#*:}") -lname '* (deleted)')
      # An overlay has a device of its own, but the size of the file system below it.
      [ -z "$deleted" ] || echo "$deleted" | xargs stat -f -c '%b %n' | sed -n "s/^$blocks //p" |
        xargs stat -L -c '%h %i %b' | sed -n 's/^0 //p' | print_sum "$path"
      ;;
    user:*)
      find /tmp /var/tmp -xdev -samefile . -prune -o -user "${path#*:}" -printf '%D %i %b\n' |
        sed -n "s/^$device //p" | print_sum "$path"
      ;;
  esac
done
for path; do
  case $path in
    /*\*) printf '%s\0' "${path%?}"* ;;
    /*) printf '%s\0' "$path" ;;
  esac
done | xargs -0 stat --cached=always --printf '%d %n\0' -- | sed -zn "s/^$device //p" |
  du -0sx "$unit" --files0-from=-
# Status 1: a file has vanished meanwhile.
[ $? -le 1 ]
