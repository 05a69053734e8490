/// <reference types="mocha" />
/** The sites of the files that only the nightly workflow runs. test/real/previews previews each of them in every CI run. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { exampleFolder } from "../../../../src/setup/places.js";
import { ownAddress } from "./bucket.ts";
import { RealCluster } from "./cluster.ts";
import { type Description, describeDriver, type Extra } from "./driver.ts";
import { releasesAddon, shopAddon } from "./shop.ts";
import { ipv4Network, smallCluster } from "./suite.ts";

interface NightlySite {
  /** Keys of the stack file of `luna`. */
  settings: object;
  /** @default that of the shipped stacks */
  talos?: string;
  /** Whether it starts with the driver's newer Kubernetes, which the charts of add-ons require. @default false */
  hasNewKubernetes?: boolean;
  /** @default none */
  extras?: Extra[];
}

const luna = parse(readFileSync(join(exampleFolder, "Pulumi.luna.yaml"), "utf8")).config["orrery:cluster"];

/**
 * Returns the sites by the names of their test files.
 * @param address at which nodes reach this machine
 */
export const nightlySites = (address: string): Record<string, NightlySite> => ({
  "default-addons": {
    settings: { ...smallCluster, addons: { coredns: true, ...luna.addons } },
    hasNewKubernetes: true,
    extras: ["cilium"],
  },
  "minor-upgrade": { settings: { network: ipv4Network, workers: { wk: { count: 1 } } }, talos: "v1.13.9" },
  "plain-pulumi": { settings: { workers: {}, protect: true } },
  "single-node": { settings: { controlPlanes: { count: 1 }, workers: {} } },
  talos: { settings: {} },
  "worst-day": {
    settings: {
      network: ipv4Network,
      provided: ["cni"],
      controlPlanes: { count: 1, patches: [{ cluster: { network: { cni: { name: "none" } } } }] },
      workers: {},
      addons: {
        cilium: false,
        "gateway-api": false,
        "cert-manager": { settings: { gatewayApi: false } },
        "cloudnative-pg": true,
        flux: true,
        openbao: { settings: { replicas: 1, injector: false, selfSetUp: {} } },
        openebs: { settings: { defaultClass: true } },
        shop: shopAddon,
        releases: releasesAddon(address),
      },
      backup: { volumes: ["shop/files"], databases: ["shop/orders"] },
    },
    talos: "v1.13.9",
    hasNewKubernetes: true,
    extras: ["addons"],
  },
});

/** Writes the stack files of a site for a driver. */
export function newNightlyCluster(site: NightlySite, driver: Description): RealCluster {
  const cluster = new RealCluster(driver, site.extras ?? []);
  cluster.edit((config) => Object.assign(config, site.settings));
  cluster.editRelease((release) => {
    if (site.talos) release.talos = site.talos;
    if (site.hasNewKubernetes) release.kubernetes = driver.kubernetes[1];
  });
  return cluster;
}

/** Returns the cluster of a test file, or that of an earlier run in `ORRERY_TALOS_SITE`. */
export async function nightlyCluster(name: string): Promise<RealCluster> {
  const site = nightlySites(ownAddress())[name] ?? assert.fail(`${name} has no site`);
  const [driver, earlier] = [await describeDriver(), process.env.ORRERY_TALOS_SITE];
  return earlier ? new RealCluster(driver, site.extras ?? [], earlier) : newNightlyCluster(site, driver);
}
