#!/bin/sh
# Stands in for Flannel and kube-proxy. A cluster that Orrery imports has their pods, but no test sends traffic through them.
trap exit TERM
busybox sleep inf &
wait
