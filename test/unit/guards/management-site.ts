import type { StackFiles } from "../../../src/config/index.ts";
import { testCluster, testShared } from "../../support/site.ts";

/** Returns a site whose cluster `sol` has the downstream cluster `media`. */
export function managementSite(changes: object = {}, media: object = {}, settings: object = {}): StackFiles {
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
  const downstream = {
    proxmox: { url: "https://pve.example.net:8006" },
    clusters: { media: { id: 1, ...media } },
    ...changes,
  };
  const shared = testShared();
  Object.assign(shared.releases.stable, { extensions: [], bgpSpeaker: "none" });
  return { shared, clusters: { sol: testCluster({ addons, downstream, ...settings }) } };
}
