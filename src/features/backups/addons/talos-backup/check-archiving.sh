#!/bin/sh
# Fails while a database cannot archive its WAL. Each line of DATABASES has a namespace, a name, and for a database in a
# downstream cluster the name of that cluster.
set -eu

# Copies only the address and the keys, because a kubeconfig can also run commands and read files.
connect() {
  encoded=$(kubectl get secret "$cluster-kubeconfig" --namespace "$cluster" --output 'jsonpath={.data.value}')
  printf %s "$encoded" | base64 -d >given
  cat >config <<END
current-context: a
contexts: [{ name: a, context: { cluster: a, user: a } }]
clusters:
  - name: a
    cluster:
      server: "$(field cluster server)"
      certificate-authority-data: "$(field cluster certificate-authority-data)"
users:
  - name: a
    user:
      client-certificate-data: "$(field user client-certificate-data)"
      client-key-data: "$(field user client-key-data)"
END
}

field() {
  kubectl config view --kubeconfig given --raw --output "jsonpath={.$1s[0].$1.$2}" | tr -d '"\\\n'
}

printf '%s\n' "$DATABASES" | {
  failing=
  while read -r namespace name cluster; do
    set --
    if [ -n "$cluster" ]; then
      connect </dev/null
      set -- --kubeconfig config --request-timeout 30s
    fi
    status=$(kubectl get clusters.postgresql.cnpg.io "$name" --namespace "$namespace" --ignore-not-found "$@" \
      --output 'jsonpath={.status.conditions[?(@.type=="ContinuousArchiving")].status}' </dev/null)
    if [ "$status" = False ]; then failing="$failing, $namespace/$name${cluster:+ in cluster $cluster}"; fi
  done
  if [ -n "$failing" ]; then
    echo "databases cannot archive their WAL:${failing#,}" >&2
    exit 1
  fi
}
