#!/bin/sh
# Fails unless all backups are recent. Each line of BACKUPS has a number of hours, a folder below FOLDER, and the pattern
# of the files that its backups write.
set -eu

printf '%s\n' "$BACKUPS" | {
  missing=
  while read -r hours folder pattern; do
    found=$(rclone lsf "$FOLDER$folder" --recursive --files-only --include "$pattern" --max-age "$hours"h </dev/null)
    if [ -z "$found" ]; then missing="$missing, $folder has none from the last $hours hours"; fi
  done
  if [ -n "$missing" ]; then
    echo "backups are missing$missing" >&2
    exit 1
  fi
}
