/**
 * Wrong flags and their reverts, scaling, resets, bare metal and upgrades, with three control planes and two workers.
 * @nightly
 */
import assert from "node:assert/strict";
import type { RealCluster } from "./support/cluster.ts";
import { driver } from "./support/driver.ts";
import { nightlyCluster } from "./support/nightly-sites.ts";
import { deployForSuite, inMaintenance } from "./support/suite.ts";

const cluster = await nightlyCluster("talos");
const { kubernetes } = cluster.driver;
const up = "up luna --only --refresh";
const configuration = ["get", "machineconfig", "v1alpha1", "-o", "yaml"];
const metal = "lunametal";

type Change = Parameters<RealCluster["edit"]>[0];

/**
 * Deploys a wrong setting, and then reverts it. Returns the error.
 * @param most number of nodes that may get the setting
 */
async function breakAndRevert(text: string, change: Change, most = 1): Promise<string> {
  let before = {};
  cluster.edit((config) => {
    before = structuredClone(config);
    change(config);
  });
  cluster.setHealthTimeout(120);
  const reasons = await cluster.fail(up);
  const changed = await cluster.nodesWith(text, ...configuration);
  assert.ok(changed.length >= 1 && changed.length <= most, `[${changed}] got the setting: ${reasons}`);
  cluster.edit((config) => Object.assign(config, { overrides: {} }, before));
  await cluster.succeed(up);
  assert.deepEqual(await cluster.nodesWith(text, ...configuration), []);
  await cluster.assertComplete();
  return reasons;
}

describe("luna on real Talos", () => {
  deployForSuite(cluster, [metal]);

  it("has all nodes after the first up, and no further changes", async () => {
    await cluster.assertComplete();
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
  });

  it("changes all nodes without a reboot", async () => {
    const before = await cluster.boots();
    cluster.edit((config) => {
      config.nodes = { labels: { changed: "yes" } };
      config.machine.controlPlanePatches = [{ cluster: { apiServer: { extraArgs: { "event-ttl": "2h" } } } }];
    });
    await cluster.succeed(up);
    const running = await cluster.nodesWith("--event-ttl=2h", "processes");
    assert.deepEqual(running, ["lunacp01", "lunacp02", "lunacp03"]);
    for (const { metadata } of Object.values(await cluster.nodes())) assert.equal(metadata.labels.changed, "yes");
    assert.deepEqual(await cluster.boots(), before);
  });

  it("reverts a wrong flag of the API server on the holder of the VIP", async () => {
    const holder = await cluster.holderOfVip();
    const patches = [{ cluster: { apiServer: { extraArgs: { "no-such-flag": "true" } } } }];
    const reasons = await breakAndRevert("no-such-flag", (config) => {
      config.overrides = { [holder]: { patches } };
    });
    assert.match(reasons, /API server|kube-apiserver/);
  });

  it("stops a wrong flag of the controller manager at the first control plane, and reverts it", async () => {
    const reasons = await breakAndRevert("no-such-flag", ({ machine }) => {
      machine.controlPlanePatches = [
        ...(machine.controlPlanePatches ?? []),
        { cluster: { controllerManager: { extraArgs: { "no-such-flag": "true" } } } },
      ];
    });
    assert.match(reasons, /controller.manager/);
  });

  it("stops a flag that only ends a leading controller manager before the last control plane, and reverts it", async () => {
    // Only a leader starts its controllers, and one of them reads this file.
    const extraArgs = { "pv-recycler-pod-template-filepath-nfs": "/no-such-file" };
    const change: Change = ({ machine }) => {
      machine.controlPlanePatches = [
        ...(machine.controlPlanePatches ?? []),
        { cluster: { controllerManager: { extraArgs } } },
      ];
    };
    const reasons = await breakAndRevert("no-such-file", change, 2);
    assert.match(reasons, /controller manager on \w+ stops when it becomes the leader/);
  });

  it("stops a crashing kubelet at the first worker, and reverts it", async () => {
    const extraArgs = { "no-such-flag": "true" };
    const reasons = await breakAndRevert("no-such-flag", (config) => {
      config.workers.wk.patches = [{ machine: { kubelet: { extraArgs } } }];
    });
    assert.match(reasons, /kubelet/);
  });

  it("scales down: drains a worker, and removes the holder of the VIP from etcd", async () => {
    const holder = await cluster.holderOfVip();
    const staying = cluster.facts.nodes.find(({ name, role }) => role === "controlplane" && name !== holder);
    cluster.edit((config) => {
      Object.assign(config, { controlPlanes: { suffixes: [staying?.suffix] }, workers: { wk: { count: 1 } } });
    });
    const { warnings } = await cluster.succeed(up);
    assert.deepEqual(
      warnings.filter((text) => /could not leave|not evicted|still registered/.test(text)),
      [],
    );
    await cluster.assertComplete();
    const hosts = await cluster.kubectl("get", "pods", "-A", "-l", "k8s-app=kube-dns", "-o", "jsonpath={..nodeName}");
    assert.doesNotMatch(hosts, new RegExp(`lunawk02|${holder}`));
  });

  it("brings the removed control planes back", async () => {
    cluster.edit((config) => Object.assign(config, { controlPlanes: { count: 3 } }));
    await cluster.succeed(up);
    await cluster.assertComplete();
  });

  it("restores a control plane whose removal was interrupted after it left etcd", async () => {
    await cluster.kubectl("annotate", "node", "lunacp03", "orrery/maintenance=true");
    await cluster.kubectl("cordon", "lunacp03");
    await cluster.talosctl("lunacp03", "etcd", "leave");
    await cluster.succeed(up);
    await cluster.assertComplete();
  });

  it("restores a control plane that a user has reset", async () => {
    await cluster.reset("lunacp02");
    await inMaintenance(cluster, "lunacp02");
    await cluster.succeed(up);
    await cluster.assertComplete();
  });

  it("resets a removed bare-metal machine, and installs it again", async () => {
    // Without pods, the machine has a single link.
    const taints = [{ key: "test", effect: "NoSchedule" }];
    // In maintenance mode, it only has the address of its DHCP lease.
    const maintenanceAddress = "10.102.0.31";
    const machine = { name: metal, role: "worker", suffix: 31, installDisk: "/dev/sda", maintenanceAddress, taints };
    const deploy = async (list: object[]) => {
      cluster.edit((config) => Object.assign(config, { metal: list }));
      await cluster.succeed(up);
      await cluster.assertComplete();
    };
    const link = ["02:00:00:00:66:31", "fd00:102::31/64,10.102.0.31/24", "fd00:102::fffe,10.102.0.254"];
    await driver("start", metal, ...link, "", cluster.facts.release.talos);
    await inMaintenance(cluster, maintenanceAddress);
    await deploy([machine]);
    await deploy([]);
    await inMaintenance(cluster, maintenanceAddress);
    await deploy([machine]);
    await deploy([]);
    await driver("remove", metal);
  });

  it("installs another system on all nodes", async () => {
    const before = await cluster.boots();
    cluster.editRelease((release) => release.extensions.push({ name: "siderolabs/iscsi-tools" }));
    await cluster.succeed("up luna");
    const [schematic = "?"] =
      (await cluster.talosctl("lunacp01", ...configuration)).match(/(?<=installer\/)\w{64}/) ?? [];
    const names = cluster.facts.nodes.map(({ name }) => name);
    assert.deepEqual(await cluster.nodesWith(schematic, "get", "extensions"), names);
    assert.deepEqual(
      (await cluster.boots()).filter((id) => before.includes(id)),
      [],
    );
    await cluster.assertComplete();
  });

  it("upgrades Kubernetes, and has no further changes", async () => {
    cluster.editRelease((release) => Object.assign(release, { kubernetes: kubernetes[1] }));
    await cluster.succeed("up luna");
    await cluster.assertComplete();
    const kubelets = Object.values(await cluster.nodes()).map(({ status }) => status.nodeInfo.kubeletVersion);
    const images = await cluster.kubectl(
      "get",
      "pods",
      "-A",
      "-l",
      "tier=control-plane",
      "-o",
      "jsonpath={..spec..image}",
    );
    const versions = images.split(" ").map((image) => image.split(":").at(-1));
    assert.deepEqual([...kubelets, ...versions], Array(cluster.facts.nodes.length + 9).fill(`v${kubernetes[1]}`));
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
  });
});
