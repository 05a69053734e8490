import assert from "node:assert/strict";
import { withPulumi } from "../support/automation.ts";
import { fewestMembers, rebootOrder } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const older = { talos: "v1.11.5", kubernetes: "1.33.4", cilium: "1.18.4" };
const newer = { talos: "v1.12.0", kubernetes: "1.34.1", cilium: "1.19.2" };

describe("an upgrade with one changed line in the lab", () => {
  const site = new TestSite();
  const controlPlanes = ["lunacp01", "lunacp02", "lunacp03"];
  const workers = ["lunawk01", "lunawk02"];
  const nodes = [...controlPlanes, ...workers];
  /** The first control plane holds the VIP. */
  const rollout = ["lunacp02", "lunacp03", "lunacp01", ...workers];

  /** Sets the versions of the only release. */
  function release(versions: typeof older): void {
    site.edit("shared", (config) => {
      const image = { source: "factory" };
      config.releases = { stable: { ...versions, image, bgpSpeaker: "none" } };
    });
  }

  before(async () => {
    release(older);
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 3 } };
      config.addons = {};
    });
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("shows versions and the order of reboots in the preview", async () => {
    release(newer);
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2 }, gp: { count: 1, firstSuffix: 41 } };
      config.addons = { reloader: true };
    });
    await site.succeed("up shared");
    const mark = site.mark();
    site.changeWorld((world) => {
      const api = { node: "lunacp02", group: "example.io", version: "v1beta1", resource: "examples" };
      for (const cluster of Object.values(world.parts.kubernetes?.clusters ?? {})) {
        cluster.deprecatedApis = ["1.34", "1.35"].map((removedRelease) => ({ ...api, removedRelease }));
      }
    });
    const { luna } = await site.succeed("preview luna --only");
    assert.deepEqual(luna?.warnings, [
      `Talos in luna: the upgrade from ${older.talos} to ${newer.talos} cannot be undone`,
      `Kubernetes in luna: the upgrade from ${older.kubernetes} to ${newer.kubernetes} cannot be undone`,
    ]);
    assert.equal(
      luna?.upgrade,
      "upgrade to release stable\n" +
        "  Cilium       1.18.4 -> 1.19.2   before the nodes: Cilium 1.18.4 is not tested with Kubernetes 1.34.1\n" +
        "  Talos        v1.11.5 -> v1.12.0   5 nodes reboot, one control plane at a time, then 1 worker at a time: " +
        `${rollout.join(", ")}\n` +
        "  Kubernetes   1.33.4 -> 1.34.1   removes APIs that clients have used since the API server started; update the clients first: " +
        "examples in example.io/v1beta1",
    );
    assert.deepEqual(site.recordsSince(mark), []);
  });

  it("upgrades Cilium, Talos on one node at a time, Kubernetes, and then the configurations", async () => {
    const mark = site.mark();
    await site.succeed("up luna --only");
    const records = site.recordsSince(mark);
    assert.deepEqual(rebootOrder(records), rollout, "each node reboots once");
    assert.equal(fewestMembers(records), 2);
    const first = records.findIndex(({ kind }) => kind === "node.upgrade");
    const cilium = records.findIndex(({ kind, subject }) => kind === "helm.upgrade" && /cilium/.test(subject));
    assert.ok(cilium >= 0 && cilium < first, `Cilium at ${cilium}, the first node at ${first}`);
    const removal = records.findIndex(({ kind, subject }) => kind === "node.delete" && subject === "lunawk03");
    assert.ok(removal >= 0 && removal < first, "a node that is removed does not hold up the upgrade");
    const kubernetes = records.findIndex(({ kind }) => kind === "kubernetes.upgrade");
    const installed = records.findIndex(({ kind, subject }) => kind === "node.install" && subject === "lunagp01");
    assert.ok(installed > kubernetes, "the kubelet of a new node is not newer than the API server");
    const reloader = records.findIndex(({ kind, subject }) => kind === "helm.install" && /reloader/.test(subject));
    assert.ok(reloader > installed, "a new add-on can require changes of the nodes");
    const steps = records.filter(({ kind }) => /^(node|kubernetes)\.upgrade$/.test(kind));
    assert.deepEqual(
      steps.map(({ subject, details }) => [subject, details?.from, details?.to]),
      [...rollout.map((name) => [name, older.talos, newer.talos]), ["luna", older.kubernetes, newer.kubernetes]],
    );
    // The program configures the nodes after the Kubernetes upgrade, and does not revert it.
    for (const name of nodes) {
      const kubelets = records
        .filter(({ kind, subject }) => kind === "node.configure" && subject === name)
        .map(({ details }) => details?.kubelet);
      assert.deepEqual([...new Set(kubelets)].at(-1), `v${newer.kubernetes}`);
      assert.deepEqual(kubelets, [...kubelets].sort());
    }
    assert.match(
      site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"),
      /"upgradeTimes": ?\{\s*"kubernetes": ?\d+,\s*"talos": ?\d+/,
    );
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
    const { shared } = await site.succeed("status shared");
    assert.match(shared?.warnings.join("\n") ?? "", /^no VM uses the boot images v1\.11\.5-[0-9a-f]{12}; to delete/);
    const images = () =>
      Object.keys(site.world().parts.proxmox?.files ?? {}).map((id) => id.match(/talos-(v[\d.]+)/)?.[1]);
    assert.deepEqual(images().sort(), [older.talos, newer.talos]);
    await site.pruneImages();
    assert.deepEqual(images(), [newer.talos]);
    assert.equal((await site.succeed("up shared")).shared?.result, "unchanged");
  });
});

describe("a broken node in the lab", () => {
  const site = new TestSite();
  before(async () => {
    // This Cilium is not tested with the next Kubernetes version, so it is upgraded before the nodes.
    site.edit("shared", (config) => {
      const versions = { talos: "v1.13.9", kubernetes: "1.35.12", cilium: "1.19.11" };
      const extensions = [{ name: "siderolabs/qemu-guest-agent" }];
      config.releases = { stable: { ...versions, extensions, image: { source: "factory" } } };
    });
    site.edit("luna", (config) => {
      Object.assign(config, { workers: { wk: { count: 1, dataDisksGiB: [20] } }, addons: {} });
    });
    await site.deploy("luna");
  });
  after(() => site.remove());

  for (const [node, vmId] of [
    ["lunacp02", 102_012],
    ["lunawk01", 102_021],
  ] as const) {
    it(`is recreated with its identity: ${node}`, async () => {
      // A system that does not boot does not answer.
      site.changeWorld((world) => {
        const machine = world.parts.talos?.machines[`vm/${vmId}`];
        if (machine) Object.assign(machine, { phase: "booting", ready: false });
      });
      const mark = site.mark();
      await site.replace("luna", node);
      const records = site.recordsSince(mark);
      assert.deepEqual(
        records.filter(({ kind }) => /^(vm\.(create|delete)|node\.install)$/.test(kind)).map(({ subject }) => subject),
        [node],
      );
      fewestMembers(records);
      const vm = site.world().parts.proxmox?.vms[vmId];
      assert.equal(vm?.status, "running");
      const { luna } = await site.succeed("status luna");
      assert.ok(luna?.summary?.kind === "cluster");
      assert.deepEqual(
        luna.summary.nodes.map(({ state }) => state),
        Array(4).fill("ready"),
      );
    });
  }

  it("comes back before a pending upgrade, also after an interruption", async () => {
    const kubernetes = "1.36.8";
    const publish = async (versions: object) => {
      site.edit("shared", (config) => Object.assign((config.releases as { stable: object }).stable, versions));
      await site.succeed("up shared");
    };
    await publish({ kubernetes });
    const target = ["urn:pulumi:luna::orrery::orrery:index:TalosCluster$talos:machine/secrets:Secrets::luna-secrets"];
    assert.deepEqual(await withPulumi(site, "luna", (stack, options) => stack.up({ ...options, target })), []);
    const status = (await site.succeed("status luna")).luna?.summary;
    assert.ok(status?.kind === "cluster");
    assert.notEqual(status.release.kubernetes, kubernetes, "`up` with another target upgrades nothing");
    await publish({ cilium: "1.20.2" });
    const mark = site.mark();
    await site.withEngine("luna", async (stack, options) => {
      const machine = stack.opened.deployment?.resources?.find(({ urn }) => urn.endsWith(":VmLegacy::lunacp01"));
      await stack.emptyNode("lunacp01", machine?.urn ?? assert.fail(), options);
      const { release } = (await stack.outputs()) as { release: { kubernetes: string } };
      assert.notEqual(release.kubernetes, kubernetes, "no node runs the new release yet");
    });
    const { luna } = await site.succeed("preview luna --only");
    assert.match(
      luna?.upgrade ?? "",
      /upgrade to release stable\n {2}Cilium .*before the nodes.*\n {2}Kubernetes {3}1\.35/,
    );
    const machine = luna?.changes.find(({ urn }) => urn.endsWith(":VmLegacy::lunacp01"));
    assert.equal(machine?.effect, undefined, "a VM that is off needs no power cycle");
    await site.succeed("up luna --only");
    const steps = site.recordsSince(mark).filter(({ kind }) => /^(node\.install|kubernetes\.upgrade)$/.test(kind));
    assert.deepEqual(
      steps.map(({ subject }) => subject),
      ["lunacp01", "luna"],
    );
  });

  it("is kept while another control plane is down, with the command to repeat", async () => {
    const setPhase = (phase: "booting" | "running") =>
      site.changeWorld((world) => {
        const machine = world.parts.talos?.machines["vm/102012"] ?? assert.fail();
        Object.assign(machine, { phase, ready: phase === "running" });
      });
    setPhase("booting");
    await assert.rejects(site.replace("luna", "lunacp01"), /lunacp01 was not removed.* replace luna lunacp01/);
    setPhase("running");
  });

  it("can be removed directly after Cilium was upgraded before the nodes", async () => {
    const machine = "urn:pulumi:luna::orrery::orrery:index:TalosCluster$proxmoxve:index/vmLegacy:VmLegacy::lunawk01";
    await site.withEngine("luna", (stack, options) => stack.emptyNode("lunawk01", machine, options));
  });

  it("is refused if it does not exist, with the command to repeat", async () => {
    const message = /cannot replace lunawk09: .*available: lunacp01, .* replace luna lunawk09/;
    await assert.rejects(site.replace("luna", "lunawk09"), message);
  });
});

describe("an upgrade through several minor versions in the lab", () => {
  const site = new TestSite(["shared", "luna", "terra"]);
  after(() => site.remove());

  it("takes one control plane, a GPU and a bare-metal machine to the release in their file, one minor version at a time", async () => {
    const publish = (talos: string, kubernetes: string, cilium: string) =>
      site.edit("shared", (config) => {
        const extensions = [{ name: "siderolabs/qemu-guest-agent" }, { name: "siderolabs/i915" }];
        const release = { talos, kubernetes, cilium, image: { source: "factory" }, extensions };
        const igpu = ["pve01", "pve02", "pve03"].map((host) => ({ host, id: "8086:a780", path: "0000:00:02.0" }));
        Object.assign(config.proxmox as object, { pciMappings: { igpu } });
        config.releases = { stable: release };
      });
    publish("v1.11.5", "1.33.4", "1.18.4");
    for (const stack of ["luna", "terra"]) {
      site.edit(stack, (config) => {
        for (const name of Object.keys(config)) if (name !== "id" && name !== "release") delete config[name];
        Object.assign(config, { network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} });
      });
    }
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1 } };
      config.overrides = { lunawk01: { gpu: { mapping: "igpu" } } };
      const machine = { name: "lunabm01", role: "worker", suffix: 31, installDisk: "/dev/nvme0n1" };
      config.metal = [{ ...machine, releaseExtensions: false, extensions: ["siderolabs/intel-ucode"] }];
    });
    await assert.rejects(site.upgrade("luna"), /cluster "luna" is not deployed; .*npx orrery up luna/);
    await assert.rejects(site.replace("luna", "lunawk01"), /cannot replace lunawk01: cluster luna is not deployed/);
    await site.succeed("up luna terra");
    const schematics = () =>
      Object.values(site.world().parts.talos?.machines ?? {})
        .filter(({ active }) => active?.clusterName === "luna")
        .map(({ active, installed }) => [active?.nodeName, installed?.image.replace(/:v.*/, "")]);
    const before = schematics();
    publish("v1.13.9", "1.35.2", "1.19.5");
    const mark = site.mark();
    assert.deepEqual(await site.upgrade("luna"), [
      "step 1 of 2: Talos v1.12.12, Kubernetes 1.34.13, Cilium 1.19.5",
      "step 2 of 2: Talos v1.13.9, Kubernetes 1.35.2, Cilium 1.19.5",
    ]);
    assert.deepEqual(
      site.recordsSince(mark, "node.upgrade").map(({ subject, details }) => [subject, details?.to]),
      ["v1.12.12", "v1.13.9"].flatMap((talos) => ["lunacp01", "lunawk01", "lunabm01"].map((name) => [name, talos])),
    );
    assert.deepEqual(schematics(), before);
    assert.equal(new Set(before.map(([, installer]) => installer)).size, 2, "the bare-metal machine has its own");
    assert.equal((await site.succeed("up luna")).luna?.result, "unchanged");
  });

  it("keeps the release of a cluster until another one has run the new one, and applies all other changes", async () => {
    site.edit("terra", (config) => {
      Object.assign(config, { after: "luna", soak: "24h", nodes: { sysctls: { "vm.max_map_count": "262144" } } });
    });
    site.edit("shared", ({ proxmox }) => Object.assign((proxmox as { hosts: object }).hosts, { pve04: {} }));
    const mark = site.mark();
    const { terra } = await site.succeed("up terra");
    assert.match(
      terra?.warnings.join("\n") ?? "",
      /the cluster keeps Talos v1\.11\.5 and Kubernetes 1\.33\.4, because cluster luna must run the new release for 24h; 24 hours remaining; /,
    );
    assert.deepEqual(
      terra?.waitsFor?.map(({ cluster, change, reason, until }) => [cluster, change, reason, until !== undefined]),
      [["luna", "release", "soak", true]],
    );
    assert.deepEqual(
      terra?.changes.map(({ urn }) => urn.split("::").at(-1)),
      ["terracp01"],
    );
    assert.deepEqual(site.recordsSince(mark, "node.upgrade"), []);
    await assert.rejects(site.upgrade("terra"), /cluster luna must run the new release for 24h; 24 hours remaining/);
    site.edit("terra", (config) => Object.assign(config, { soak: "0m" }));
    const fault = { provider: "talosctl", operation: "upgrade", kind: "error" } as const;
    await assert.rejects(
      site.upgrade("terra", { faults: [fault] }),
      /the upgrade of cluster terra .* has stopped.*npx orrery upgrade terra/,
    );
    const setPhase = (phase: "booting" | "running") =>
      site.changeWorld((world) => {
        const worker = world.parts.talos?.machines["vm/102021"] ?? assert.fail();
        Object.assign(worker, { phase, ready: phase === "running" });
      });
    setPhase("booting");
    await assert.rejects(site.upgrade("terra"), /nodes of cluster luna are not ready: lunawk01/);
    assert.deepEqual(
      site.recordsSince(mark, "kubernetes.upgrade").map(({ details }) => details?.to),
      ["1.34.13"],
      "only the interrupted step continues",
    );
    setPhase("running");
    assert.equal((await site.upgrade("terra")).length, 1);
  });
});
