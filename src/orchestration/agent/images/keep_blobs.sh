#!/bin/sh
# Keeps the registry's own bytes of the image $1, so that another node can verify a copy. The
# further arguments are its blobs; image/source has its manifests. Images share blobs by hard links.
id=$1
shift
for digest; do
  name=${digest#sha256:}
  for blob in ../images/*/source/"$name" "download/blobs/sha256/$name" "layout/blobs/sha256/$name"; do
    [ -s "$blob" ] && ln -f "$blob" image/source/ && break
  done
  # Release 0.7.0 has pulled that layer.
  [ -e "image/source/$name" ] || exec rm -r image/source
done
# Several digests can mean one image.
[ ! -d "../images/$id" ] || cp -rlf image/source "../images/$id/"
