# shellcheck shell=sh
# Fingerprints of the directory $1, by which a volume is compared with the files that it was filled
# from. Owners and times do not count. $2 is the only entry that counts, if it is given.
layout_sum() {
  (cd -- "$1" && find -H "./$2" -name .synod -prune -o -path ./ -o -path ./lost+found -o -type f -printf '%p %s\0' \
    -o ! -type s -printf '%p %y %l\0' || echo unreadable) | LC_ALL=C sort -z | sha256sum | cut -c1-32
}
data_sum() {
  (cd -- "$1" && find -H "./$2" -name .synod -prune -o -type f -exec sha256sum -z {} + || echo unreadable) |
    LC_ALL=C sort -z | sha256sum | cut -c1-32
}
mode_sum() {
  (cd -- "$1" && find -H "./$2" -name .synod -prune -o -path ./ -o -printf '%p %m\0') |
    LC_ALL=C sort -z | sha256sum | cut -c1-8
}
# Without the modes, which entry points often change.
# A database is told from its first files without reading it.
has_sum() { [ "$(layout_sum "$1" '')" = "${2%%-*}" ] && [ "$(data_sum "$1" '')" = "$(echo "$2" | cut -d- -f2)" ]; }
is_empty() { entries=$(find "$1/" -mindepth 1 ! -name lost+found -print -quit) && [ -z "$entries" ]; }
# In base64, each followed by NUL. A list that is not cut off ends with a slash.
list_files() {
  (cd -- "$1" && find . -name .git -prune -o ! -type d -printf '%P\0' && printf /) | head -c 750000 | base64 -w0
}
identity_of() { stat -L -c %i-%.9W -- "$1"; }

# Reads the record $2 of the volume $1, unless it is that of an earlier volume with the same name.
read_seed() {
  if ! read -r seeded_sum seeded_in 2>/dev/null <"$2" || [ "$seeded_in" != "$(identity_of "$1")" ]; then
    seeded_sum=
  fi
}
is_unchanged() { if [ -n "$seeded_sum" ]; then has_sum "$1" "$seeded_sum"; else is_empty "$1"; fi; }
