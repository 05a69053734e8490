#!/bin/sh
# Fails unless all backups are recent. Each line of BACKUPS has a number of hours, a folder below FOLDER, and the pattern
# of the files that its backups write.
set -eu

recent() {
  rclone lsf "$FOLDER$subfolder" --recursive --files-only --include "$pattern" --max-age "$1"h </dev/null
}

# Each snapshot job writes kept/account-* in its first run, and writers/* in every run. A successor's first run follows
# the last run of its predecessor, so two writers without a first run between them work at the same time.
has_two_writers() {
  runs=$(rclone lsf "$FOLDER$subfolder" --recursive --files-only --include '/writers/*' --include '/kept/account-*' --max-age "$hours"h --format tp </dev/null) || exit 1
  printf '%s\n' "$runs" | sort | cut -d ';' -f 2 | cut -d / -f 1 | uniq -d | grep -q writers
}

printf '%s\n' "$BACKUPS" | {
  missing=
  while read -r hours subfolder pattern; do
    found=$(recent "$hours")
    if [ -z "$found" ]; then missing="$missing, $subfolder has none from the last $hours hours"; fi
    if [ "$pattern" = '/*.snap.age' ] && has_two_writers; then
      echo "two clusters with the same name write to $subfolder, so one's backups would hide that the other's have stopped; give each site its own bucket" >&2
      exit 1
    fi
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
