#!/bin/sh
# Makes a download of the object $2 in the content store's directory $1, which pack_image.sh wrote on
# another node. Each blob gets the name of its actual checksum, and tar itself creates no file.
# $3 is the digest that the task names. Without one, the other node says what the tag has meant.
verify_object "$1" "$2" >&2 && mkdir -p download/blobs/sha256 || exit
# shellcheck disable=SC2016
print_object "$1" "$2" | tar --extract --file=- --to-command='
  [ "$TAR_FILENAME" != ./digest ] || exec cat >digest
  cat >blob && sum=$(sha256sum <blob) && mv blob "download/blobs/sha256/${sum%% *}"' || exit
[ -z "$3" ] || printf %s "$3" >digest
