#!/usr/bin/env bash
# kind.sh <kubeconfig>: creates a Kubernetes control plane without nodes, and writes its kubeconfig.
set -euo pipefail
export KUBECONFIG=${1:?usage: test/real/kubernetes/kind.sh <kubeconfig>}

kind create cluster --name orrery --config - <<'CONFIG'
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
networking:
  ipFamily: dual
  disableDefaultCNI: true
  kubeProxyMode: none
CONFIG

# The control plane continues to run without its kubelet, and no container of an add-on is started.
docker exec orrery-control-plane systemctl stop kubelet
kubectl delete nodes --all
kubectl --namespace kube-system delete deployment/coredns service/kube-dns
