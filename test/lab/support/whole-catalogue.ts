import { catalogue } from "../../../src/catalogue/index.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import type { TestSite } from "./site.ts";

/**
 * Settings in addition to the examples: names that other examples use, addresses of luna, and a single default storage
 * class, which harvester-csi always provides.
 */
const additions: Record<string, Record<string, unknown>> = {
  "cert-manager": { vault: { url: "https://openbao-active.openbao.svc:8200", authoritySecret: "cluster-ca" } },
  "envoy-gateway": { gateway: { issuer: "acme" } },
  longhorn: { defaultClass: false },
  "rook-ceph-cluster": { blockPools: [{ name: "ceph-block" }] },
  "talos-backup": ownBackupSettings,
  tinkerbell: { address: "10.102.27.10", artifactsAddress: "10.102.27.11" },
};

/** Add-ons that conflict with others. */
const excluded = new Set(["volsync-kopia"]);

/** Add-ons that a cluster can have together. */
export const entries = catalogue().filter(({ name }) => !excluded.has(name));

/** Adds the nodes, versions and system extensions that all add-ons need. */
export function prepareForAll(site: TestSite, stack: string): void {
  site.edit("shared", (config) => {
    const { stable } = config.releases as Record<string, { extensions: { name: string }[] }>;
    for (const name of ["iscsi-tools", "util-linux-tools"]) stable?.extensions.push({ name: `siderolabs/${name}` });
    // From Cilium 1.20 on, only Pulumi can install envoy-gateway.
    Object.assign(stable ?? {}, { cilium: "1.19.11" });
    Reflect.deleteProperty(stable ?? {}, "gatewayApi");
  });
  site.edit(stack, (config) => {
    config.domain = `${stack}.example.net`;
    config.controlPlanes = { count: 1 };
    config.workers = { wk: { count: 2 } };
    // Some store three replicas on different nodes.
    config.machine = { scheduleOnControlPlanes: true };
    // The nodes have no data disks for the example of Ceph.
    config.acceptRisks = { "ceph-selects-pod-volumes": true, "spegel-shares-images": true };
  });
}

/** Enables all add-ons, with the delivery that a function returns for each name. */
export function selectAll(site: TestSite, stack: string, deliveryOf: (name: string) => string): void {
  site.edit(stack, (config) => {
    const selected = entries.map(({ name, example, directOnly }) => {
      const delivery = directOnly ? {} : { delivery: deliveryOf(name) };
      return [name, { ...delivery, settings: { ...(example as object | undefined), ...additions[name] } }];
    });
    config.addons = Object.fromEntries([...selected, ...[...excluded].map((name) => [name, false])]);
  });
}
