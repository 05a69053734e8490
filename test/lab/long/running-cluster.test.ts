import assert from "node:assert/strict";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { changed, fewestApiServers, fewestMembers, rebootOrder } from "../support/judge.ts";
import { silent, TestSite } from "../support/site.ts";

describe("changes to a running cluster in the lab", () => {
  const site = new TestSite(["shared", "luna"], "frr");
  const controlPlanes = ["lunacp01", "lunacp02", "lunacp03"];
  const workers = ["lunawk01", "lunawk02"];
  const nodeNames = [...controlPlanes, ...workers];
  /** The first control plane holds the VIP, until it reboots. */
  const rollout = ["lunacp02", "lunacp03", "lunacp01", ...workers];
  before(() => {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2 } };
      config.addons = {};
    });
    return site.deploy("luna");
  });
  after(() => site.remove());

  it("adds a worker, and another one in a separate pool, without other changes", async () => {
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 3 }, db: { count: 1, firstSuffix: 41 } };
    });
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(changed(luna, "create"), [
      "ConfigurationApply lunadb01",
      "ConfigurationApply lunawk03",
      "OptionsLegacy lunadb01",
      "OptionsLegacy lunawk03",
      "RulesLegacy lunadb01",
      "RulesLegacy lunawk03",
      "VmLegacy lunadb01",
      "VmLegacy lunawk03",
    ]);
    assert.deepEqual(changed(luna, "update").concat(changed(luna, "replace"), changed(luna, "delete")), []);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(vm\.(stop|delete|config)|node\.(reboot|configure))$/.test(kind)),
      [],
    );
    assert.deepEqual(
      site
        .recordsSince(mark, "node.install")
        .map(({ subject }) => subject)
        .sort(),
      ["lunadb01", "lunawk03"],
    );
  });

  it("removes a worker and a pool after draining their nodes, without other changes", async () => {
    const mark = site.mark();
    const drains = site.world().counters["kubectl.drain"] ?? 0;
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2 } };
    });
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(
      changed(luna, "delete").filter((name) => name.startsWith("VmLegacy")),
      ["VmLegacy lunadb01", "VmLegacy lunawk03"],
    );
    assert.deepEqual(
      luna?.changes.filter(({ urn }) => !/luna(db01|wk03)$/.test(urn)),
      [],
    );
    assert.deepEqual(
      site
        .recordsSince(mark, "vm.delete")
        .map(({ subject }) => subject)
        .sort(),
      ["vm/102023", "vm/102041"],
    );
    assert.deepEqual(site.recordsSince(mark, "node.reboot"), []);
    assert.equal((site.world().counters["kubectl.drain"] ?? 0) - drains, 2);
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
  });

  it("keeps a worker with the only copy of a volume, which the preview reports", async () => {
    const volume = (node?: string) =>
      site.changeWorld(({ parts }) => {
        const [state] = Object.values(parts.kubernetes?.clusters ?? {});
        const expressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
        const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: expressions }] } };
        const [claim, name] = ["PersistentVolumeClaim./shop/data", "PersistentVolume.//local"];
        assert.ok(state);
        if (!node) {
          delete state.objects[claim];
          delete state.objects[name];
          return;
        }
        const object = (kind: string, metadata: object, spec: object) => ({ apiVersion: "v1", kind, metadata, spec });
        Object.assign(state.objects, {
          [claim]: {
            ...object("PersistentVolumeClaim", { name: "data", namespace: "shop" }, { volumeName: "local" }),
            status: { phase: "Bound" },
          },
          [name]: object(
            "PersistentVolume",
            { name: "local" },
            { nodeAffinity, claimRef: { name: "data", namespace: "shop" } },
          ),
        });
      });
    const scale = (count: number) =>
      site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count } } }));
    volume("lunawk02");
    scale(1);
    const reason =
      /lunawk02.* it has the only copy of the volumes of shop\/data: keep the node, or copy the data to a PVC on another node; as a last resort, back up the data, then delete/;
    assert.match((await site.succeed("preview luna --only")).luna?.warnings.join() ?? "", reason);
    assert.match(
      JSON.stringify((await site.run("up luna --only", undefined, { previewFirst: false })).stacks[0]?.failure),
      reason,
    );
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
    volume();
    scale(2);
  });

  it("stops at the first control plane whose API server does not start with its new configuration", async () => {
    const mark = site.mark();
    site.edit("luna", (config) => {
      const extraArgs = { "oidc-issuer-url": "http://login.example.net" };
      config.machine = { patches: [{ cluster: { apiServer: { extraArgs } } }] };
      config.rollout = { healthTimeoutSeconds: 30 };
    });
    const { stacks } = await site.run("up luna --only", undefined, { previewFirst: false });
    assert.match(
      stacks[0]?.failure?.causes.map(({ message }) => message).join("\n") ?? "",
      /lunacp02 applied its new configuration but is not healthy after 30 seconds: the API server on lunacp02 is not ready with its current configuration \(CrashLoopBackOff\)/,
    );
    const records = site.recordsSince(mark);
    assert.deepEqual(
      [...new Set(records.filter(({ kind }) => kind === "node.configure").map(({ subject }) => subject))],
      ["lunacp02"],
    );
    assert.equal(fewestApiServers(records), 2);
    site.edit("luna", (config) => {
      delete config.machine;
      delete config.rollout;
    });
  });

  it("applies a sysctl to one node at a time", async () => {
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.nodes = { sysctls: { "vm.max_map_count": "262144" } };
    });
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(
      changed(luna, "update"),
      nodeNames.map((name) => `ConfigurationApply ${name}`),
    );
    assert.equal(luna?.changes.length, 5);
    assert.deepEqual(
      site.recordsSince(mark, "node.configure").map(({ subject }) => subject),
      rollout,
    );
    assert.deepEqual(site.recordsSince(mark, "node.reboot"), [], "a sysctl needs no reboot");
    assert.deepEqual(luna?.warnings, []);
  });

  it("uncordons a node that could not be configured", async () => {
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.machine = { patches: [{ machine: { env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } } }] };
    });
    const fault = { provider: "talos", operation: "update", kind: "error" } as const;
    assert.equal((await site.run("up luna --only", undefined, { faults: [fault] })).ok, false);
    assert.equal(site.recordsSince(mark, "node.drain").length, 1);
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
  });

  it("reboots one node at a time if necessary, after draining it, and always with a quorum", async () => {
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.machine = { patches: [{ machine: { env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } } }] };
    });
    const drains = site.world().counters["kubectl.drain"] ?? 0;
    const planned = (await site.succeed("preview luna --only")).luna;
    assert.deepEqual(
      planned?.changes.map(({ urn, effect }) => [urn.split("::").at(-1), effect]).sort(),
      nodeNames.map((name) => [name, "machine.env, with a reboot"]),
    );
    const { luna } = await site.succeed("up luna --only");
    const records = site.recordsSince(mark);
    assert.deepEqual(rebootOrder(records), rollout);
    assert.equal(fewestMembers(records), 2);
    assert.equal((site.world().counters["kubectl.drain"] ?? 0) - drains, 5);
    assert.deepEqual(luna?.warnings, []);
    assert.ok(luna?.summary?.kind === "cluster");
    assert.ok(luna.summary.nodes.every(({ state }) => state === "ready"));
  });

  it("reboots named nodes, or those of a host, through the gate", async () => {
    const { signal } = new AbortController();
    const reboot = (request: object, faults?: [{ provider: string; operation: string; kind: "error" }]) =>
      rebootNodes(
        { nodes: [], lab: true, folder: site.folder, ...request },
        { display: () => silent, stop: { run: signal, engine: signal }, faults },
        () => {},
      );
    const mark = site.mark();
    await assert.rejects(reboot({ cluster: "luna", nodes: ["lunawk09"] }), /"lunawk09" is not a node of cluster luna/);
    await assert.rejects(reboot({ host: "pve09" }), /"pve09" is not a host; available: pve01/);
    const refused = await reboot({ cluster: "luna", nodes: ["lunawk02"] }, [
      { provider: "kubectl", operation: "drain", kind: "error" },
    ]);
    assert.deepEqual([refused.ok, refused.remaining], [false, ["lunawk02"]]);
    assert.match(refused.error ?? "", /^lunawk02 was not changed.* then run `reboot` again/);
    const onHost = ["lunacp01", "lunawk01"];
    assert.deepEqual(await reboot({ host: "pve01" }), { ok: true, rebooted: onHost, remaining: [] });
    assert.deepEqual(rebootOrder(site.recordsSince(mark)), onHost);
    assert.deepEqual(
      site.recordsSince(mark, "node.drain").map(({ subject }) => subject),
      onHost,
    );
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
  });

  it("restarts workers with more cores one at a time, after draining them, even if Proxmox VE rejected the change before", async () => {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2, cores: 6 } };
    });
    const faults = [
      { provider: "proxmox", operation: "POST /nodes/{node}/qemu/{vmid}/config", kind: "error" as const },
    ];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    // The provider only reads the actual hardware. The Orrery CLI does that before.
    await site.withEngine("luna", async (stack, options, messages) => {
      await assert.rejects(stack.up(options));
      assert.match(
        JSON.stringify(messages),
        /lunawk\d\d still has other cores, memory, disks or devices .* run `up` again/,
      );
    });
    const mark = site.mark();
    const drains = site.world().counters["kubectl.drain"] ?? 0;
    const planned = (await site.succeed("preview luna --only")).luna;
    assert.deepEqual(
      planned?.changes.map(({ effect }) => effect),
      workers.map(() => "hardware, with a drain and a restart"),
    );
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(
      changed(luna, "update"),
      workers.map((name) => `VmLegacy ${name}`),
    );
    assert.equal(luna?.changes.length, 2);
    const steps = site.recordsSince(mark).filter(({ kind }) => /^(vm\.(shutdown|stop)|node\.ready)$/.test(kind));
    assert.deepEqual(
      steps.map(({ kind }) => kind),
      workers.flatMap(() => ["vm.shutdown", "node.ready"]),
    );
    assert.equal((site.world().counters["kubectl.drain"] ?? 0) - drains, 2);
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
    const machines = Object.values(site.world().parts.talos?.machines ?? {});
    assert.equal(machines.filter(({ hardware }) => hardware.cores === 6).length, 2);
  });

  it("does not migrate a control plane while etcd is unhealthy", async () => {
    const place = (overrides: object, healthTimeoutSeconds: number) =>
      site.edit("luna", (config) => Object.assign(config, { overrides, rollout: { healthTimeoutSeconds } }));
    place({ lunacp01: { host: "pve02" }, lunacp02: { host: "pve01" } }, 30);
    const mark = site.mark();
    const faults = [{ provider: "talosctl", operation: "etcd", kind: "error" as const }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    assert.deepEqual(site.recordsSince(mark, "vm.migrate"), []);
    place({}, 300);
    await site.succeed("up luna --only");
  });

  it("migrates a node to another host with all of its protection, without recreating anything", async () => {
    site.edit("luna", (config) => {
      config.overrides = { lunawk01: { host: "pve03" } };
    });
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(changed(luna, "update").sort(), [
      "ConfigurationApply lunawk01",
      "OptionsLegacy lunawk01",
      "RulesLegacy lunawk01",
      "VmLegacy lunawk01",
    ]);
    assert.equal(luna?.changes.length, 4);
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
  });

  it("does not remove a node while another one is down", async () => {
    site.edit("luna", (config) => {
      config.nodes = { sysctls: { "vm.max_map_count": "524288" } };
      config.rollout = { healthTimeoutSeconds: 30 };
    });
    const mark = site.mark();
    // The first control plane never becomes healthy: only its response to the configuration is visible.
    const outcome = await site.run("up luna --only", undefined, {
      faults: [{ provider: "talosctl", operation: "etcd", kind: "error", message: "rpc error: code = Unavailable" }],
    });
    const luna = outcome.stacks.find(({ stack }) => stack === "luna");
    assert.equal(luna?.result, "failed");
    assert.match(
      luna.failure?.causes.map(({ message }) => message).join("\n") ?? "",
      /lunacp0\d was not changed, because cluster luna cannot lose it now: /,
    );
    assert.deepEqual(site.recordsSince(mark, "node.configure"), []);
    await site.succeed("up luna --only");
  });

  it("keeps a control plane whose pods cannot be evicted, and reports the reason", async () => {
    site.edit("luna", (config) => {
      config.controlPlanes = { count: 1 };
    });
    const mark = site.mark();
    const { stacks } = await site.run("up luna --only", undefined, {
      faults: [{ provider: "kubectl", operation: "drain", kind: "error", message: "error: a disruption budget" }],
    });
    assert.match(
      stacks[0]?.failure?.causes[0]?.message ?? "",
      /(lunacp0[23]) was not removed, because cluster luna cannot lose it now: kubectl drain \1 failed: error: a disruption budget; fix the cause/,
    );
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(etcd\.leave|vm\.(stop|delete))$/.test(kind)),
      [],
    );
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
  });

  it("removes control planes from etcd and Kubernetes one at a time, and then deletes their machines", async () => {
    const mark = site.mark();
    const { luna } = await site.succeed("up luna --only");
    const records = site.recordsSince(mark);
    fewestMembers(records);
    const left = records.filter(({ kind }) => kind === "etcd.leave").map(({ subject }) => subject);
    assert.deepEqual(left.sort(), ["lunacp02", "lunacp03"]);
    for (const [name, vm] of [
      ["lunacp03", "vm/102013"],
      ["lunacp02", "vm/102012"],
    ]) {
      const leaves = records.findIndex(({ kind, subject }) => kind === "etcd.leave" && subject === name);
      const goes = records.findIndex(({ kind, subject }) => kind === "vm.delete" && subject === vm);
      assert.ok(leaves >= 0 && leaves < goes, `${name} leaves at ${leaves} and its machine goes at ${goes}`);
    }
    assert.deepEqual(nodes(), { known: ["lunacp01", ...workers], cordoned: [] });
    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      Array(3).fill("ready"),
    );
    assert.deepEqual(luna.warnings, []);
  });

  it("adds control planes again", async () => {
    site.edit("luna", (config) => {
      config.controlPlanes = { count: 3 };
      delete config.rollout;
    });
    const { luna } = await site.succeed("up luna --only");
    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      Array(5).fill("ready"),
    );
    assert.deepEqual(nodes(), { known: nodeNames, cordoned: [] });
  });

  /** Returns the names of the nodes in Kubernetes, and of cordoned ones. */
  function nodes(): { known: string[]; cordoned: string[] } {
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    const known = Object.keys(cluster?.objects ?? {}).filter((key) => key.startsWith("Node.//"));
    return { known: known.map((key) => key.slice("Node.//".length)).sort(), cordoned: cluster?.unschedulable ?? [] };
  }

  it("destroys everything in the lab, without removing nodes in order", async () => {
    const drains = site.world().counters["kubectl.drain"];
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1 } };
    });
    await site.succeed("destroy luna shared --yes");
    const { proxmox, kubernetes } = site.world().parts as unknown as {
      proxmox: { vms: object; sdn: { applied: object; pending?: object }; files: object };
      kubernetes: { clusters: object };
    };
    assert.equal(site.world().counters["kubectl.drain"], drains);
    assert.deepEqual(proxmox.vms, {});
    assert.deepEqual(proxmox.sdn.applied, {});
    assert.ok(kubernetes);
  });
});
