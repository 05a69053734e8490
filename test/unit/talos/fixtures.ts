/** Clusters for tests of the node plan and the machine configuration, in the format of stack files. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import {
  type ClusterConfig,
  clusterKey,
  clusterSchema,
  type SharedConfig,
  sharedSchema,
  stackFileName,
} from "../../../src/config/index.ts";
import type { AddressPlan, ClusterFacts } from "../../../src/model/facts.ts";
import { planAddresses } from "../../../src/program/plan/network/addresses.ts";
import { planNodes } from "../../../src/talos/nodes/node-plan.ts";
import { parseCluster } from "../../support/parse.ts";

const extension = (name: string) => ({ name: `siderolabs/${name}`, image: `ghcr.io/siderolabs/${name}:1` });

/** Three hosts, two of them with devices, and a release for each format of the configuration. */
export const shared: SharedConfig = sharedSchema.parse({
  proxmox: {
    hosts: { pve01: {}, pve02: {}, pve03: { diskStorage: "local-zfs" } },
    storages: {
      "rbd-vm": { shared: true, content: ["images"] },
      "local-zfs": { content: ["images"] },
      resources: { shared: true, content: ["iso", "import"] },
    },
    diskStorage: "rbd-vm",
    imageStorage: "resources",
    pciMappings: {
      igpu: [{ host: "pve02", id: "8086:46a6", path: "0000:00:02.0" }],
      hba: [{ host: "pve02", id: "1000:0097", path: "0000:01:00.0" }],
    },
    usbMappings: {
      zigbee: [{ host: "pve02", id: "10c4:ea60" }],
      ups: [{ host: "pve01", id: "051d:0002" }],
    },
  },
  sdn: {},
  releases: {
    stable: {
      talos: "v1.11.5",
      kubernetes: "1.31.4",
      cilium: "1.18.4",
      image: { source: "imager", repository: "registry.example.net/talos" },
      extensions: [extension("qemu-guest-agent"), extension("crun")],
      customExtensions: [{ name: "frr", image: "ghcr.io/sulibot/frr-talos-extension:v1.0.18" }],
      bgpSpeaker: "frr",
    },
    candidate: {
      talos: "v1.13.9",
      kubernetes: "1.35.12",
      cilium: "1.19.11",
      image: { source: "factory" },
      extensions: [extension("qemu-guest-agent"), extension("bird2")],
      bgpSpeaker: "bird",
    },
  },
});

/** Returns a cluster's configuration from the content of a stack file. */
export function clusterConfig(value: Record<string, unknown>): ClusterConfig {
  return clusterSchema.parse({ id: 101, release: "stable", ...value });
}

/** Returns the address plan of a cluster. */
export function addressPlan(config: ClusterConfig, clusterName: string): AddressPlan {
  return planAddresses(config, shared, clusterName).plan;
}

/** Returns the facts of a cluster without problems in its plan. */
export function clusterFacts(config: ClusterConfig, clusterName: string): ClusterFacts {
  const addresses = addressPlan(config, clusterName);
  const { nodes, problems } = planNodes(config, shared, addresses);
  if (problems.length > 0) throw new Error(problems.map(({ path, message }) => `${path}: ${message}`).join("\n"));
  const release = shared.releases[config.release];
  if (!release) throw new Error(`there is no release ${config.release}`);
  return {
    name: clusterName,
    domain: config.domain,
    purpose: config.purpose,
    owner: config.owner,
    contacts: config.contacts,
    labels: config.labels,
    releaseName: config.release,
    release,
    addresses,
    nodes,
    hosts: Object.keys(shared.proxmox.hosts),
  };
}

const homeExample = exampleConfig("home");
for (const entry of Object.values(homeExample.addons)) if (typeof entry === "object") entry.existingSecrets = false;
const repository = { url: "https://git.example.net/home/clusters.git", takesOver: true };
Object.assign(homeExample.addons.argocd ?? {}, { settings: { repository } });

/**
 * The example with eight small bare-metal machines and IPv4 only, without its offline ones. Pulumi applies its add-ons
 * and their Secrets, and Argo CD has its default layout.
 */
export const home: ClusterConfig = {
  ...homeExample,
  delivery: "direct",
  metal: homeExample.metal.filter(({ offline }) => !offline),
};

function exampleConfig(name: string): ClusterConfig {
  const file = join(import.meta.dirname, "../../../examples", name, stackFileName(name));
  return parseCluster(parse(readFileSync(file, "utf8")).config[clusterKey], file, name);
}
