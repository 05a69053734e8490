#!/bin/sh
# Creates or updates the Kubernetes login MOUNT of the cluster CLUSTER in OpenBAO or Vault, with its roles and policies.
# vault.ts sets the variables.
set -eu

account_token() { bao write -field=token auth/kubernetes/login role="$REGISTRAR" jwt=@"$TOKEN_FILE"; }

# The administrator's initial password is only used until the job has a role. It can be changed afterwards.
create_own_role() {
  VAULT_TOKEN=$(bao write -field=token auth/userpass/login/admin password=@"$CREDENTIAL_FILE")
  export VAULT_TOKEN
  printf '%s\n' "$REGISTRAR_POLICY" | bao policy write "$REGISTRAR" -
  bao write "auth/kubernetes/role/$REGISTRAR" token_policies="$REGISTRAR" token_ttl=5m \
    bound_service_account_names="$REGISTRAR" bound_service_account_namespaces="$REGISTRAR_NAMESPACE"
  bao token revoke -self
  unset VAULT_TOKEN
}

# Creates a role with the policy on standard input. Arguments: name, namespaces, service accounts.
role() {
  bao policy write "$MOUNT.$1" -
  bao write "auth/$MOUNT/role/$1" token_policies="$MOUNT.$1" token_ttl=1h audience="$ENDPOINT" \
    bound_service_account_namespaces="$2" bound_service_account_names="$3" </dev/null
}

if [ "$LOGIN" = approle ]; then
  token=$(bao write -field=token auth/approle/login role_id="$REGISTRAR" secret_id=@"$CREDENTIAL_FILE")
elif ! token=$(account_token 2>/dev/null); then
  create_own_role
  token=$(account_token)
fi
export VAULT_TOKEN="$token"

bao read "sys/auth/$MOUNT" >/dev/null 2>&1 || bao write "sys/auth/$MOUNT" type=kubernetes
accessor=$(bao read -field=accessor "sys/auth/$MOUNT")
bao write "auth/$MOUNT/config" kubernetes_host="$ENDPOINT" kubernetes_ca_cert=@"$CLUSTER_CA_FILE" disable_local_ca_jwt=true
bao write "$PKI/roles/$MOUNT" allowed_domains="$DOMAINS" allow_subdomains=true allow_bare_domains=true \
  allow_localhost=false allow_ip_sans=false key_type=any require_cn=false max_ttl=2160h >/dev/null

role external-secrets external-secrets "$LOGIN_ACCOUNT" <<EOF
path "$KV/data/$CLUSTER/*" { capabilities = ["read"] }
path "$KV/metadata/$CLUSTER/*" { capabilities = ["read", "list"] }
EOF
role cert-manager cert-manager "$LOGIN_ACCOUNT" <<EOF
path "$PKI/sign/$MOUNT" { capabilities = ["update"] }
EOF
own="{{identity.entity.aliases.$accessor.metadata.service_account_namespace}}"
role apps '*' '*' <<EOF
path "$KV/data/$CLUSTER/$own/*" { capabilities = ["read"] }
path "+/creds/$CLUSTER.$own" { capabilities = ["read"] }
path "+/creds/$CLUSTER.$own.*" { capabilities = ["read"] }
EOF
bao token revoke -self
