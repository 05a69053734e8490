#!/bin/sh
# Starts containers without limits for CPU and memory, so that nodes also run on a kernel whose controllers belong to cgroup v1.
# They also do without CAP_SYS_RESOURCE and what needs it, which root often lacks in a sandbox.
process='del(.oomScoreAdj, .rlimits) | (.capabilities // empty)[] -= ["CAP_SYS_RESOURCE"]'
rewrite() {
  text=$(jq "$2" "$1") || exit
  printf '%s\n' "$text" >"$1"
}
previous=
for argument; do
  case $previous in
    --bundle) rewrite "$argument/config.json" ".linux.resources |= { devices } | .process |= ($process)" ;;
    --process) rewrite "$argument" "$process" ;;
  esac
  previous=$argument
done
exec /usr/libexec/runc "$@"
