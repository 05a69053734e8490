#!/bin/sh
# Runs after keep-earlier.sh. A cluster of another site can have the same name, and so the same FOLDER. Each job rewrites
# its file in `writers` with the times of the others. If those have changed since its last run, it cannot tell whose the
# snapshots are, and adds all of them to its list of those that never expire.
set -eu

: "${account:?}"
mkdir -p writers
rclone copy "$FOLDER" . --include "/writers/$account"
touch "writers/$account"
rclone lsf "$FOLDER" --recursive --files-only --include '/writers/*' --format tp >writers.txt
others=$(sed "/$account/d" writers.txt | sort)
if [ "$others" != "$(cat "writers/$account")" ]; then
  echo "another cluster has written to $FOLDER, so its snapshots do not expire; give each site its own bucket" >&2
  rclone lsf "$FOLDER" --files-only --include "$PATTERN" >"kept/shared-$account.txt"
  rclone copyto "kept/shared-$account.txt" "$FOLDER/kept/shared-$account.txt"
fi
printf '%s\n' "$others" >"writers/$account"
rclone copyto --ignore-times "writers/$account" "$FOLDER/writers/$account"
