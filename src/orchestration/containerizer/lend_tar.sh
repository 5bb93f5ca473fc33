#!/bin/sh
# Runs this machine's tar in a container, confined like any other command there. The container gets
# copies of tar and its libraries as descriptors, and so no way to the originals.
# $0 is the bundle. The rest is the runtime's command, with "synod:tar" in place of the program.
tar=$(command -v tar) || exit 127
needed=$(ldd "$tar" 2>/dev/null)
loader=$(printf '%s\n' "$needed" | awk '$1 ~ /^\/.*\/ld[-0-9][^\/]*$/ { print $1 }')
libraries=$(printf '%s\n' "$needed" | awk '$1 !~ /^\// && $3 ~ /^\// { print $3 }')
last=2 preload=
for file in $loader "$tar" $libraries; do
  last=$((last + 1)) copy=$0/tar.$$
  [ $last -le 9 ] && install -m 555 -- "$file" "$copy" && eval "exec $last<\"\$copy\"" && rm -f -- "$copy" || exit 127
  [ $last -le 4 ] || preload="$preload /proc/self/fd/$last"
done
awaited='exec'
for word; do
  shift
  if [ "$word" != "$awaited" ] || [ -z "$awaited" ]; then
    set -- "$@" "$word"
  elif [ "$word" = exec ]; then
    set -- "$@" exec "--preserve-fds=$((last - 2))" --env=LD_PRELOAD= --env=LC_ALL=C
    awaited=synod:tar
  else
    set -- "$@" /proc/self/fd/3
    [ -z "$loader" ] || set -- "$@" --preload "$preload" /proc/self/fd/4
    set -- "$@" --numeric-owner
    awaited=
  fi
done
exec "$@"
