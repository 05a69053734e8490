#!/bin/sh
# Installed by Orrery, because a Pulumi CLI that was built from source has no language host.
# All sites and all versions of Orrery on this machine share this file, so it only selects the host to start.

# An official host has priority. The loop skips this file and its copies.
IFS=:
for folder in $PATH "${PULUMI_HOME:-$HOME/.pulumi}"/plugins/language-nodejs-v*; do
  host=$folder/pulumi-language-nodejs
  case $host in /*) [ -f "$host" ] && [ -x "$host" ] || continue ;; *) continue ;; esac
  { read -r _ && read -r comment; } <"$host" || comment=
  case $comment in "# Installed by Orrery"*) ;; *) exec "$host" "$@" ;; esac
done

# The commands of Orrery set the variable. Without it, the project is a clone of Orrery, or has Orrery as a package.
main=tools/language-host/main.js
host=${ORRERY_LANGUAGE_HOST:-$PWD/$main}
folder=$PWD/
while [ ! -f "$host" ] && [ -n "$folder" ]; do
  folder=${folder%/*}
  host=$folder/node_modules/orrery/dist/$main
done
[ -f "$host" ] && exec node "$host" "$@"

echo "this Pulumi CLI was built without a language host, and $PWD does not have Orrery 1.4 or newer;" \
  "run npm install, update Orrery, or put an official pulumi-language-nodejs on the PATH" >&2
exit 1
