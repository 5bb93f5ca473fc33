#!/bin/sh
# Prints du's records, in the unit $1, for the other arguments, and then "end". What is on another
# file system than the current directory is left out. A path that ends in * is a prefix.
unit=$1
shift
device=$(stat -c %d .) || exit
for path; do
  case $path in
    *\*) printf '%s\0' "${path%?}"* ;;
    *) printf '%s\0' "$path" ;;
  esac
done | xargs -0 stat --printf '%d %n\0' -- 2>/dev/null | sed -zn "s/^$device //p" |
  du -0sx "$unit" --files0-from=- 2>/dev/null
# Status 1: a file has vanished meanwhile.
[ $? -le 1 ] && printf end
