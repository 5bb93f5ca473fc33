# shellcheck shell=sh
# Gives a container the network of another service's container on this agent (docs/formats/provisioner.md).

# $1 the runtime, $2 the directory of a container.
is_running() { "$1" "--root=$2/state" state "${2##*/}" 2>/dev/null | grep -q '"status": *"running"'; }

# $1 the runtime, $2 the directory of all containers, $3 the other's app, $4 the name to pin its network under, $5 a
# directory for its name files.
share_network() {
  newest=
  for marker in "$2"/*/service; do
    { read -r app <"$marker"; } 2>/dev/null || continue
    [ "$app" = "$3" ] || continue
    is_running "$1" "${marker%/*}" || continue
    [ -n "$newest" ] && [ -z "$(find "$marker" -newer "$newest/service")" ] || newest=${marker%/*}
  done
  if [ -n "$newest" ]; then
    # Hard links, because a VPN client rewrites these files for all who share its network.
    mkdir -p "$5" && ln -f "$newest/hosts" "$newest/resolv.conf" "$5" &&
      ip netns attach "$4" "$(cat "$newest/pid")" || return
    # Otherwise that may have been the pid of another process.
    ! is_running "$1" "$newest" || return 0
  fi
  echo "$3, whose network it shares, does not run on this agent" >&2
  return 1
}
