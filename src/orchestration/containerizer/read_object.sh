# shellcheck shell=sh
# $1 is a namespace's directory in the content store, $2 the digest of an object.

# A damaged object is dropped with its bad chunks, so that it is sent again.
verify_object() (
  cd "$1/chunks" || exit
  failed=$(sed '1d; s/\(.*\) .*/\1  \1/' "../objects/$2" | LC_ALL=C sha256sum --check --quiet 2>/dev/null) && exit
  [ -n "$failed" ] || exit
  rm -f -- "../objects/$2"
  echo "$failed" | sed -n 's/^\([0-9a-f]\{64\}\): FAILED$/\1/p' | xargs rm -f --
  echo "this node's copy is damaged, and is fetched again"
  exit 1
)

print_object() (cd "$1/chunks" && sed '1d; s/ .*//' "../objects/$2" | xargs cat)
