/**
 * A cluster of one control plane and one worker with Cilium and CoreDNS, in which `up` deploys add-ons from their charts.
 * Charts in `ORRERY_TEST_SOURCES` need `helm`.
 * With `ORRERY_TALOS_SITE` and `ORRERY_TALOS_KEEP`, several test files can use one cluster at the same time.
 * @needs kubernetes-provider
 */
import assert from "node:assert/strict";
import type { RealCluster } from "./cluster.ts";
import { vendorLocalCharts } from "./local-charts.ts";
import { realCluster, removeAfterSuite, smallCluster } from "./suite.ts";
import { within } from "./wait.ts";

/** Entries for `addons` in the stack file. `undefined` removes one. */
type Addons = Record<string, unknown>;

export async function platformCluster(): Promise<RealCluster> {
  const cluster = await realCluster({ ...smallCluster, addons: { coredns: true } }, undefined, ["cilium"]);
  if (!process.env.ORRERY_TALOS_SITE) {
    cluster.editRelease((release) => Object.assign(release, { kubernetes: cluster.driver.kubernetes[1] }));
  }
  return cluster;
}

/** Opens the data center for commands of Orrery. Only one process can open it, so this waits for other test files. */
export async function withDataCenter<T>(cluster: RealCluster, work: () => Promise<T>): Promise<T> {
  await within(process.env.ORRERY_TALOS_SITE ? 1800 : 0, () => cluster.open());
  try {
    return await work();
  } finally {
    await cluster.dataCenter.close();
  }
}

/**
 * Adds add-ons to those of the stack file, and runs `up`.
 * @param secrets values of secret keys, without `orrery:`. If it is set, `orrery secrets` creates the random ones
 * @param settings other keys of the stack file
 */
export function deployAddons(
  cluster: RealCluster,
  addons: Addons,
  secrets?: Record<string, string>,
  settings: object = {},
): Promise<void> {
  return withDataCenter(cluster, async () => {
    cluster.edit((config) => Object.assign(config, settings, { addons: { ...config.addons, ...addons } }));
    await vendorLocalCharts(cluster);
    if (secrets) await setSecrets(cluster, secrets);
    await cluster.succeed("up luna");
    await cluster.saveCredentials();
  });
}

/** Calls {@link deployAddons} before the tests of the current suite, and deletes the cluster unless one of them fails. */
export function deployAddonsForSuite(cluster: RealCluster, addons: Addons, secrets?: Record<string, string>): void {
  before("deploys the add-ons", () => deployAddons(cluster, addons, secrets));
  removeAfterSuite(cluster);
}

async function setSecrets({ dataCenter }: RealCluster, secrets: Record<string, string>): Promise<void> {
  const keys = Object.entries(secrets).map(([key, value]) => `config set --stack luna --secret orrery:${key} ${value}`);
  for (const line of ["stack select --create luna", ...keys]) assert.ok((await dataCenter.pulumi(line)).ok, line);
  const outcome = await dataCenter.command("secrets luna");
  assert.ok(outcome.ok, JSON.stringify(outcome));
}
