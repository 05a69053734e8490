#!/bin/sh
# Creates or updates the Kubernetes login MOUNT of the cluster CLUSTER in OpenBAO or Vault, with its roles and policies.
# Its databases are in a secrets engine of the same name. vault.ts sets the variables.
set -euf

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

fail() {
  printf '%s\n' "$@" >&2
  status=1
}

can_mount() { [ "$(bao token capabilities "sys/mounts/$MOUNT")" != deny ]; }

# A deployed policy can lack the rules for databases. The initial password gets one attempt, which the description of the
# login records, because OpenBAO locks a user out after five failures.
update_own_policy() (
  tried="Orrery has tried to update the policy $REGISTRAR"
  [ "$LOGIN" = admin ] && [ "$(bao read -field=description "sys/auth/$MOUNT")" != "$tried" ] || exit 1
  bao write "sys/auth/$MOUNT/tune" description="$tried" || exit 1
  admin=$(bao write -field=token auth/userpass/login/admin password=@"$CREDENTIAL_FILE") || exit 1
  printf '%s\n' "$REGISTRAR_POLICY" | VAULT_TOKEN=$admin bao policy write "$REGISTRAR" -
  VAULT_TOKEN=$admin bao token revoke -self
)

# Arguments: name, address, administrator, role in PostgreSQL, roles in OpenBAO with commas between them.
database() {
  # With SET ROLE, new tables belong to the role. PostgreSQL cannot delete a user who owns a table.
  for each in $(echo "$5" | tr , ' '); do
    bao write "$MOUNT/roles/$each" db_name="$1" default_ttl=1h max_ttl=720h creation_statements="
      CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE \"$4\";
      ALTER ROLE \"{{name}}\" SET ROLE \"$4\"" || return
  done
  bao write "$MOUNT/config/$1" plugin_name=postgresql-database-plugin allowed_roles="$5" \
    connection_url="postgresql://{{username}}:{{password}}@$2&connect_timeout=10" \
    username="$3" password=@"$PASSWORDS_FOLDER/$1" password_authentication=scram-sha-256
}

# Prints the entries of the engine that DATABASES does not have. Arguments: folder, column of DATABASES.
unwanted() {
  wanted=$(echo "$DATABASES" | cut -d ' ' -f "$2" | tr , '\n')
  # The command also fails for an empty folder.
  entries=$(bao list -format=json "$MOUNT/$1") || [ "$entries" = "{}" ] || return
  for each in $(echo "$entries" | tr -d '[]{}",'); do
    echo "$wanted" | grep -qxF "$each" || echo "$each"
  done
}

# The role stays until its users are deleted, so that the next run tries again. It creates and renews no passwords.
remove_role() {
  bao write "$MOUNT/roles/$1" creation_statements= default_ttl=1s max_ttl=1s &&
    bao lease revoke -sync -prefix "$MOUNT/creds/$1/" &&
    bao delete "$MOUNT/roles/$1"
}

# Prints nothing if the engine does not exist, or if the policy lacks the rules for databases.
engine_description() {
  if answer=$(bao read -field=description "sys/mounts/$MOUNT/tune" 2>&1); then
    echo "$answer"
  elif ! echo "$answer" | grep -q 'Code: 40[034]'; then
    echo "$answer" >&2
    return 1
  fi
}

update_databases() {
  old_roles=$(unwanted roles 5)
  old_connections=$(unwanted config 1)
  for name in $old_roles; do
    remove_role "$name" ||
      fail "cannot delete the users of $name; if the database no longer exists, run this command as an administrator:" \
        "bao lease revoke -force -prefix $MOUNT/creds/$name/"
  done
  # Without its connection, OpenBAO can neither delete a user nor disable the engine.
  [ "$status" != 0 ] || for name in $old_connections; do bao delete "$MOUNT/config/$name"; done
  while read -r name address user owner roles; do
    [ -z "$name" ] || database "$name" "$address" "$user" "$owner" "$roles" ||
      fail "cannot set up the database $name; check host and adminSecret in downstream.clusters.$CLUSTER.databases.$name"
  done <<EOF
$DATABASES
EOF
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

status=0
DATABASES=${DATABASES:-}
description="Databases of $CLUSTER, managed by Orrery"
found=$(engine_description)
if [ "$found" = "$description" ]; then
  update_databases
elif [ -n "$DATABASES" ]; then
  if can_mount || update_own_policy; then
    # Fails if the user has an engine at this path.
    bao write "sys/mounts/$MOUNT" type=database description="$description"
    update_databases
  else
    fail "the policy $REGISTRAR does not allow databases; run this command as an administrator:" \
      "bao policy write $REGISTRAR - <<EOF" "$REGISTRAR_POLICY" EOF
  fi
fi
bao token revoke -self
exit "$status"
