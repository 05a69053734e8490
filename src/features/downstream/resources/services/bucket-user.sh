#!/bin/sh
# Creates a user for the bucket in its argument, with the name of the bucket and the key SECRET_KEY.
set -eu

user="-user=$1 -access_key=$1 -secret_key=$SECRET_KEY"
# The command prints the keys of users, so its output stays out of the log.
echo "s3.configure $user -buckets=$1 -actions=Read,Write,List,Tagging -apply" |
  weed shell -master="$BUCKETS_MASTER" >/dev/null
