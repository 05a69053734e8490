#!/bin/sh
# Stands in for Envoy, which no registry has. It only serves the probes of Cilium's chart.
mkdir -p /www && touch /www/healthz
trap exit TERM
busybox httpd -f -p 9878 -h /www &
wait
