# shellcheck shell=bash
# Functions of VyOS' script-template. As on a real router, `commit` always returns 0, `exit` only leaves configuration
# mode, and `run` executes operational commands. Paths are validated during the commit.

run() {
  if [ "$*" = "show configuration commands" ]; then vyos -n "$ORRERY_ROUTER" show; else echo "Invalid command: $*"; fi
}

configure() {
  session=$(mktemp)
}

set() {
  change_of_session set "$@"
}

delete() {
  change_of_session delete "$@"
}

change_of_session() {
  local IFS=$'\t'
  echo "$*" >>"$session"
}

commit() {
  vyos -n "$ORRERY_ROUTER" commit "$session"
  : >"$session"
  return 0
}

discard() {
  : >"$session"
}

save() {
  vyos -n "$ORRERY_ROUTER" save
}

exit() {
  rm -f "$session"
}
