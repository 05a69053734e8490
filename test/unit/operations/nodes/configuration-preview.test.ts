import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describeChange } from "../../../../src/model/effects.ts";
import { ConfigurationPreview } from "../../../../src/operations/nodes/configuration-preview.ts";
import { changedPathsOf } from "../../../../src/talos/config/configuration-diff.ts";
import { alone } from "../../../support/plain-operations.ts";
import { FakeTools, fails } from "../fake-tools.ts";

describe("paths of differences between machine configurations", () => {
  const cases: [string, string, string, string[]][] = [
    ["nothing if only the format differs", "machine: {a: 1}", "machine:\n  a: 1 # one", []],
    ["values", "machine: {type: worker}", "machine: {type: controlplane}", ["machine.type"]],
    [
      "new, removed and dotted keys",
      "machine: {sysctls: {vm.swappiness: '1'}, kubelet: {image: a}}",
      "machine: {sysctls: {vm.overcommit_memory: '1'}, kubelet: {image: a}}",
      ['machine.sysctls["vm.swappiness"]', 'machine.sysctls["vm.overcommit_memory"]'],
    ],
    [
      "items of lists",
      "machine: {disks: [{size: 1}, {size: 2}]}",
      "machine: {disks: [{size: 1}, {size: 3}]}",
      ["machine.disks[1].size"],
    ],
    ["longer lists, as a whole", "cluster: {names: [a]}", "cluster: {names: [a, b]}", ["cluster.names"]],
    [
      "documents by kind and name",
      "version: v1alpha1\n---\nkind: VolumeConfig\nname: EPHEMERAL\nsize: 1\n---\nkind: WatchdogTimerConfig\ntimeout: 1m",
      "kind: VolumeConfig\nname: EPHEMERAL\nsize: 2\n---\nversion: v1alpha1\n---\nkind: VolumeConfig\nname: IMAGECACHE",
      ["VolumeConfig/EPHEMERAL.size", "WatchdogTimerConfig", "VolumeConfig/IMAGECACHE"],
    ],
    ["a new document as a whole", "", "kind: HostnameConfig\nhostname: a", ["HostnameConfig"]],
  ];
  for (const [what, before, after, paths] of cases) {
    it(`are those of ${what}`, () => assert.deepEqual(changedPathsOf(before, after), paths));
  }

  it("do not contain text that is not valid YAML", () => {
    const broken = "machine:\n  token: hidden-secret\n  - nothing";
    assert.throws(
      () => changedPathsOf(broken, broken),
      (error: Error) => !/secret/.test(error.message),
    );
  });
});

describe("the effect of a changed machine configuration", () => {
  const nodes = [1, 2, 3].map((number) => ({
    name: `solwk0${number}`,
    role: "worker" as const,
    address: `10.0.0.2${number}`,
  }));
  const next =
    "machine: {token: new-secret, sysctls: {vm.swappiness: '1'}, udev: {rules: [a]}, time: {disabled: true}}";
  let tools: FakeTools;

  beforeEach(() => {
    tools = new FakeTools();
    for (const { address } of nodes) {
      has(address, "machine: {token: old-secret}");
      const text =
        "Dry run summary:\nApplied configuration with a reboot (skipped in dry-run).\nConfig diff:\n\n-a\n+b";
      tools.answer(address, "apply-config --mode auto --dry-run --file machine.yaml", text);
    }
  });
  afterEach(() => tools.close());

  function has(address: string, configuration: string): void {
    const resource = { metadata: { id: "v1alpha1" }, node: address, spec: configuration };
    tools.answer(address, "get machineconfig v1alpha1 -o json", JSON.stringify(resource));
  }

  function preview(moved: object = {}, configuration = next, isNew = false): ConfigurationPreview {
    return new ConfigurationPreview({
      ...alone,
      cluster: {
        name: "sol",
        isNew,
        talos: "v1.11.5",
        nodes: nodes.map((node) => ({ ...node, ...moved })),
        talosconfig: async () => "talosconfig-secret",
      },
      machineConfiguration: async () => configuration,
      describeUpgrade: async () => {},
    });
  }

  it("is reported with paths, and with Talos' statement about a reboot", async () => {
    assert.equal(
      await preview().describe("solwk01").then(describeChange),
      "machine.token, machine.sysctls, machine.udev, machine.time, with a reboot",
    );
  });

  it("includes that etcd, containerd and CoreDNS only use some settings after a restart", async () => {
    tools.answer(
      "10.0.0.21",
      "apply-config --mode auto --dry-run --file machine.yaml",
      "Applied configuration without a reboot",
    );
    const effect = (before: string, after: string) => {
      has("10.0.0.21", before);
      return preview({}, after).describe("solwk01").then(describeChange);
    };
    const etcd = (size: number) => `cluster: {etcd: {extraArgs: {quota: ${size}}}}`;
    const registry = (password: string) =>
      `machine: {registries: {config: {ghcr.io: {auth: {password: ${password}}}}}}`;
    assert.equal(
      await effect("debug: false", "debug: true"),
      "debug, without a reboot, but only used after the next one",
    );
    assert.equal(await effect(etcd(1), etcd(2)), "cluster.etcd.extraArgs.quota, with a reboot");
    assert.equal(
      await effect(registry("a"), registry("b")),
      'machine.registries.config["ghcr.io"].auth.password, with a reboot',
    );
    assert.equal(
      await effect("machine: {}", registry("a")),
      "machine.registries, with a reboot",
      "the first credentials",
    );
    assert.equal(
      await effect("machine: {}", "machine: {registries: {mirrors: {ghcr.io: {}}}}"),
      "machine.registries, without a reboot",
    );
    assert.equal(await effect("cluster: {a: 1}", "cluster: {a: 2}"), "cluster.a, without a reboot");
    const servers = (address: string) => `machine: {network: {nameservers: [${address}]}}`;
    assert.equal(
      await effect(servers("10.0.0.1"), servers("10.0.0.2")),
      "machine.network.nameservers[0], without a reboot, but CoreDNS keeps the previous DNS servers until you run " +
        "`kubectl -n kube-system rollout restart deployment coredns`",
    );
  });

  it("is shortened for many changes", async () => {
    has("10.0.0.21", "machine: {token: old-secret, type: worker}\ncluster: {id: a}");
    assert.equal(
      await preview().describe("solwk01").then(describeChange),
      "machine.token, machine.type, machine.sysctls, 3 more, with a reboot",
    );
  });

  it("is empty if only the format differs, without another request to the node", async () => {
    has("10.0.0.21", `# the same\n${next}`);
    assert.equal(await preview().describe("solwk01").then(describeChange), "only its format");
    assert.deepEqual(tools.calls(/apply-config/), []);
  });

  it("is unknown if no node is available, which is reported after two timeouts", async () => {
    for (const { address } of nodes) tools.answer(address, "get machineconfig v1alpha1 -o json", fails("no route"));
    const changes = preview();
    assert.equal(
      await changes.describe("solwk01").then(describeChange),
      "not known, because talosctl get machineconfig on solwk01 (10.0.0.21) failed: no route; it can reboot",
    );
    assert.match((await changes.describe("solwk02").then(describeChange)) ?? "", /^not known, because/);
    assert.equal(
      await changes.describe("solwk03").then(describeChange),
      "not known, because other nodes did not answer; it can reboot",
    );
    assert.deepEqual(tools.calls(/10\.0\.0\.23/), []);
  });

  for (const down of nodes) {
    it(`is reported for the other nodes if ${down.name} is down`, async () => {
      tools.answer(down.address, "get machineconfig v1alpha1 -o json", fails("no route"));
      const changes = preview();
      for (const { name } of nodes) {
        const effect = name === down.name ? /^not known, because/ : /with a reboot$/;
        assert.match((await changes.describe(name).then(describeChange)) ?? "", effect);
      }
    });
  }

  it("is a refusal if `up` rejects the node's change", async () => {
    tools.answer("10.0.0.21", "get machinestatus -o json", JSON.stringify({ spec: { stage: "installing" } }));
    assert.equal(
      await preview({ maintenanceAddress: "10.9.9.9" }, next, true).describe("solwk01").then(describeChange),
      "its configuration, which `up` rejects: it is still installing Talos; wait until that has succeeded or failed",
    );
    assert.deepEqual(tools.calls(/apply-config/), []);
  });

  it("leaves no secrets in files or arguments", async () => {
    await preview().describe("solwk01").then(describeChange);
    assert.deepEqual(readdirSync(join(tools.folder, "tmp")), []);
    assert.doesNotMatch(tools.record, /-secret/);
  });
});
