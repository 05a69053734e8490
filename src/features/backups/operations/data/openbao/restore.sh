#!/bin/sh
# Fills the empty folder DATA from the file `snapshot`, as the data of the server NODE, which is then the only voter.
# A temporary server on loopback does this. It seals itself afterwards, because it does not have the snapshot's keys.
# So nothing in the data can act: no lease is revoked, and no password is rotated.
set -eu

if [ -e "$DATA/vault.db" ]; then
  echo "the volume already has data"
  exit 0
fi
if [ ! -f snapshot ]; then
  echo "the snapshot is not in the bucket" >&2
  exit 1
fi
work="$DATA/restoring"
rm -rf "$work" "$DATA/raft"
mkdir "$work"
export BAO_ADDR=http://127.0.0.1:8200 BAO_CLIENT_TIMEOUT=30m BAO_MAX_RETRIES=0
cat >server.hcl <<END
api_addr = "$BAO_ADDR"
cluster_addr = "$NODE_ADDRESS"
listener "tcp" {
  address = "127.0.0.1:8200"
  tls_disable = true
  max_request_duration = "30m"
}
storage "raft" {
  path = "$work"
  node_id = "$NODE"
  performance_multiplier = 1
}
END

fail() {
  tail -n 5 server.log >&2
  echo "$1" >&2
  exit 1
}

# The deadline of the job limits this.
wait_for() {
  until bao status -format=json 2>/dev/null | grep -q "$1"; do
    kill -0 "$server" || fail "the temporary server has stopped"
    sleep 1
  done
}

bao server -config=server.hcl >server.log 2>&1 &
server=$!
trap 'kill "$server" 2>/dev/null || true' EXIT
wait_for '"initialized"'
bao operator init -key-shares=1 -key-threshold=1 >keys.txt
sed -n 's/^Unseal Key 1: //p' keys.txt | tr -d '\n' | bao write sys/unseal key=- >/dev/null
wait_for '"is_self": true'
BAO_TOKEN=$(sed -n 's/^Initial Root Token: //p' keys.txt) bao operator raft snapshot restore -force snapshot ||
  fail "OpenBAO refuses the snapshot, which is damaged"
wait_for '"sealed": true'
# The request returns before the snapshot is applied, and a failure also seals the server.
grep -q 'running post snapshot restore invalidations' server.log || fail "OpenBAO cannot apply the snapshot"
kill "$server"
wait "$server" || true

mv "$work/raft" "$DATA"
mv "$work/vault.db" "$DATA"
rm -rf "$work"
sync
