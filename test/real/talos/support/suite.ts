import { RealCluster } from "./cluster.ts";
import { describeDriver, driver, type Extra } from "./driver.ts";
import { within } from "./wait.ts";

/** `luna` with one control plane and one worker, which is ready in a few minutes. */
export const smallCluster = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } };

/** The network of the tests as an existing one, without IPv6. */
export const ipv4Network = {
  mode: "external",
  bridge: "vmbr0",
  nodeSubnets: ["10.102.0.0/24"],
  gateways: ["10.102.0.254"],
  vip: "10.102.0.10",
  podSubnets: ["10.102.128.0/17"],
  serviceSubnets: ["10.102.96.0/24"],
  loadBalancerRanges: ["10.102.0.224/28"],
};

/**
 * Returns the cluster of a test file. {@link deployForSuite} creates its nodes.
 * @param settings for the stack file. @default three control planes and two workers
 * @param talos version of its release. @default that of the shipped stacks
 * @param extras of its nodes. @default none
 */
export async function realCluster(settings: object = {}, talos?: string, extras: Extra[] = []): Promise<RealCluster> {
  const earlier = process.env.ORRERY_TALOS_SITE;
  const cluster = new RealCluster(await describeDriver(), extras, earlier);
  if (!earlier) cluster.edit((config) => Object.assign(config, settings));
  if (!earlier && talos) cluster.editRelease((release) => Object.assign(release, { talos }));
  return cluster;
}

/**
 * Creates the cluster before the tests of the current suite, and deletes it after them unless one has failed.
 * @param otherNodes that the tests start without a VM
 * @param create deploys the stacks. @default with the Orrery CLI
 */
export function deployForSuite(
  cluster: RealCluster,
  otherNodes: string[] = [],
  create = (): Promise<unknown> => cluster.succeed("up luna"),
): void {
  before("creates the cluster", async () => {
    await cluster.open();
    if (!process.env.ORRERY_TALOS_SITE) await create();
    await cluster.saveCredentials();
  });
  removeAfterSuite(cluster, otherNodes);
}

/** Deletes the nodes and the site after the tests of the current suite, unless one has failed. */
export function removeAfterSuite(cluster: RealCluster, otherNodes: string[] = []): void {
  after(async function () {
    await cluster.dataCenter.close();
    if (process.env.ORRERY_TALOS_KEEP || this.test?.parent?.tests.some((test) => test.isFailed())) {
      // The nodes of the sandbox end with it.
      if (!process.env.ORRERY_TALOS_SANDBOX) {
        console.log(`The nodes keep running; ORRERY_TALOS_SITE=${cluster.site.folder} continues with them.`);
      }
      return;
    }
    for (const node of [...cluster.dataCenter.nodes(), ...otherNodes]) await driver("remove", node);
    cluster.site.remove();
  });
}

/** Waits until a node is in maintenance mode. @param node name or address */
export function inMaintenance(cluster: RealCluster, node: string): Promise<void> {
  return within(300, async () => {
    const status = await cluster.talosctl(node, "get", "machinestatus", "--insecure");
    return status.includes("maintenance") ? [] : [status];
  });
}
