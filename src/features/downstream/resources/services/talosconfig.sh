#!/bin/sh
# Writes the talosconfig of the downstream cluster in its argument to the file `config`.
set -eu

encoded=$(kubectl get secret "$1-talosconfig" --namespace "$1" --output 'jsonpath={.data.talosconfig}')
printf %s "$encoded" | base64 -d >config
