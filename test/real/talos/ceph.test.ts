/**
 * Rook and Ceph on three nodes with a data disk each, against the guards of reboots and removals. It needs `helm`, and a
 * driver with `hasDisks`.
 * Stand-ins: Helm installs the planned releases, instead of the Kubernetes provider. The pods use the network of their
 * nodes. The commands of Rook's plugin for kubectl run in the operator's pod, where the plugin runs them.
 * @manual neither docker.sh nor qemu.sh gives nodes a data disk
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { run } from "../../../machines/tools/run-tool.ts";
import { driver } from "./support/driver.ts";
import { installReleases, plainSettings, withoutCilium } from "./support/helm-releases.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const nodes = ["lunacp01", "lunawk01", "lunawk02"];
const leaving = "lunawk02";
const cluster = await realCluster(plainSettings, "v1.13.9");

const small = { requests: { cpu: "10m", memory: "64Mi" } };
const disabled = { disabled: true };
const daemons = ["mon", "mgr", "osd"];
const forEach = (names: string[], value: object) => Object.fromEntries(names.map((name) => [name, value]));

/** The values let Ceph run on two cores, and in a kernel that cannot mount its volumes. */
function addonsWith(devices: Record<string, string[]>): object {
  const csi = {
    rookUseCsiOperator: false,
    disableCsiDriver: "true",
    enableRbdDriver: false,
    enableCephfsDriver: false,
  };
  const hostNetwork = { useOperatorHostNetwork: true, enforceHostNetwork: true };
  const cephClusterSpec = {
    network: { provider: "host" },
    mgr: { count: 1 },
    dashboard: { enabled: false },
    crashCollector: { disable: true },
    logCollector: { enabled: false },
    resources: forEach([...daemons, "prepareosd", "cmd-reporter"], small),
    healthCheck: { livenessProbe: forEach(daemons, disabled), startupProbe: forEach(daemons, disabled) },
  };
  const blockPools = [
    { name: "double", copies: 2, default: true },
    { name: "single", copies: 1 },
  ];
  return {
    ...withoutCilium,
    "rook-ceph": { values: { csi, ...hostNetwork, allowLoopDevices: true, cephCommandsTimeoutSeconds: "120" } },
    "rook-ceph-cluster": {
      settings: { disks: { by: "node", devices }, blockPools },
      values: { cephClusterSpec, monitoring: { metricsDisabled: true } },
    },
  };
}

const namespace = "--namespace=rook-ceph";

/** Runs a script in the operator's pod, once. */
async function inOperator(script: string): Promise<string> {
  const target = [
    `--kubeconfig=${join(cluster.site.folder, "kubeconfig")}`,
    namespace,
    "deployment/rook-ceph-operator",
  ];
  const line = `export CEPH_CONF=/var/lib/rook/rook-ceph/rook-ceph.config; ${script}`;
  const { code, stdout, stderr } = await run("kubectl", ["exec", ...target, "--", "sh", "-ec", line], {
    timeoutSeconds: 600,
  });
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Source: github.com/rook/kubectl-rook-ceph, pkg/rook/purge_osd.go. */
async function purge(id: string): Promise<void> {
  const { data } = await cluster.get(`configmap rook-ceph-mon-endpoints ${namespace}`);
  const secret = "ROOK_CEPH_USERNAME=client.admin ROOK_CEPH_SECRET=$(ceph auth print-key client.admin)";
  const variables = `ROOK_MON_ENDPOINTS=${data.data} ${secret} ROOK_CONFIG_DIR=/var/lib/rook`;
  await inOperator(`${variables} rook ceph osd remove --osd-ids=${id} --force-osd-removal=false`);
}

function untilClean(osds: number): Promise<void> {
  return within(600, async () => {
    const { osdmap, pgmap } = JSON.parse(await inOperator("ceph status --format json"));
    const states = pgmap.pgs_by_state?.map(({ state_name }) => state_name);
    assert.deepEqual([osdmap.num_up_osds, pgmap.num_pools, states], [osds, 3, ["active+clean"]]);
  });
}

/** With this many objects, each OSD has some of each pool. */
const forEachObject = (command: string) =>
  `for pool in double single; do for i in $(seq 12); do ${command}; done; done`;
const assertData = () => inOperator(forEachObject('test "$(rados -p $pool get object-$i -)" = "$pool $i"'));

(cluster.driver.hasDisks ? describe : describe.skip)("Ceph on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    cluster.edit(({ machine }) => Object.assign(machine, { scheduleOnControlPlanes: true }));
    for (const node of nodes) await driver("disk", node);
    await cluster.succeed("up luna");
  });

  it("starts with the planned values, and stores data", async () => {
    const devices = await Promise.all(nodes.map(async (node) => [node, [await driver("disk", node)]]));
    const addons = addonsWith(Object.fromEntries(devices));
    cluster.edit((config) => Object.assign(config, { addons, adopt: ["rook-ceph", "rook-ceph-cluster"] }));
    await installReleases(cluster);
    await untilClean(3);
    await inOperator(forEachObject('echo "$pool $i" | rados -p $pool put object-$i -'));
    await cluster.succeed("up luna --only");
  });

  it("keeps its data when a node reboots", async () => {
    const boot = await cluster.bootOf("lunawk01");
    const outcome = await cluster.dataCenter.command("reboot luna lunawk01");
    assert.deepEqual(outcome, { ok: true, rebooted: ["lunawk01"], remaining: [] });
    assert.notEqual(await cluster.bootOf("lunawk01"), boot);
    await untilClean(3);
    await assertData();
  });

  it("refuses to remove a node that has the only copy of objects", async () => {
    cluster.edit(({ workers, addons }) => {
      workers.wk.count = 1;
      delete addons["rook-ceph-cluster"].settings.disks.devices[leaving];
    });
    const reason = await cluster.fail("up luna --only");
    assert.match(reason, /CephBlockPool rook-ceph\/single.*move the data off the OSDs of lunawk02, and purge them/s);
    assert.doesNotMatch(reason, /rook-ceph\/double/);
    assert.equal((await cluster.nodes())[leaving].spec.unschedulable, undefined);
  });

  it("removes the node after the steps of the manual, and keeps all data", async () => {
    await cluster.kubectl("cordon", leaving);
    const { items } = await cluster.get(`pods ${namespace} --selector=app=rook-ceph-osd`);
    const id = items.find(({ spec }) => spec.nodeName === leaving).metadata.labels.osd;
    // Ceph's own pool has three copies, so its data could never leave one of three nodes.
    await inOperator("ceph osd pool set .mgr size 2");
    await inOperator(`ceph osd out ${id}`);
    await within(300, async () => void (await inOperator(`ceph osd safe-to-destroy ${id}`)));
    await cluster.kubectl("scale", namespace, `deployment/rook-ceph-osd-${id}`, "--replicas=0");
    await inOperator(`ceph osd down ${id}`);
    await purge(id);
    await cluster.succeed("up luna --only");
    await cluster.assertComplete();
    await installReleases(cluster);
    assert.equal((await cluster.get(`cephcluster rook-ceph ${namespace}`)).spec.mon.count, 1);
    await untilClean(2);
    await assertData();
  });
});
