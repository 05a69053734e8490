#!/bin/sh
# Creates the buckets in its arguments on the master BUCKETS_MASTER, and waits for it without a limit. An existing bucket
# is skipped, because creating it again would reset its settings.

ask() { echo "$1" | weed shell -master="$BUCKETS_MASTER"; }
for bucket in "$@"; do
  while :; do
    if all=$(ask s3.bucket.list 2>&1) && ! echo "$all" | grep -q 'error:'; then
      echo "$all" | tr -d '>' | awk '{ print $1 }' | grep -qxF -e "$bucket" && break
      ask "s3.bucket.create -name $bucket"
    fi
    sleep 1
  done
done
