import * as pulumi from "@pulumi/pulumi";
import type { ClusterConfig } from "../../../src/config/index.ts";
import type { ClusterFacts } from "../../../src/model/facts.ts";
import { DeployedStack } from "../../../src/operations/guards/deployed-stack.ts";
import { clusterConfig, clusterFacts } from "../talos/fixtures.ts";

const networks = {
  sol: { mode: "sdn" },
  luna: { mode: "vlan" },
  terra: {
    mode: "external",
    nodeSubnets: ["192.168.10.0/24"],
    gateways: ["192.168.10.1"],
    vip: "192.168.10.10",
    podSubnets: ["10.42.0.0/16"],
    serviceSubnets: ["10.43.0.0/16"],
    loadBalancerRanges: ["192.168.11.0/24"],
  },
};

/** Returns a cluster's configuration with these add-ons. */
export const configOf = (configured: Record<string, unknown> = {}): ClusterConfig => clusterConfig(configured);

const planned = new Map<string, ClusterFacts>();

/** Returns the facts of a cluster like sol (SDN, BGP), luna (VLAN, BGP) or terra (existing networks, IPv4 only). */
export function factsOf(name: keyof typeof networks): ClusterFacts {
  const facts = planned.get(name) ?? plan(name);
  planned.set(name, facts);
  return facts;
}

function plan(name: keyof typeof networks): ClusterFacts {
  const id = { sol: 101, luna: 102, terra: 103 }[name];
  return clusterFacts(clusterConfig({ id, domain: `${name}.example.net`, network: networks[name] }), name);
}

/** Returns arguments for the platform of a new stack `sol`. Call it inside the program. */
export function newPlatform() {
  const kubeconfig = pulumi.secret("apiVersion: v1");
  const state = { deployed: new DeployedStack(), stored: { outputs: [], addons: [] } };
  return { ...state, facts: factsOf("sol"), kubeconfig, secrets: {}, allowDataLoss: [], folder: "" };
}
