#!/bin/sh
# Writes the object $2 of the content store's directory $1 to stored.tar. Prints "plain" if that has
# only files and directories: skopeo unpacks an OCI archive as root, and would follow its links.
verify_object "$1" "$2" >&2 && print_object "$1" "$2" >stored.tar || exit
tar --list --verbose --file=stored.tar >entries 2>&1 && ! grep -qv '^[-d]' entries && echo plain
exit 0
