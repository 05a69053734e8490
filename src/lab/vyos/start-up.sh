# shellcheck shell=bash source=/dev/null
# Sourced at the start of every script on a simulated router.
source() {
  case "$1" in
    /opt/vyatta/etc/functions/script-template) . "${BASH_ENV%/*}/script-template.sh" ;;
    *) . "$@" ;;
  esac
}
