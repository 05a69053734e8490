# Copy this file for each tenant of Capsule.
apiVersion: capsule.clastix.io/v1beta2
kind: Tenant
metadata: { name: catalog }
spec:
  owners: [{ kind: Group, name: catalog-owners }]
  namespaceOptions:
    # A privileged pod could read the token of proxmox-csi, which reaches the disks of all downstream clusters.
    forbiddenLabels: { denied: [pod-security.kubernetes.io/enforce] }
