#!/bin/sh
# Closes the form with which anyone can register an organization, in the Zitadel at ZITADEL_URL whose external domain is
# ZITADEL_DOMAIN. ADMIN_TOKEN is only needed while the form is open. It's secret, so curl reads it from its input.
set -eu

fail() {
  echo "cannot close Zitadel's form for registering organizations: $1; disable \"Organization Registration allowed\" in the default settings of its console, and deploy again" >&2
  exit 1
}

# Prints the status and the size of the response. If the pods serve TLS, their certificate is for the external domain.
request() {
  curl --silent --insecure --max-time 10 --retry 10 --retry-max-time 120 --retry-connrefused --output /dev/null \
    --write-out '%{http_code} %{size_download}' --header "Host: $ZITADEL_DOMAIN" "$@"
}

form=$(request "$ZITADEL_URL/ui/login/register/org") || fail "$ZITADEL_URL does not answer (curl has exited with $?)"
# The status for an unknown domain is 404 too, but that response has a body.
if [ "$form" = "404 0" ]; then exit 0; fi

token=$(printf '%s' "${ADMIN_TOKEN:-}" | tr -d '[:space:]')
[ -n "$token" ] || fail "the Secret iam-admin-pat has no token"
answer=$(printf 'Authorization: Bearer %s\n' "$token" |
  request --header @- --header 'Content-Type: application/json' --request PUT \
    --data '{"disallowPublicOrgRegistration": true}' "$ZITADEL_URL/admin/v1/restrictions") ||
  fail "$ZITADEL_URL does not answer (curl has exited with $?)"
status=$(echo "$answer" | cut -d ' ' -f 1)
[ "$status" = 200 ] || fail "its API has answered with status $status to the token in the Secret iam-admin-pat"
