/**
 * An edit that reconfigures the control plane and removes a worker with the only copy of a volume. The engine deletes last,
 * so a guard that only runs before its own step would come too late for the control plane.
 * No pod mounts the volume.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { sha256 } from "../../../machines/tools/checksums.ts";
import { nodeFlags } from "../../../tools/node-flags.js";
import { addProgram } from "../../support/add-program.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";

const cluster = await realCluster(smallCluster);
const { folder } = cluster.site;
const { canReboot } = cluster.driver;
const [controlPlane, worker] = ["lunacp01", "lunawk01"];
/** Of both nodes. After the edit, the plan has no address of the worker. */
const addresses = ["10.102.0.11", "10.102.0.21"];

/** A flag of etcd needs a reboot. */
const [service, flag] = canReboot ? ["etcd", "election-timeout"] : ["apiServer", "max-requests-inflight"];
const refusal = /lunawk01.* has the only copy of the volumes of default\/data.* delete these claims/;
const rawError = /rpc error|\b(code|desc) = |transport: |dial tcp/;

const environment = () => ({ ...process.env, ...cluster.dataCenter.env });

/** Runs the Orrery CLI without `--json`, and returns what a user reads. */
async function orrery(line: string): Promise<{ ok: boolean; output: string }> {
  const args = [
    ...nodeFlags,
    join(import.meta.dirname, "../../../cli/main.ts"),
    ...line.split(" "),
    "--folder",
    folder,
  ];
  const child = spawn(process.execPath, args, { env: environment(), stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (part: string) => {
      output += part;
      process.stderr.write(part);
    });
  }
  const [code] = await once(child, "close");
  return { ok: code === 0, output };
}

const pulumi = (line: string) => cluster.dataCenter.pulumi(line);

async function bindLocalVolume(): Promise<void> {
  const metadata = { name: "data" };
  const size = { storage: "1Gi" };
  const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [worker] }];
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
  const volume = { ...common, capacity: size, local: { path: "/var/mnt/data" }, nodeAffinity };
  const claim = { ...common, resources: { requests: size } };
  await cluster.create(
    [
      { apiVersion: "v1", kind: "PersistentVolume", metadata, spec: volume },
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
    ],
    "apply",
  );
  await cluster.kubectl("wait", "--for=jsonpath={.status.phase}=Bound", "pvc/data");
}

/** Also covers a staged configuration. It is hashed, so that a failure prints no keys. */
async function stateOf(address: string) {
  const configurations = await cluster.talosctl(address, "get", "machineconfig", "-o", "jsonpath={.spec}");
  assert.ok(configurations.includes("machine:"));
  return { address, boot: await cluster.bootOf(address), configurations: sha256(configurations) };
}

const rawErrorsIn = (output: string) => output.split("\n").filter((line) => rawError.test(line));

describe("a refused edit on real Talos", () => {
  let creation: string | undefined;
  let original: Awaited<ReturnType<typeof stateOf>>[];

  deployForSuite(cluster, [], async () => {
    const { ok, output } = await orrery("up luna");
    assert.ok(ok, "orrery up has failed");
    creation = output;
    addProgram(folder);
  });

  before("binds a volume, and edits the stack file", async () => {
    if (creation !== undefined) await cluster.assertComplete();
    await bindLocalVolume();
    original = await Promise.all(addresses.map(stateOf));
    cluster.edit((config) => {
      config.machine.controlPlanePatches = [{ cluster: { [service]: { extraArgs: { [flag]: "5000" } } } }];
      config.workers = {};
    });
  });

  async function assertRefused({ ok, output }: Awaited<ReturnType<typeof orrery>>, reason = refusal): Promise<void> {
    assert.deepEqual(await Promise.all(addresses.map(stateOf)), original);
    assert.ok(!ok, "the edit was not refused");
    assert.match(output.replaceAll(/\s+/g, " "), reason);
    const uncordoned = Object.entries(await cluster.nodes()).flatMap(([name, { spec }]) =>
      spec.unschedulable ? [] : name,
    );
    assert.deepEqual(uncordoned, [controlPlane, worker]);
  }

  it("follows a creation whose progress has no raw errors of gRPC", function () {
    if (creation === undefined) return this.skip();
    assert.match(creation, /lunacp01/);
    assert.deepEqual(rawErrorsIn(creation), []);
  });

  it("changes no node with orrery up", async () => {
    await assertRefused(await orrery("up luna"));
  });

  it("changes no node with pulumi up", async () => {
    await assertRefused(await pulumi("up --yes --stack luna"));
  });

  it("changes no node with pulumi up --skip-preview", async () => {
    const result = await pulumi("up --yes --skip-preview --stack luna");
    await assertRefused(result);
    assert.doesNotMatch(JSON.stringify(result), /the connection between/);
  });

  it("is still refused without the claim, because Kubernetes retains the volume", async () => {
    await cluster.kubectl("delete", "pvc/data");
    await assertRefused(await orrery("up luna"), /lunawk01.* delete this PersistentVolume/);
  });

  it("is deployed after the user has followed both hints", async () => {
    await cluster.kubectl("delete", "pv/data");
    const { ok, output } = await orrery("up luna");
    assert.ok(ok, "orrery up has failed");
    await cluster.assertComplete();
    assert.ok((await cluster.configurationOf(controlPlane)).includes(flag));
    if (canReboot) assert.notEqual(await cluster.bootOf(controlPlane), original[0]?.boot);
    assert.deepEqual(rawErrorsIn(output), []);
  });
});
