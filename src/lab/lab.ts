import { delimiter, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { pauses } from "../util/clock.ts";
import { openChartRepositories } from "./charts/chart-repositories.ts";
import { keepSchematics } from "./charts/image-factory.ts";
import { publishNamedVersions } from "./charts/other-versions.ts";
import { openCommand } from "./command/index.ts";
import type { Site } from "./initial-site.ts";
import { publishOwnCharts } from "./kubernetes/charts.ts";
import { realKubectl } from "./kubernetes/real-cluster.ts";
import { openClusters } from "./open-clusters.ts";
import type { LabProvider } from "./protocol/provider.ts";
import { serveProvider } from "./protocol/serve.ts";
import { hostTokens } from "./proxmox/endpoints.ts";
import { endpoint, openProxmox } from "./proxmox/open.ts";
import { openRest } from "./proxmox/rest.ts";
import type { VirtualMachines } from "./proxmox/vm.ts";
import { createPulumiHome } from "./pulumi-home.ts";
import { serveBuckets } from "./s3/server.ts";
import type { MachinePower } from "./talos/interface.ts";
import type { TalosLab } from "./talos/open.ts";
import { recordVersions } from "./tools/offline.js";
import { openLabTools } from "./tools/register.ts";
import { openTransit, secretsProvider } from "./vault/transit.ts";
import { routersOf } from "./vyos/tool.ts";
import { Activity } from "./world/activity.ts";
import type { Clock } from "./world/clock.ts";
import type { FaultRule } from "./world/faults.ts";
import { openStore, type Store } from "./world/store.ts";
import { World } from "./world/world.ts";

export { type Site, siteOf } from "./initial-site.ts";

const toolsFolder = fileURLToPath(new URL("./bin", import.meta.url));

/** Real time to wait for a resource that others depend on, for slow machines. */
const gracePeriodMs = 5000;

declare module "./world/state.ts" {
  interface WorldParts {
    /** Keys of bare-metal machines that have been powered on. */
    metal: string[];
  }
}

export interface LabOptions {
  /** Folder for the lab's state. Only one process can use it at a time. */
  folder: string;
  site: Site;
  /** @default none */
  faults?: FaultRule[];
  /** Seed for failures with a probability. @default 0 */
  seed?: number;
  /** Kubeconfig of a real Kubernetes cluster, which replaces the Kubernetes of the lab's clusters. @default none */
  kubeconfig?: string;
}

export interface Lab {
  world: World;
  providers: LabProvider[];
  /** Starts and stops Talos machines, for a hypervisor outside the lab. */
  power: MachinePower;
  /** The VMs of Proxmox VE, for work that is done by hand. */
  vms: VirtualMachines;
  /** Environment variables for a Pulumi engine. */
  env: Record<string, string>;
  /** URL of the secrets provider for the lab's stacks. */
  secretsProvider: string;
  /** Saves the state and stops all servers. */
  close(): Promise<void>;
}

/**
 * Opens the simulated data center in a folder, and continues from its saved state.
 * @throws Error that names the process if another one uses the folder
 */
export async function openLab(options: LabOptions): Promise<Lab> {
  // The path must be absolute, because tools run in other folders.
  const folder = resolve(options.folder);
  const store = openStore(folder);
  try {
    const world = new World(store.state, store.changed, options.faults, options.seed);
    world.clock.gracePeriodMs = gracePeriodMs;
    return await openParts(world, { ...options, folder }, store);
  } catch (error) {
    store.close();
    throw error;
  }
}

async function openParts(world: World, { folder, site, kubeconfig }: LabOptions, store: Store): Promise<Lab> {
  publishOwnCharts(site.ownAddons ?? []);
  publishNamedVersions(folder, site.releases, site.chartVersions);
  recordVersions(
    folder,
    site.releases.map(({ talos }) => talos),
  );
  const { talos, repositories, kubernetes, dataCenter } = openClusters(world, folder, kubeconfig);
  for (const url of site.repositories) repositories.create(url, site.repositoryContent);
  const proxmox = openProxmox(dataCenter, site, talos.power);
  const factory = keepSchematics(world, folder);
  const tools = openLabTools(world, talos, proxmox.vms);
  const [transit, charts, rest, buckets] = await Promise.all([
    openTransit(folder),
    openChartRepositories(world, site.releases),
    openRest(dataCenter, proxmox.vms),
    serveBuckets(world),
  ]);
  const speed = Number(process.env.ORRERY_LAB_SPEED);
  // For benchmarks: like a default site, the stacks use the passphrase in the environment, and Pulumi writes its logs.
  const hasDefaultCosts = process.env.ORRERY_LAB_DEFAULT_COSTS === "true";
  const env: Record<string, string> = {
    ...transit.env,
    // A real cluster runs real charts, with the provider in the user's home.
    ...(kubeconfig
      ? { ORRERY_LAB_REAL_API: "true" }
      : { ORRERY_CHART_MIRROR: charts.url, PULUMI_HOME: createPulumiHome(folder, hasDefaultCosts) }),
    ORRERY_IMAGE_MIRROR: charts.url,
    ORRERY_LAB: await tools.listen(folder),
    ORRERY_LAB_REPOSITORIES: join(folder, "repositories"),
    ORRERY_LAB_BUCKETS: buckets.url,
    // Timeouts count polls, and real controllers need real time: Flux retries after a minute.
    ...(speed > 0 ? {} : { ORRERY_POLL_INTERVAL_MS: kubeconfig ? "2000" : "5" }),
    PATH: [kubeconfig && realKubectl(folder), toolsFolder, process.env.PATH].filter(Boolean).join(delimiter),
    ORRERY_PROXMOX_MIRROR: rest.url,
    PROXMOX_VE_API_TOKEN: proxmox.apiToken,
    ...hostTokens(dataCenter.state),
    PROXMOX_VE_ENDPOINT: endpoint,
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: String(!kubeconfig),
  };
  const command = openCommand(world, { ...process.env, ...env });
  const providers = [proxmox.provider, talos.provider, command.provider, ...(kubeconfig ? [] : [kubernetes])];
  const served = await Promise.all(providers.map((provider) => serveProvider(provider, world)));
  env.PULUMI_DEBUG_PROVIDERS = served.map(({ attachment }) => attachment).join(",");
  // Existing routers keep their configuration.
  const routers = routersOf(world);
  for (const [host, router] of Object.entries(site.routers)) routers[host] ??= router;
  // An uploaded image keeps its content if its release changes.
  for (const [image, version] of Object.entries(site.harvesterImages ?? {})) {
    world.part("harvesterImages", () => ({}))[image] ||= version;
  }
  bootMetal(world, site, talos);
  const stopClock = speed > 0 ? runWithPauses(world.clock, speed) : undefined;
  return {
    world,
    providers,
    power: talos.power,
    vms: proxmox.vms,
    env,
    secretsProvider: hasDefaultCosts ? "passphrase" : secretsProvider,
    async close() {
      // Calls can end after the lab is closed, and their faults would kill the engine of the next command.
      world.faults.clear();
      stopClock?.();
      for (const part of [command, ...served, tools, transit, charts, rest, buckets, factory, store]) part.close();
    },
  };
}

/**
 * Runs the clock for a benchmark, and uses it for the pauses of this process. Returns a function that ends both.
 * @param speed of waiting. With `Infinity`, the clock stands still while any process computes
 */
function runWithPauses(clock: Clock, speed: number): () => void {
  const real = { ...pauses };
  const activity = new Activity();
  pauses.nowMs = () => clock.nowMs;
  pauses.sleep = (ms) => clock.sleep(ms);
  pauses.after = (ms, action) => clock.after(ms, action);
  if (Number.isFinite(speed)) clock.runAt(speed);
  else clock.runWhile(() => activity.isIdle());
  return () => {
    clock.stop();
    Object.assign(pauses, real);
  };
}

/** Boots new bare-metal machines from their boot image, or from the network. */
function bootMetal(world: World, site: Site, talos: TalosLab): void {
  const seen = world.part("metal", () => []);
  for (const machine of site.metal) {
    // The firmware of a machine without a configuration matches its stack file.
    const known = talos.api.machines.get(machine.key);
    if (known && !known.persisted) known.hardware.secureBoot = machine.secureBoot;
    if (seen.includes(machine.key)) continue;
    seen.push(machine.key);
    talos.power.powerOn(machine);
    if (!machine.bootImage) talos.netboot(machine.key);
  }
  world.touch();
}
