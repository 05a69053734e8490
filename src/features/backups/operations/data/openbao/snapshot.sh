#!/bin/sh
# Saves a snapshot of Raft as `snapshots/<time>_<cluster ID>.snap`. The job has its own login, which can do nothing else.
# CREDENTIALS has the token of its service account, and what it needs once to create that login.
set -eu

login=orrery-backup

fail() {
  echo "$1" >&2
  exit "${2:-1}"
}

no_login() { fail "the job has no login in OpenBAO, and cannot create one" 77; }

log_in() { bao write -field=token "auth/$login/login" role=snapshot jwt=@"$CREDENTIALS/account"; }

create_login() {
  echo 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }' | bao policy write "$login" - &&
    { bao auth list | grep -q "^$login/ " || bao auth enable -path="$login" kubernetes; } &&
    bao write "auth/$login/config" kubernetes_host=https://kubernetes.default.svc &&
    bao write "auth/$login/role/snapshot" token_policies="$login" token_ttl=1h token_type=batch \
      bound_service_account_names="$ACCOUNT" bound_service_account_namespaces="$NAMESPACE"
}

tries=0
until BAO_CLIENT_TIMEOUT=3 BAO_MAX_RETRIES=0 bao status -format=json >status.json; do
  tries=$((tries + 1))
  [ "$tries" -lt 30 ] || fail "no server of OpenBAO is active; initialize and unseal it"
  sleep 3
done

export BAO_TOKEN=
if ! token=$(log_in); then
  if [ -f "$CREDENTIALS/token" ]; then
    BAO_TOKEN=$(cat "$CREDENTIALS/token")
    create_login || no_login
  else
    BAO_TOKEN=$(bao write -field=token auth/userpass/login/admin password=@"$CREDENTIALS/password") || no_login
    create_login || no_login
    bao token revoke -self
  fi
  BAO_TOKEN=
  token=$(log_in)
fi
sed -n 's/.*"cluster_id": "\(.*\)".*/\1/p' status.json >id
[ -s id ] || fail "OpenBAO reports no cluster ID"
mkdir -p snapshots
BAO_TOKEN=$token BAO_CLIENT_TIMEOUT=30m bao operator raft snapshot save "snapshots/$(date -u +%Y-%m-%dT%H:%M:%SZ)_$(cat id).snap"
