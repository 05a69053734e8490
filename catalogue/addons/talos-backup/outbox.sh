#!/bin/sh
# Serves the folder `outbox` as S3 on loopback, until the pod ends. That end is no failure.
set -eu

mkdir -p "outbox/$BUCKET"
rclone serve s3 outbox --addr "$ADDRESS" &
server=$!
trap 'kill "$server"; exit 0' TERM
wait "$server"
