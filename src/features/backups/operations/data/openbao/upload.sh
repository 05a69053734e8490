#!/bin/sh
# Uploads the result of snapshot.sh. An OpenBAO that was initialized again has another ID, and only expires its own.
set -eu

rclone copy snapshots "$FOLDER" --no-traverse
PATTERN="/*_$(cat id).snap"
export PATTERN
