#!/bin/sh
# Exits with HAS_FILES if DATA has anything but empty folders. A folder that it cannot read can have files.
set -eu

found=$(find "$DATA" -path "$DATA/lost+found" -prune -o ! -type d -print 2>&1 | head -n 1)
if [ -n "$found" ]; then exit "$HAS_FILES"; fi
