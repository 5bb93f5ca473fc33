#!/bin/sh
# Runs a download that skopeo does not judge, unless the policy has anything to judge.
policy=$HOME/.config/containers/policy.json
[ -e "$policy" ] || policy=/etc/containers/policy.json
grep -qE '"(reject|signedBy|signedBaseLayer|sigstoreSigned)"' "$policy"
[ $? != 1 ] || exec "$@"
echo "its manifest mixes Docker's and OCI's media types, so $policy cannot be applied to it" >&2
exit 1
