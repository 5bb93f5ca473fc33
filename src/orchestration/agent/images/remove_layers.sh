#!/bin/sh
# Removes the writable layers of deleted apps (docs/formats/provisioner.md). $1 is their directory.
# Each further argument is APP=TIME: layers that were created later belong to a new app of that
# name. Fails if any is left, as while its container is still stopping.
kept=$1 left=0
shift
[ -d "$kept" ] || exit 0
exec 8<"$kept" && flock 8 || exit
for layer in "$kept"/*; do
  app=${layer##*/} && app=${app#*@} && app=${app%%@*}
  for deleted; do
    [ "${deleted%%=*}" = "${app%.*}" ] || continue
    read -r key <"$layer/key" || continue
    [ "${key%%-*}" -le "${deleted#*=}" ] || continue
    if read -r holder <"$layer/holder" && [ -d "$holder" ]; then
      left=1
    else
      # The key goes last, so that an interrupted removal is repeated.
      rm -rf --one-file-system -- "$layer/upper" && rm -rf --one-file-system -- "$layer" || left=1
    fi
  done
done
exit $left
