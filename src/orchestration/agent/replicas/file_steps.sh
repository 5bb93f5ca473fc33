#!/bin/sh
# Runs the step $1 of replication/core/member.h in the work directory, and prints the copy's Files.
# Every step can be repeated. It blocks while the device is frozen.
set -eu
: "${ID:?}" "${VOLUMES?}" "${IMPORTS?}" "${CREATES?}" "${SIZE:?}" "${STAGE:?}"
home=replicas/$ID run=/run/drbd-synod/$ID
top=$run/mount

fail() {
  echo "$1" >&2
  exit 1
}

is_mounted() { grep -qF " 147:$minor / $top " /proc/self/mountinfo; }
is_own_link() { [ "$(readlink -- "volumes/$1")" = "$run/live/$1" ]; }

step_inspect() { :; }

# ext4 flushes each write to a file with the attribute S, and new files inherit it. The volume's own
# directory comes last, because it tells whether this was done.
set_attributes() {
  for name in $VOLUMES; do
    path=$top/volumes/$name marker=$top/synchronous-$name
    case " ${SYNCHRONOUS-} " in
      *" $name "*)
        attributes=$(lsattr -d -- "$path") || continue
        case ${attributes%% *} in *S*) continue ;; esac
        touch -- "$marker" && change=+S
        ;;
      *) [ -e "$marker" ] && change=-S ;;
    esac || continue
    find "$path" -xdev -depth '(' -type f -o -type d ')' -execdir chattr -f "$change" {} +
    [ "$change" = +S ] || rm -- "$marker"
  done
}

step_format() {
  if [ ! -e "$home/formatted" ]; then
    # The layout is that of a large file system, because it will grow.
    mkfs.ext4 -qF -m0 -T default -b 4096 -i 8192 -E nodiscard,lazy_itable_init=1 "$device"
    : >"$home/formatted"
    sync -- "$home"
  fi
  step_mount
}

# By _netdev, a shutdown flushes it while the network is still up.
# e2fsck -p reads all of it only after an error, and corrects only what loses no data.
step_mount() {
  if [ ! -d "$top" ] || ! is_mounted; then
    mode=rw
    e2fsck -p "$device" || [ $(($? & 4)) = 0 ] || mode=ro
    mount -t ext4 -o "$mode,noatime,nodev,noinit_itable,errors=remount-ro,_netdev,X-mount.mkdir=0711" "$device" "$top"
  fi
  if [ ! -e "$top/verified" ] && [ -w "$top" ]; then
    mkdir -p -- "$top/volumes" "$top/removed"
    echo "$SIZE" >"$top/size"
    sync -f -- "$top"
    : >"$top/verified"
  fi
}

# Removing the mount point also ends the mount's copies in other mount namespaces.
step_unmount() {
  if is_mounted && ! umount -- "$top"; then
    find /proc/[0-9]*/cwd /proc/[0-9]*/fd -maxdepth 1 -lname "$top*" 2>/dev/null | cut -d/ -f3 | xargs -r kill -KILL
    umount -- "$top"
  fi
  [ ! -e "$top" ] || rmdir -- "$top"
}

# The next mount shows whether it has worked. It may also have removed Synod's own files.
step_fsck() {
  step_unmount
  e2fsck -fy "$device" || [ $? -lt 8 ]
  step_mount
  if [ -w "$top" ]; then
    mkdir -p -- "$top/volumes" "$top/removed"
    [ -s "$top/size" ] || echo "$SIZE" >"$top/size"
  fi
  echo "${REPAIR:?}" >"$run/repair"
}

step_make_volumes() {
  is_mounted
  for name in $CREATES; do
    rm -rf --one-file-system -- "$top/removed/$name"
    [ -d "$top/volumes/$name" ] || mkdir -m 755 -- "$top/volumes/$name"
  done
  sync -f -- "$top"
}

digest_of() { (cd "$1" && find . -type f -exec cksum {} + -o -printf '%y %p %l\n' | LC_ALL=C sort | cksum); }

copy_and_verify() {
  rm -rf --one-file-system -- "$2"
  cp -aT -- "$1/" "$2" || { rm -rf --one-file-system -- "$2" && exit 1; }
  sync -f -- "$2"
  [ "$(digest_of "$1")" = "$(digest_of "$2")" ] || fail "the copy of ${1##*/} differs from the original"
}

# A verified copy waits in `imports`, and the original stays in place, until the leader has recorded the
# import. So a failover at any time finds either a local volume or a replicated one.
step_import_volumes() {
  is_mounted
  for name in $IMPORTS; do : >"$home/copied-$name"; done # nothing may restore or delete these meanwhile
  sync -- "$home"
  mkdir -p -- "$top/imports"
  trap 'rm -rf --one-file-system -- "$top"/imports/*@partial' EXIT
  for name in $IMPORTS; do
    [ ! -d "$top/imports/$name" ] || continue
    if is_own_link "$name" || [ ! -d "volumes/$name" ]; then fail "the volume $name is missing on this node"; fi
    rm -rf --one-file-system -- "$top/removed/$name" "$top/volumes/$name"
    copy_and_verify "volumes/$name" "$top/imports/$name@partial"
  done
  for name in $IMPORTS; do
    [ -d "$top/imports/$name" ] || mv -T -- "$top/imports/$name@partial" "$top/imports/$name"
  done
  sync -f -- "$top"
}

lists() { case " $1 " in *" $2 "*) ;; *) false ;; esac }

# A copy that the leader has not recorded is outdated as soon as tasks may use the original again.
settle_imports() {
  for copy in "$top"/imports/*; do
    name=${copy##*/}
    [ -d "$copy" ] || continue
    if lists "$IMPORTS" "$name" && [ "$STAGE" = importing ]; then continue; fi
    if lists "$VOLUMES" "$name" && ! lists "$IMPORTS $CREATES" "$name" && [ ! -e "$top/volumes/$name" ]; then
      mv -T -- "$copy" "$top/volumes/$name"
    elif [ "$name" = "${name%@partial}" ]; then
      rm -rf --one-file-system -- "$copy@partial" && mv -T -- "$copy" "$copy@partial" && sync -f -- "$top" || return
    fi
  done
  # A failover does not wait for that.
  set -- "$top"/imports/*@partial
  [ "$step" = mount ] || [ ! -e "$1" ] || rm -rf --one-file-system -- "$@"
}

needs_export() { [ -d "$top/volumes/$1" ] && { is_own_link "$1" || [ ! -e "volumes/$1" ]; }; }

# All are copied before the first link is replaced, so that a failed copy changes nothing.
step_export_volumes() {
  is_mounted
  copies=volumes/.export-$ID
  mkdir -p -- "$copies"
  trap 'rm -rf --one-file-system -- "$copies"' EXIT
  for name in $VOLUMES; do
    if needs_export "$name"; then copy_and_verify "$top/volumes/$name" "$copies/$name"; fi
  done
  head -n 1 -- "$home/record.json" | grep -qF '"stage":"exporting"' || fail "the conversion was cancelled"
  for name in $VOLUMES; do
    [ ! -L "volumes/$name" ] || is_own_link "$name" || fail "the node has another volume named $name"
    needs_export "$name" || continue
    rm -f -- "volumes/$name"
    mv -T -- "$copies/$name" "volumes/$name"
  done
  sync -f volumes
  : >"$run/exported"
}

step_grow() {
  is_mounted
  drbdsetup resize "$minor" --assume-clean
  read -r sectors <"/sys/block/drbd$minor/size"
  [ $((sectors / 2048)) -ge "$SIZE" ] || fail "the other copy has not grown to $SIZE MiB"
  resize2fs "$device"
  echo "$SIZE" 1<>"$top/size"
}

# The end of the connection deletes this file, and the step is then repeated.
step_verify() {
  echo "${COMPARISON:?}" >"$run/comparison"
  drbdsetup verify "$minor" --start=$((${UNERASED:?} > 0 ? UNERASED * 2048 : 0)) || { rm -f -- "$run/comparison" && exit 1; }
}

print_comparison() {
  [ "${COMPARISON:-0}" != 0 ] || return 0
  has_ended=false
  ! grep -q "^ *$minor: cs:Connected " /proc/drbd || has_ended=true
  { read -r begun <"$run/comparison"; } 2>/dev/null && [ "$begun" = "$COMPARISON" ] || return 0
  printf ',"comparison":%s,"compared":%s' "$begun" "$has_ended"
  ! "$has_ended" || [ "$UNERASED" -ge 0 ] || touch -- "$top/verified" || true
}

# Empty files use up the inodes first, which only growth adds to.
print_usage() {
  read -r size <"$top/size" || return
  both=$(stat -f -c "$size-%a*%S/1048576 $size*(%c-%d)/%c" -- "$top") || return
  blocks=${both% *} inodes=${both#* }
  # shellcheck disable=SC2004 # expressions
  printf ',"size_mib":%s,"used_mib":%s' "$size" $(($blocks > $inodes ? $blocks : $inodes))
  total=1
  for name in $IMPORTS; do
    [ ! -d "$top/imports/$name" ] || continue
    usage=$(du -sm -- "volumes/$name" 2>/dev/null | cut -f1)
    count=$(du -s --inodes -- "volumes/$name" 2>/dev/null | cut -f1)
    count=$((${count:-0} / 128)) # step_format makes 128 inodes for each MiB
    total=$((total + (${usage:-0} > count ? ${usage:-0} : count)))
  done
  [ -z "$IMPORTS" ] || printf ',"import_mib":%s' "$total"
  [ "$step" = mount ] || [ -z "$(find "$top/verified" -mtime +30)" ] || printf ',"verify_due":true'
}

print_errors() {
  { read -r count <"/sys/fs/ext4/drbd$minor/errors_count"; } 2>/dev/null || count=0
  { [ "$count" = 0 ] && [ -w "$top" ]; } || printf ',"errors":true'
  [ ! -s "$run/repair" ] || { read -r repair <"$run/repair" && printf ',"repair":%s' "$repair"; }
}

print_files() {
  present='' removed='' imported='' lacks=false
  for name in $VOLUMES; do
    if [ -d "$top/volumes/$name" ]; then
      ! is_own_link "$name" || present="$present,\"$name\""
    elif [ -d "$top/imports/$name" ]; then
      imported="$imported,\"$name\""
    elif [ -e "$top/removed/$name" ]; then
      removed="$removed,\"$name\""
    elif ! lists "$IMPORTS $CREATES" "$name"; then
      lacks=true
    fi
  done
  printf '{"mounted":true,"volumes":[%s],"removed":[%s]' "${present#,}" "${removed#,}"
  printf ',"imported":[%s],"lacks_volume":%s' "${imported#,}" "$lacks"
  [ ! -e "$run/exported" ] || printf ',"exported":true'
  print_comparison
  print_usage || true
  print_errors
  printf '}'
}

umask 066
exec 9>"$run/files.lock"
flock 9
minor=-1
[ ! -e "$run/minor" ] || read -r minor <"$run/minor"
device=/dev/drbd$minor
step=$1
"step_$step" >&2
# This runs for every volume every few seconds, and in a failover, so it starts few processes.
if [ -d "$top/volumes" ] || is_mounted; then
  settle_imports >&2 || true
  set_attributes >&2 || true
  print_files
else
  printf '{}'
fi
