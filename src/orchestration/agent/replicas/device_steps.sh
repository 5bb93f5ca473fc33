#!/bin/sh
# Runs the step $1 of replication/core/member.h in the work directory, and prints the copy's Setup.
# Every step can be repeated, and none touches the replicated file system.
set -eu
: "${ID:?}" "${NUMBER:?}" "${EPOCH:?}" "${COPY:?}" "${SIZE:?}" "${SELF:?}" "${PEER:?}" "${VOLUMES?}" "${SPACE:?}"
home=replicas/$ID run=/run/drbd-synod/$ID resource=synod-$ID

fail() {
  echo "$1" >&2
  exit 1
}

# Sets `value` to the first line of the file $1, or to $2.
load() {
  value=
  [ ! -e "$1" ] || read -r value <"$1" || true
  value=${value:-$2}
}

# In place and padded, so that it also works on a full disk.
store() { printf "%-${3:-20}s\n" "$2" 1<>"$home/$1"; }

# It is also the first step of an agent that starts.
step_record() {
  chmod 700 -- "${run%/*}" # an app may give its own directory any mode
  store record.json "${RECORD:?}" 4000
  store epoch "$EPOCH"
  sync -- "$home/record.json" "$home/epoch"
  finish_imports || rm -f -- "$run/links" # then step_link repeats it, and holds up no other step
  load "$run/connection" ''
  [ "$value" = "$(endpoint "$SELF") $(endpoint "$PEER")" ] || step_disconnect # an address has changed
}

take_down() {
  if [ -e "$run/defined" ]; then
    step_disconnect
    drbdsetup down "$resource"
    rm -f -- "$run/attached" "$run/minor" "$run/defined"
  fi
  for file in data meta; do
    [ ! -e "$home/$file" ] || losetup -n -O NAME -j "$home/$file" | xargs -r losetup -d
  done
}

# `data` is a file, or a link to a logical volume. Either is used through a loop device, so that both
# copies have the same sector size.
has_logical_volume() {
  volume=$(readlink -- "$home/data") || return 1
  all=$(lvm lvs --noheadings -o lv_path) || fail "the logical volumes cannot be listed"
  case $all in *" $volume"*) ;; *) false ;; esac
}

remove_data() {
  rm -f -- "$home/copy"
  if has_logical_volume; then lvm lvremove --yes -- "$volume"; fi
  rm -f -- "$home/size" "$home/data" "$home/meta"
}

step_create() {
  take_down
  remove_data
  if [ -n "${GROUP-}" ]; then
    ln -sT -- "/dev/$GROUP/$resource" "$home/data"
    sync -- "$home"
    lvm lvcreate --yes --size "${SIZE}m" --name "$resource" -- "$GROUP"
  fi
  step_extend
  fallocate -l 36M -- "$home/meta"
  drbdmeta --force - v08 "$PWD/$home/meta" flex-external create-md
  store copy "$COPY"
  sync -- "$home"/* "$home" replicas .
}

step_extend() {
  if [ ! -L "$home/data" ]; then
    fallocate -l "$(((SIZE + 3) >> 2 << 2))M" -- "$home/data" # as LVM rounds: DRBD refuses a smaller peer
  elif bytes=$(blockdev --getsize64 "$home/data") && [ "$bytes" -lt $((SIZE << 20)) ]; then
    lvm lvextend --size "${SIZE}m" -- "$(readlink -- "$home/data")"
  fi
  losetup -n -O NAME -j "$home/data" | xargs -r losetup -c
  sync -- "$home/data"
  store size "$SIZE"
}

loop_for() {
  losetup --find --show --nooverlap --sector-size 4096 --direct-io=on -- "$1" ||
    losetup --find --show --nooverlap --sector-size 4096 -- "$1"
}

# The kernel calls drbdadm for each handler, which fails without a configuration; only the handlers
# of this one are used. fence-peer decides nothing, so the device stays frozen until the step `resume`.
# It runs whenever the primary loses its connection, which also ends a comparison (file_steps.sh).
register_handlers() {
  cat >"$run/drbd.conf" <<END
global { usage-count no; }
resource $resource {
  device minor $minor; disk /dev/null; meta-disk internal;
  handlers { fence-peer "rm -f $run/comparison; exit 1"; }
  on "$(uname -n)" { address 127.0.0.1:$NUMBER; }
  on synod-peer { address 127.0.0.2:$NUMBER; }
}
END
  mkdir -p /run/drbd
  ln -sfT -- "$run/drbd.conf" "/run/drbd/drbd-minor-$minor.conf"
  ln -sfT -- "$run/drbd.conf" "/run/drbd/drbd-resource-$resource.conf"
}

step_attach() {
  take_down
  : >"$run/defined"
  drbdsetup new-resource "$resource"
  minor=$NUMBER
  while [ -e "/sys/block/drbd$minor" ]; do minor=$((minor + 1000)); done
  drbdsetup new-minor "$resource" "$minor" 0
  echo "$minor" >"$run/minor"
  register_handlers
  if has_logical_volume; then lvm lvchange --activate y -- "$volume"; fi
  data=$(loop_for "$home/data")
  # A discard would give the file's reserved space back.
  echo 0 >"/sys/block/${data##*/}/queue/discard_max_bytes" || true
  [ -L "$home/data" ] || fallocate -l "$(stat -c %s -- "$home/data")" -- "$home/data" || true
  meta=$(losetup --find --show --nooverlap -- "$home/meta")
  drbdmeta "$minor" v08 "$meta" flex-external apply-al
  drbdsetup attach "$minor" "$data" "$meta" flexible --fencing=resource-and-stonith --on-io-error=detach \
    --c-max-rate=100M --c-min-rate=10M --c-fill-target=1M --discard-zeroes-if-aligned=no
  : >"$run/attached"
}

is_own_link() { [ "$(readlink -- "volumes/$1")" = "$run/live/$1" ]; }

# The original stays, under a name that no task can mount.
replace_by_link() {
  if ! is_own_link "$1" && [ -d "volumes/$1" ]; then
    aside=$1@set-aside-$ID
    while [ -e "volumes/$aside" ]; do aside=${aside}0; done
    [ ! -e "meta/volume_namespaces/$1" ] || cp -- "meta/volume_namespaces/$1" "meta/volume_namespaces/$aside" || return
    mv -T -- "volumes/$1" "volumes/$aside" || return
  fi
  { is_own_link "$1" || ln -sT -- "$run/live/$1" "volumes/$1"; } && sync volumes
}

# The leader has recorded the copies of step_import_volumes, or given them up. This node may be the
# standby by now.
finish_imports() {
  for marker in "$home"/copied-*; do
    name=${marker#"$home/copied-"}
    [ -e "$marker" ] || continue
    case " ${IMPORTS-} / $VOLUMES " in
      *" $name "*/*) [ "${STAGE:?}" != importing ] || continue ;;
      *" $name "*) replace_by_link "$name" || return ;;
    esac
    rm -- "$marker" || return
  done
}

# Tasks reach the volumes by these links while a name is taken (containerizer/volumes/alias.h).
link_aliases() {
  for one in $VOLUMES; do
    alias=.alias@${SPACE#/}@$one
    load "meta/volume_namespaces/$alias" /
    [ "$value" = "$SPACE" ] || echo "$SPACE" >"meta/volume_namespaces/$alias"
    [ "$(readlink -- "volumes/$alias")" = "$run/live/$one" ] || ln -sT -- "$run/live/$one" "volumes/$alias"
  done
  : >"$run/aliased"
}

unlink_aliases() {
  rm -f -- "$run/aliased"
  for link in volumes/.alias@*; do
    case $(readlink -- "$link") in
      "$run"/*) rm -f -- "$link" "meta/volume_namespaces/${link#*/}" "meta/volume_owners/${link#*/}" ;;
    esac
  done
}

# A link leads nowhere unless this copy is open, so no task can start on an empty directory.
step_link() {
  (umask 066 && mkdir -p volumes meta/volume_namespaces)
  load "$run/links" ''
  former=$value
  rm -f -- "$run/links"
  finish_imports
  for name in $former; do
    case " $VOLUMES " in *" $name "*) ;; *) unlink_volume "$name" ;; esac
  done
  for name in $VOLUMES; do
    case " ${IMPORTS-} " in *" $name "*) continue ;; esac
    if ! is_own_link "$name"; then
      # A spare may have another namespace's volume, whose directory is absent while it is converted.
      load "meta/volume_namespaces/$name" "$SPACE"
      if { [ "$COPY" != 1 ] && [ "$value" != "$SPACE" ]; } || ! ln -sT -- "$run/live/$name" "volumes/$name"; then
        load "meta/volume_namespaces/$name" '' # only access control records a local volume's namespace
        [ "$COPY" = 1 ] || [ "$value" = "$SPACE" ] || link_aliases
        fail "the node has another volume named $name"
      fi
      rm -f -- "meta/volume_namespaces/$name" "meta/volume_owners/$name"
    fi
    load "meta/volume_namespaces/$name" /
    [ "$value" = "$SPACE" ] || [ "$SPACE" = / ] || echo "$SPACE" >"meta/volume_namespaces/$name"
  done
  unlink_aliases
  echo "$VOLUMES" >"$run/links"
}

unlink_volume() {
  ! is_own_link "$1" || rm -f -- "volumes/$1" "meta/volume_namespaces/$1" "meta/volume_owners/$1"
}

endpoint() { case $1 in *:*) echo "ipv6:[$1]:$NUMBER" ;; *) echo "ipv4:$1:$NUMBER" ;; esac }

# A peer that answers pings but completes no write is dropped after ko-count times timeout: 12 s.
step_connect() {
  # After a boot, the data plane may not have routed the peer into the tunnel yet.
  [ ! -e dataplane/tunnel.key ] || [ -n "$(ip -4 route show table 8488 "$PEER" 2>/dev/null)" ] ||
    fail "the tunnel to $PEER is not set up"
  register_handlers # they fail under a former host name
  rm -f -- "$run/comparison"
  own=$(endpoint "$SELF") other=$(endpoint "$PEER")
  echo "$own $other" >"$run/connection"
  drbdsetup connect "$resource" "$own" "$other" --protocol=C --ping-int=1 --ping-timeout=20 --connect-int=3 \
    --timeout=60 --ko-count=2 --max-buffers=8000 --verify-alg=sha256 --cram-hmac-alg=sha256 \
    --shared-secret="${SECRET:?}" "$@"
}
step_connect_discarding() { step_connect --discard-my-data; }

# Without --force, DRBD would mark the secondary as outdated, and let the primary continue.
step_disconnect() {
  load "$run/connection" ''
  [ -z "$value" ] || drbdsetup disconnect "${value% *}" "${value#* }" --force || true
}

step_outdate() { drbdsetup outdate "$minor"; }
step_skip_first_sync() { drbdsetup new-current-uuid "$minor" --clear-bitmap; }
step_promote() { drbdsetup primary "$minor"; }
step_force_promote() { drbdsetup primary "$minor" --force; }
step_resume() { drbdsetup resume-io "$minor"; }
step_demote() { drbdsetup secondary "$minor"; }

step_open() {
  : >"$run/open"
  ln -sfT mount/volumes "$run/live"
}

# Signals every process in a container that has one of the volumes, also those forked meanwhile.
signal_users() {
  signalled=' ' found=yes
  while [ -n "$found" ]; do
    found=
    tables=$(grep -lsE "^[0-9]+ [0-9]+ 147:$minor /volumes/" /proc/[0-9]*/mountinfo) || true
    for table in $tables; do
      pid=${table#/proc/} && pid=${pid%/*}
      case $signalled in *" $pid "*) continue ;; esac
      # An administrator's bind mount shows in all processes of the host.
      # shellcheck disable=SC3013 # dash and bash have -ef
      [ "/proc/$pid/root" -ef / ] || { kill "-$1" "$pid" 2>/dev/null && found=yes; } || true
      signalled="$signalled$pid "
    done
  done
}

step_pause() {
  : >"$run/paused"
  signal_users STOP
}

step_unpause() {
  signal_users CONT
  rm -- "$run/paused"
}

step_evict() {
  rm -f -- "$run/live"
  signal_users KILL
  rm -f -- "$run/open" "$run/paused"
}

step_remove() {
  take_down
  unlink_aliases
  [ ! -d volumes ] || find volumes -maxdepth 1 -lname "$run/*" -printf '%f\n' |
    while read -r name; do unlink_volume "$name"; done
  remove_data
  rm -rf --one-file-system -- "$home" "$run"
}

flag() { if [ -e "$run/$1" ]; then printf '"%s":true,' "$1"; fi; }

print_setup() {
  printf '{"minor":%s,' "$minor"
  [ ! -L "$home/data" ] || printf '"in_group":true,'
  flag attached && flag open && flag paused && flag aliased
  for pair in epoch:epoch copy:copy disk_mib:size; do
    load "$home/${pair#*:}" 0
    printf '"%s":%s,' "${pair%:*}" "$value"
  done
  list=
  load "$run/links" ''
  for name in $value; do list="$list,\"$name\""; done
  printf '"links":[%s]}' "${list#,}"
}

umask 066
export LVM_SUPPRESS_FD_WARNINGS=1
if [ ! -d "$run" ] || [ ! -d "$home" ]; then
  rm -f -- "$run/links" "$run/aliased" # those of a former work directory, if the node has joined again
  mkdir -p -- "$run" "$home"
fi
# A step of the previous agent may still run.
exec 9>"$run/device.lock"
flock 9
load "$run/minor" -1
minor=$value
load "$home/epoch" 0
[ "$value" -gt "$EPOCH" ] || "step_$1" >&2
print_setup
