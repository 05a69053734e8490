#!/bin/sh
# Starts the Pulumi CLI, and logs the test file for each run of its engine. engine-runs.ts prepares the folder.
folder=${0%/*}
cli=$folder/real/pulumi

# Set-up caches the version of a binary, but asks a script every time.
if [ "$*" = version ]; then
  if [ ! -s "$folder/version" ] || ! read -r version <"$folder/version"; then
    version=$("$cli" version) || exit
    echo "$version" >"$folder/version"
  fi
  echo "$version"
  exit
fi

case $1 in
up | preview | refresh | destroy | import)
  read -r file <"$folder/test-file"
  printf '%s\n' "$file" >>"$folder/../engine-runs"
  ;;
esac
exec "$cli" "$@"
