#!/bin/sh
# Calls PING_URL. The URL is secret, so curl reads it from its input. Its errors and the response can contain the URL,
# and are not printed.
set -eu

fail() {
  echo "cannot call orrery:backupPingUrl: $1" >&2
  exit 1
}

url=$(printf '%s' "$PING_URL" | tr -d '\r\n' | sed 's/^ *//; s/ *$//; s/ /%20/g; s/["\\]/\\&/g')
case "$url" in
  http://* | https://*) ;;
  *) fail "it must start with https:// or http://" ;;
esac
status=$(printf 'url = "%s"\n' "$url" |
  curl --config - --globoff --silent --max-time 10 --retry 3 --output response --write-out '%{http_code}' 2>/dev/null) ||
  fail "curl has exited with $? (6: unknown host, 7: no connection, 28: timeout, 60: untrusted certificate)"
case "$status" in
  2*) ;;
  *) fail "the monitor has answered with status $status" ;;
esac
# Healthchecks answers with status 200 for a check that does not exist.
if grep -qs '^OK (not found)' response; then fail "the monitor has no such check"; fi
