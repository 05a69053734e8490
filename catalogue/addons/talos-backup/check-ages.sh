#!/bin/sh
# Fails unless all backups are recent. Each line of BACKUPS has a number of hours, a folder below FOLDER, and the pattern
# of the files that its backups write.
set -eu

recent() {
  rclone lsf "$FOLDER$subfolder" --recursive --files-only --include "$pattern" --max-age "$1"h </dev/null
}

printf '%s\n' "$BACKUPS" | {
  missing=
  while read -r hours subfolder pattern; do
    found=$(recent "$hours")
    if [ -z "$found" ]; then missing="$missing, $subfolder has none from the last $hours hours"; fi
    # Restic also saves a snapshot if it fails to read a file. VolSync then repeats the job until it succeeds.
    if [ "$pattern" = '/*/snapshots/*' ]; then
      found=$(recent 1)
      if [ "$(printf '%s\n' "$found" | wc -l)" -ge 6 ]; then
        missing="$missing, $subfolder has six or more attempts from the last hour, so its job keeps failing"
      fi
    fi
  done
  if [ -n "$missing" ]; then
    echo "backups are missing$missing" >&2
    exit 1
  fi
}
