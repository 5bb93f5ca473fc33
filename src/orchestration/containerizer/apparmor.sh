#!/bin/sh
# Confines a container by AppArmor. Runs in the container's directory. The kernel keeps a profile
# until it reboots, so a changed one needs a new name.

apparmor_profile=synod-container-1

load_apparmor_profile() {
  PATH=$PATH:/usr/sbin:/sbin apparmor_parser --replace --skip-cache --quiet <<PROFILE
profile $apparmor_profile flags=(attach_disconnected,mediate_deleted) {
  # Capabilities, namespaces and seccomp limit these. Mounts are not allowed.
  capability,
  file,
  network,
  unix,

  signal receive,
  ptrace (readby, tracedby),
  signal peer=$apparmor_profile,
  ptrace peer=$apparmor_profile,

  deny /proc/{kcore,sysrq-trigger} rw,
  deny /proc/sys/** w,
  deny /sys/{firmware,kernel/security}/** rw,
}
PROFILE
}

apply_apparmor_profile() {
  if grep -qs "^$apparmor_profile " /sys/kernel/security/apparmor/profiles || load_apparmor_profile 2>/dev/null; then
    sed -i --follow-symlinks "s/\"noNewPrivileges\":/\"apparmorProfile\":\"$apparmor_profile\",&/" config.json
  fi
}
