/** Versions of the Cluster API providers up to Orrery 1.3, which hard-coded them and had no stack output for them. */
export const earlierProviders: Readonly<Record<string, string>> = {
  "cluster-api": "v1.12.10",
  "cluster-api-bootstrap-talos": "v0.6.12",
  "cluster-api-control-plane-talos": "v0.5.13",
  "cluster-api-infrastructure-proxmox": "v0.9.0",
  "cluster-api-ipam-in-cluster": "v1.1.0",
  "cluster-api-infrastructure-harvester": "v0.10.1",
  "cluster-api-infrastructure-tinkerbell": "v0.7.0",
};
