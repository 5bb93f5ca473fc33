# shellcheck shell=sh
# Unpacks objects of the content store. Part of a container's `prepare` (content/mounting.cc).
# `store` is the namespace's directory, `owner` who gets the files, if not as in the archive, and
# owners below the ID `kept_apart` stay different users of the container.

# $1 the object, $2 a new directory whose parent only root can enter, $3 an option for tar. GNU tar keeps
# one archive inside an empty directory: it drops / and .. from names, and makes such links last.
unpack() {
  verify_object "${store:?}" "$1" && mkdir -m 755 -- "$2" && print_object "$store" "$1" |
    tar --extract --file=- --numeric-owner --preserve-permissions --xattrs --xattrs-include='user.*' \
      --directory="$2" ${3:+"$3"} &&
    find "$2" \( -type b -o -type c \) -delete || return
  if [ -n "${owner?}" ]; then
    find "$2" -type f -perm /6000 -exec chmod ug-s -- {} + &&
      shift_owners "$2" "${owner%:*}" "${owner#*:}" "${kept_apart:?}" || return
  fi
  sync -f -- "$2"
}

# $1 the object, $2 where containers share it, read-only.
provide_tree() {
  (umask 077 && mkdir -p -- "${2%/*}") || refuse "$2 cannot be made"
  exec 8<"${2%/*}" && flock 8
  if [ ! -d "$2" ]; then
    rm -rf -- "$2.new"
    why=$(unpack "$1" "$2.new" --touch 2>&1 && mv -T -- "$2.new" "$2" 2>&1) ||
      { rm -rf -- "$2.new"; refuse "the files sha256:$1 cannot be unpacked: $why"; }
  fi
  exec 8<&-
}

record_seed() {
  mkdir -p -- "${record%/*}" && echo "$1 $identity" >"$record@new" && sync -- "$record@new" &&
    mv -T -- "$record@new" "$record" && sync -- "${record%/*}"
}

stage_seed() {
  acls=--acls
  [ -z "$owner" ] || acls= # they would name other users
  mkdir -m 700 -- "$stage" && echo "$2" >"$stage/sum" && unpack "$1" "$stage/files" "$acls" || return
  [ -z "$owner" ] || chmod o= -- "$stage/files" || return
  # Files that are moved into a synchronous volume (agent/replicas) inherit nothing. It fails for links.
  [ ! -e "${volume%/*/*}/synchronous-${volume##*/}" ] || chattr -Rf +S "$stage/files" || true
  ! is_empty "$volume" || { mv -T -- "$stage/files" "$ready" && sync -- "$stage"; }
}

# Completes or undoes what stage_seed has begun, also after a crash. The volume stays the same
# directory, because others may have it mounted.
settle_seed() {
  if [ -d "$ready" ]; then
    find "$ready" -mindepth 1 -maxdepth 1 ! -name lost+found -exec mv --backup=numbered -t "$volume" -- {} + &&
      rm -rf -- "$ready/lost+found" && cp --archive --attributes-only -T -- "$ready" "$volume" &&
      sync -f -- "$volume" && record_seed "$(cat "$stage/sum")" && rm -rf -- "$ready" || return
  fi
  rm -rf -- "$stage"
}

apply_seed() {
  settle_seed || return
  read_seed "$volume" "$record"
  if [ -n "${seeded_sum?}" ]; then
    # After --overwrite, the former version of the service starts first, and records its own sum.
    [ "$seeded_sum" = "$2" ] || has_sum "$volume" "$seeded_sum" || record_seed "$2"
  elif is_empty "$volume" && [ ! -e "$mark" ]; then
    stage_seed "$1" "$2" || { settle_seed; return 1; }
    settle_seed
  else
    record_seed "$2"
  fi
}

# Fills the volume $3 from the object $1, whose fingerprint is $2, if it is new and empty. It never
# removes a file. $4 is its record.
seed() {
  # A replicated volume is a link to another file system. A mark there tells its other node of the seed.
  mark=
  if [ -L "$3" ]; then
    set -- "$1" "$2" "$(realpath -m -- "$3")" "$4"
    mark=${3%/*}/.seeded-$(identity_of "$3")
  fi
  volume=$3 record=$4 stage=${3%/*}/.seed-${3##*/} identity=$(identity_of "$3")
  ready=$stage/ready-$identity
  exec 8<"$volume" && flock 8
  why=$(apply_seed "$1" "$2" 2>&1) || refuse "the volume ${volume##*/} cannot be filled: $why"
  [ -z "$mark" ] || [ -e "$mark" ] || { touch -- "$mark" && sync -- "${mark%/*}"; } || true
  exec 8<&-
}
