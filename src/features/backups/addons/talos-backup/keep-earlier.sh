#!/bin/sh
# Downloads the lists of snapshots that never expire; see src/features/backups/operations/kept-snapshots.ts. The first job of a cluster
# adds a list of all snapshots except its own. The UID of the service account in TOKEN_FILE identifies the cluster.
set -eu

claims=$(cut -d . -f 2 "$TOKEN_FILE" | tr _- /+ | awk '{ while (length($0) % 4) $0 = $0 "="; print }' | base64 -d)
account=$(printf '%s\n' "$claims" | sed -n 's/.*"serviceaccount":{[^}]*"uid":"\([0-9a-f-]*\)".*/\1/p')
if [ -z "$account" ]; then
  echo "the token of the service account has no UID" >&2
  exit 1
fi
mkdir -p kept
rclone copy "$FOLDER" . --include '/kept/*.txt'
list="kept/account-$account.txt"
if [ ! -f "$list" ]; then
  rclone lsf "$FOLDER" --files-only --include "$PATTERN" --format tp >all.txt
  sort all.txt | sed '$d' | cut -d ';' -f 2 >"$list"
  rclone copyto "$list" "$FOLDER/$list"
fi
