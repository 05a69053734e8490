#!/bin/sh
# Deletes the files in FOLDER that match PATTERN and are older than KEEP_DAYS, except the newest KEEP_AT_LEAST.
# Files that a list in the local folder `kept` names are neither deleted nor counted.
set -eu

mkdir -p kept
find kept -type f -exec cat {} + >kept.txt
rclone lsf "$FOLDER" --files-only --include "$PATTERN" --format tp >all.txt
rclone lsf "$FOLDER" --files-only --include "$PATTERN" --min-age "$KEEP_DAYS"d >old.txt
sort -r all.txt >sorted.txt
awk -F ';' -v minimum="$KEEP_AT_LEAST" '
  FILENAME == "kept.txt" { kept[$0]; next }
  FILENAME == "old.txt" { old[$0]; next }
  !($2 in kept) && ++count > minimum + 0 && ($2 in old) { print $2 }
' kept.txt old.txt sorted.txt >expired.txt
if [ -s expired.txt ]; then rclone delete "$FOLDER" --files-from-raw expired.txt --verbose; fi
