#!/bin/sh
# Serves the folder `outbox` as S3 on loopback, until the pod ends. It then exits with 0.
set -eu

mkdir -p "outbox/$BUCKET"
rclone serve s3 outbox --addr "$ADDRESS" &
server=$!
trap 'kill "$server"; exit 0' TERM
wait "$server"
