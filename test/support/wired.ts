/** Creates a component from its complete arguments, without the plan of a whole stack. */
import { Network } from "../../components/network.ts";
import { PlatformAddons } from "../../components/platform-addons.ts";
import { TalosCluster } from "../../components/talos-cluster.ts";
import { WiredPlan } from "../../components/wiring.ts";
import { routerUplink } from "../../src/features/router/resources/uplink.ts";
import { StoredResources } from "../../src/model/stored-resources.ts";
import { DeployedStack } from "../../src/operations/guards/deployed-stack.ts";
import { deployedIn } from "../../src/program/read/deployed.ts";
import { ProxmoxApi } from "../../src/proxmox/api.ts";

function withPlan(args) {
  const wired = () => ({ args, opts: {}, created: () => {} });
  return { plan: WiredPlan.create({}, { network: wired, cluster: wired, platform: wired }) };
}

export function wiredNetwork(name, args) {
  const api = new ProxmoxApi({ insecure: false }, {});
  const proxmox = { api, state: StoredResources.none, deployed: new DeployedStack() };
  const all = { hostAddresses: [], proxmox, ...args };
  const uplink = routerUplink({ ...all, zone: all.shared.sdn?.zone, state: all.proxmox.state });
  return new Network(name, withPlan({ ...all, uplink }));
}

/** Without `deployed`, the cluster is new. */
export function wiredCluster(name, { deployed = deployedIn(StoredResources.none), ...args }) {
  const empty = { requirements: [], secretKeys: {}, metalInstallers: {}, vmInstallers: {}, network: [] };
  const run = { systems: { nodes: new Map() }, deployedStack: new DeployedStack(), beforeChanges: async () => {} };
  return new TalosCluster(name, withPlan({ ...empty, ...run, deployed, ...args }));
}

export function wiredPlatform(name, args) {
  const state = { storedInputs: new Map(), finishedCharts: () => undefined };
  return new PlatformAddons(name, withPlan({ ...state, configurations: [], ...args }));
}
