#!/bin/sh
# $0 how many of the layers are stored, $1 the ELF machines that run here, $2 synod, then the layers.
# The kernel writes the whiteouts: each layer is unpacked through an overlay of those below it.
set -e
# Without it, mount(8) of util-linux 2.39 takes options of 255 bytes at most.
export LIBMOUNT_FORCE_MOUNT2=always
stored=$0 native=$1 synod=$2 lower=
shift 2
mkdir new merged work top

# $1 an image of the layout.
unpack() {
  if [ -z "$lower" ]; then
    umoci raw unpack --image="layout:$1" "new/$name"
    return
  fi
  plain=index=off,metacopy=off,redirect_dir=off status=0
  mkdir "new/$name" &&
    mount -t overlay overlay -o "$plain,lowerdir=$lower,upperdir=new/$name,workdir=work" merged || return
  umoci raw unpack --image="layout:$1" merged || status=$?
  umount merged && return $status
}

# Makes the image "filtered", without the entries at which umoci gives up.
filter() {
  umoci new --image=layout:filtered || return
  while read -r blob content; do
    gzip -dcf <"layout/blobs/sha256/${blob#sha256:}" >whole.tar &&
      [ "sha256:$(sha256sum <whole.tar)" = "$content  -" ] &&
      "$synod" filter-layer <whole.tar >filtered.tar &&
      umoci raw add-layer --image=layout:filtered filtered.tar && rm whole.tar filtered.tar || return
  done <"layout/$name.parts"
}

for name; do
  if [ "$stored" -gt 0 ]; then
    stored=$((stored - 1)) lower=../layers/$name${lower:+:$lower}
    continue
  fi
  if ! unpack "$name"; then
    rm -rf --one-file-system "new/$name"
    filter 2>/dev/null || exit 1
    unpack filtered
  fi
  lower=new/$name${lower:+:$lower}
done
mount -t overlay overlay -o "nodev,lowerdir=top:$lower" merged
root=$(realpath merged)
for name in passwd group; do
  from=$(realpath -e "merged/etc/$name" 2>/dev/null) || continue
  case $from in "$root"/*) [ ! -f "$from" ] || head -c 4M "$from" >"image/$name" ;; esac
done
[ -n "$native" ] || exit 0
# Labels are often wrong, so the programs decide: by e_machine of their ELF headers.
machines=$(find merged -type f -perm /111 -size +19c -exec head -qc20 {} + |
  od -An -v -tx1 -w20 | tr -d ' ' | sed -n 's/^7f454c46.\{28\}//p' | sort -u)
binfmt=/proc/sys/fs/binfmt_misc
[ -e $binfmt/status ] || mount -t binfmt_misc none $binfmt 2>/dev/null || true
for machine in $machines; do
  case $native in *"$machine"*) exit 0 ;; esac
  ! grep -qs "^magic 7f454c46.\{28\}$machine" $binfmt/* || exit 0
done
[ -z "$machines" ] || exit 86
