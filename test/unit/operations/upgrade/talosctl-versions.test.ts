import assert from "node:assert/strict";
import { mock } from "node:test";
import { writeAndReboot, writeSystem } from "../../../../src/operations/clients/installer.ts";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { upgradeKubernetes } from "../../../../src/operations/upgrade/kubernetes-upgrade.ts";
import { FakeTools, fails, noResponse } from "../fake-tools.ts";

const node = { name: "solcp01", address: "10.0.0.11" };
const request = "upgrade-k8s --to 1.36.3 --with-docs=false --with-examples=false";
const unknown = (flag: string) => fails(`unknown flag: ${flag}\n\nUsage:\n  talosctl [flags]`);

describe("a talosctl that is old, hangs or loses its connection", () => {
  let tools: FakeTools;
  let talosctl: Talosctl;
  let logged: string[];

  beforeEach(() => {
    tools = new FakeTools();
    talosctl = new Talosctl("v1.13.9", "talosconfig");
    logged = [];
  });
  afterEach(() => {
    mock.timers.reset();
    tools.close();
  });

  const upgrade = () =>
    upgradeKubernetes(talosctl, {
      version: "1.36.3",
      controlPlanes: [node],
      endpoint: "",
      log: (line) => void logged.push(line),
    });

  /** Starts work, and lets time pass once it has called a tool. */
  async function afterSeconds<T>(seconds: number, work: () => Promise<T>): Promise<T> {
    mock.timers.enable({ apis: ["setTimeout"] });
    const result = work();
    while (tools.record === "") await new Promise(setImmediate);
    mock.timers.tick(seconds * 1000);
    mock.timers.reset();
    return result;
  }

  it("gets no flags that it does not have", async () => {
    tools.answer(node.address, `${request} --manifests-no-prune`, unknown("--manifests-no-prune"));
    tools.answer(node.address, request, "");
    await upgrade();
    tools.answer(node.address, "upgrade --image a:v1 --no-reboot", unknown("--no-reboot"));
    assert.equal(await writeSystem(talosctl, node, "a:v1"), false);
    tools.answer(
      node.address,
      "upgrade --image a:v1 --reboot-mode powercycle --timeout 30m --drain=false",
      unknown("--drain"),
    );
    tools.answer(node.address, "upgrade --image a:v1 --reboot-mode powercycle --timeout 30m", "");
    assert.equal(await writeAndReboot(talosctl, node, "a:v1"), "");
  });

  it("is started again when an upgrade of Kubernetes stalls", async () => {
    tools.answer(node.address, `${request} --manifests-no-prune`, noResponse, "");
    await afterSeconds(330, upgrade);
    assert.deepEqual(logged, [
      "repeating the upgrade of Kubernetes: talosctl upgrade-k8s on solcp01 (10.0.0.11) made no progress for 330 seconds",
    ]);
  });

  it("is given up after four connection errors", async () => {
    tools.answer(node.address, `${request} --manifests-no-prune`, fails("read: connection timed out"));
    await assert.rejects(upgrade(), /failed: read: connection timed out$/);
    assert.equal(tools.calls(/upgrade-k8s/).length, 4);
  });

  for (const [verb, ask] of [
    ["status", "etcdHealthy"],
    ["members", "etcdMembers"],
  ] as const) {
    it(`gets ten seconds for \`etcd ${verb}\``, async () => {
      tools.answer(node.address, `etcd ${verb}`, noResponse);
      await assert.rejects(
        afterSeconds<unknown>(10, () => talosctl[ask](node)),
        /did not respond within 10 seconds/,
      );
    });
  }
});
