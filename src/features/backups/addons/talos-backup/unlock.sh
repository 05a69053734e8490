#!/bin/sh
# Deletes the stale locks of the Restic repositories in VOLUMES. One of a killed job fails all later backups of its volume,
# and VolSync only unlocks on request. Restic renews a lock every five minutes, and gives it up after half an hour.
set -eu

rclone delete "$VOLUMES" --include '/*/*/*/locks/*' --min-age 30m --verbose || echo "cannot delete stale locks" >&2
