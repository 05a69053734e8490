import assert from "node:assert/strict";
import {
  describeMachineDeletion,
  type LossSettings,
  machineDeletionVerdict,
  readDownstreamVolumes,
} from "../../../../src/features/downstream/operations/machine-loss.ts";
import { managementView } from "../../../../src/features/downstream/operations/management-view.ts";
import { runPreflight } from "../../../../src/features/downstream/operations/preflight.ts";
import { strandedByDeletions } from "../../../../src/features/downstream/operations/stranded-machines.ts";
import { planDownstreamCluster } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { tenantClusterComposition } from "../../../../src/features/downstream/resources/crossplane/composition.ts";
import { tenantCluster } from "../../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { plannedDeletions } from "../../../../src/features/downstream/resources/machine-deletions.ts";
import { deletionsAt } from "../../../../src/features/downstream/resources/machines-hook.ts";
import { StepInputs } from "../../../../src/features/downstream/resources/step-inputs.ts";
import type { KubernetesObject } from "../../../../src/model/facts.ts";
import { textsOf } from "../../../../src/model/findings.ts";
import { observe } from "../../../../src/model/observation.ts";
import type { Kubectl } from "../../../../src/operations/clients/kubectl.ts";
import { lastCopyHook, parseMachines } from "../../../../src/operations/managed/machines.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { exampleCluster } from "../../../unit/features/downstream/resources/example.ts";
import { ClusterApiRig } from "./cluster-api-rig.ts";

type Changes = Record<string, unknown>;
type Objects = Record<string, object[]>;

describe("the volumes on downstream machines that a change deletes", () => {
  const inside = fakeKubectl();
  const media = (changes: Changes = {}) => exampleCluster("media", { workers: 3, controlPlanes: 3, ...changes });
  let rig: ClusterApiRig;
  let [a, b, c] = ["", "", ""];
  const management: Kubectl = async (...args) =>
    args.includes("--all-namespaces") ? JSON.stringify({ items: rig.api.list(args[1] ?? "") }) : rig.kubectl(...args);
  const start = async (seconds: number): Promise<void> => {
    rig = new ClusterApiRig();
    rig.write(media());
    await rig.pass(seconds);
    [a = "", b = "", c = ""] = rig.machines("media-workers");
  };
  beforeEach(() => start(600));

  const deletions = (changes: Changes) =>
    plannedDeletions(managementView(management), "media", planDownstreamCluster(media(changes)).steps.flat());
  async function judge(changes: Changes, objects: Objects | Error, settings: LossSettings = {}): Promise<string> {
    inside.respond = (command) =>
      objects instanceof Error ? objects : JSON.stringify({ items: objects[command.split(" ")[1] ?? ""] ?? [] });
    const read = () => observe(() => readDownstreamVolumes(management, "media"));
    const verdict = await machineDeletionVerdict("media", await deletions(changes), read, settings);
    return verdict.kind === "allowed" ? verdict.kind : `${verdict.kind}: ${verdict.text}`;
  }
  const volume = (spec: object): Objects => ({
    persistentvolumes: [{ metadata: { name: "pv" }, spec }],
    persistentvolumeclaims: [{ metadata: { name: "db", namespace: "shop" }, spec: { volumeName: "pv" } }],
  });
  const local = (node: string): Objects => {
    const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
    return volume({ local: {}, nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } });
  };
  const conditions = [{ type: "Ready", status: "True" }];
  const longhorn = (nodes: string[], value = "block-if-contains-last-replica"): Objects => ({
    ...volume({ csi: { driver: "driver.longhorn.io" } }),
    nodes: nodes.map((name) => ({ metadata: { name }, status: { conditions } })),
    "nodes.longhorn.io": nodes.map((name) => ({
      metadata: { name },
      status: { diskStatus: { one: { diskUUID: name, conditions } } },
    })),
    "replicas.longhorn.io": nodes.map((name) => ({
      metadata: {},
      spec: { volumeName: "pv", nodeID: name, diskID: name, active: true, healthyAt: "1" },
    })),
    "settings.longhorn.io": [{ metadata: { name: "node-drain-policy" }, value }],
  });
  const resized = { cores: 8 };
  const silence = new Error("no route to host");

  it("name the machines and the settings, without their values", async () => {
    const [, workers] = await deletions({ ...resized, patches: [{ machine: { env: { TOKEN: "secret" } } }] });
    assert.equal(
      workers && describeMachineDeletion("media", workers),
      `the cluster media replaces machines, one at a time: ${a}, ${b}, ${c} (change of numCores, machine.env.TOKEN)`,
    );
  });

  it("stop a replacement or a smaller cluster, until allowDataLoss names the machine", async () => {
    const plane = rig.machines("media-control-plane")[0] ?? "";
    for (const [changes, node] of [
      [resized, a],
      [{ workers: 2 }, a],
      [{ workers: 0 }, a],
      [{ workers: { min: 1, max: 2 } }, a],
      [{ controlPlanes: 1 }, plane],
    ] as const) {
      const entry = `downstream/media/${node}`;
      const text = await judge(changes, local(node), { allowDataLoss: [`downstream/media/${b}`] });
      assert.match(text, new RegExp(`^refused: .*${node}: it has the only copy .* shop/db.*\\[${entry}\\]`));
      assert.match(await judge(changes, local(node), { allowDataLoss: [entry] }), /^overridden: .*shop\/db/);
    }
  });

  it("keep a machine on the host that a volume is bound to", async () => {
    const zone = "topology.kubernetes.io/zone";
    const driver = "csi.proxmox.sinextra.dev";
    const matchExpressions = [{ key: zone, operator: "In", values: ["pve02"] }];
    const on = (...zones: string[]): Objects => ({
      ...volume({ csi: { driver }, nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } }),
      nodes: [a, b, c].map((name, index) => ({
        metadata: { name, labels: { [zone]: zones[index] } },
        status: { conditions },
      })),
    });
    const [one, two] = [on("pve01", "pve01", "pve02"), on("pve01", "pve02", "pve02")];
    const warnings = async (changes: Changes, objects: Objects) => {
      assert.equal(await judge(changes, objects), "allowed");
      return textsOf(
        strandedByDeletions(await readDownstreamVolumes(management, "media"), await deletions(changes), []),
        "warning",
      );
    };
    assert.match(
      await judge({ workers: 2 }, one),
      new RegExp(`^refused: .*shop/db; they require a node in the zone pve02, such as ${c},`),
    );
    assert.match(await judge({ workers: 1 }, two), /^refused: .*shop\/db/);
    assert.equal(await judge({ workers: 2 }, one, { trustedVolumeDrivers: [driver] }), "allowed");
    assert.deepEqual(await warnings({ workers: 2 }, two), []);
    assert.deepEqual(await warnings(resized, on("pve02", "pve02", "pve02")), []);
    assert.match(
      String(await warnings(resized, one)),
      /shop\/db only start again if a new machine is in the zone pve02/,
    );
  });

  it("let harmless work through", async () => {
    for (const [changes, objects] of [
      [resized, {}],
      [resized, volume({ csi: { driver: "csi.proxmox.sinextra.dev" } })],
      [resized, longhorn([a, b])],
      [{ workers: 2 }, longhorn([a, b])],
      [{ controlPlanes: 1 }, local(a)],
      [{ workers: 4 }, silence],
      [{ workers: { min: 1, max: 3 } }, silence],
    ] as const) {
      assert.equal(await judge(changes, objects), "allowed", JSON.stringify(changes));
    }
  });

  it("only rely on Longhorn where it holds a drain and can rebuild", async () => {
    assert.match(await judge(resized, longhorn([a])), /^refused: .*two healthy replicas/);
    assert.match(await judge(resized, longhorn([a, b], "always-allow")), /^refused: .*node-drain-policy/);
    assert.match(await judge({ workers: 1 }, longhorn([a, b])), /^refused/);
    assert.match(await judge(resized, longhorn(rig.machines("media-control-plane"))), /^refused/);
  });

  it("are unknown if the cluster does not answer, and the hint allows its repair", async () => {
    const [, entries = ""] = /^unknown: .*no route to host.*\[(.*)\]/.exec(await judge(resized, silence)) ?? [];
    assert.match(await judge(resized, silence, { allowDataLoss: entries.split(", ") }), /^overridden/);
    assert.match(await judge(resized, silence, { trustedVolumeDrivers: ["*"] }), /^overridden/);
  });

  it("are left to the loop without a route, but only on request and if it holds each machine", async () => {
    const delegated = { requireReady: false };
    assert.match(await judge(resized, silence, delegated), /^unknown: (?!.*requireReady)/);
    const machines = rig.api.all("machines.cluster.x-k8s.io");
    for (const { metadata } of machines) metadata.annotations = { [lastCopyHook]: "not checked" };
    assert.match(await judge(resized, silence), /^unknown: .*start its VMs.*requireReady: false.*allowDataLoss/);
    assert.match(await judge(resized, silence, delegated), /^overridden: .*media-machines checks them/);
    assert.match(await judge(resized, local(a), delegated), /^refused/);
  });

  it("need no answer for a change that deletes none, unless the run would wait for a cluster that is down", async () => {
    inside.respond = () => silence;
    const view = managementView(management);
    const down = {
      ...view,
      machines: async () => (await view.machines("media")).map((each) => ({ ...each, ready: false })),
    };
    const preflight = {
      cluster: "media",
      deletions: [],
      awaited: ["media-workers"],
      isRequested: false,
      updatesWorkers: true,
      isEarly: true,
      templateHosts: [],
      log: assert.fail,
    };
    assert.equal((await runPreflight(view, preflight)).kind, "allowed");
    assert.match(
      JSON.stringify(await runPreflight(down, preflight)),
      /refused.*start its VMs.*`wait: false` under `downstream`/,
    );
    assert.equal((await runPreflight(down, { ...preflight, awaited: [] })).kind, "allowed");
  });

  it("are named instead of Longhorn's budget, and only if they can block the drain", async () => {
    const labels = { "longhorn.io/component": "instance-manager" };
    const metadata = { name: "instance-manager", namespace: "storage", labels };
    async function warnings(nodes: string[], awaited: string[], canRead = true): Promise<string> {
      const objects: Objects = {
        ...longhorn(nodes),
        "volumes.longhorn.io": [{ metadata: { name: "pv" } }],
        pods: [{ metadata, spec: { nodeName: a }, status: { phase: "Running" } }],
        poddisruptionbudgets: [
          { metadata, spec: { selector: { matchLabels: labels } }, status: { disruptionsAllowed: 0 } },
        ],
      };
      let fails = false;
      inside.respond = (command) => {
        const type = command.split(" ")[1] ?? "";
        fails ||= !canRead && type === "poddisruptionbudgets";
        return fails && type.endsWith("longhorn.io")
          ? new Error("forbidden")
          : JSON.stringify({ items: objects[type] ?? [] });
      };
      const lines: string[] = [];
      const step = {
        cluster: "media",
        awaited,
        isRequested: false,
        updatesWorkers: true,
        isEarly: true,
        templateHosts: [],
      };
      await runPreflight(managementView(management), {
        ...step,
        deletions: await deletions({ renewal: 1 }),
        log: (line) => void lines.push(line),
      });
      assert.doesNotMatch(lines.join(), /overrideBudgets/);
      return lines.join();
    }
    for (const awaited of [[], ["media-workers"]]) {
      assert.equal(await warnings([a, b], awaited), "");
      assert.match(await warnings([a], awaited), /last available replica of the volume pv /);
    }
    assert.match(await warnings([a, b], [], false), /cannot be checked .*forbidden/);
  });

  it("stay while the templates for their successors are on a dead host", async () => {
    inside.respond = () => JSON.stringify({ items: [] });
    const hosts = [
      { node: "dead", status: "offline" },
      { node: "other", status: "online" },
    ];
    const verdict = async (changes: Changes, node: string, template = 1): Promise<string> => {
      const guests = [{ type: "qemu", vmid: 100, node, template, tags: "orrery-template" }];
      const proxmox = { call: async (_: string, path: string) => (path === "/nodes" ? hosts : guests) } as never;
      const step = { cluster: "media", awaited: [], isRequested: false, updatesWorkers: true, isEarly: true };
      const preflight = {
        ...step,
        deletions: await deletions(changes),
        proxmox,
        templateHosts: ["dead"],
        log: assert.fail,
      };
      const vms = [{ metadata: { name: a, namespace: "media" }, status: { proxmoxNode: "other" } }];
      return JSON.stringify(
        await runPreflight({ ...managementView(management), list: async () => vms as never }, preflight),
      );
    };
    assert.match(await verdict({ renewal: 1 }, "dead"), /refused.*offline: the templates on dead; start the host/);
    assert.match(await verdict({ renewal: 1 }, "other", 0), /refused/);
    assert.match(await verdict({ renewal: 1 }, "other"), /allowed/);
    assert.match(await verdict({ workers: 2 }, "dead"), /allowed/);
  });

  it("include the clusters that only a tenant knows", async () => {
    const base = media();
    const composition = (ntpServers: string[]) => ({
      ...tenantClusterComposition({ ...base, ntpServers }, { stable: base }, { 1: { ...base, annotations: {} } }),
    });
    const kubectl: Kubectl = async (...args) =>
      args[1]?.startsWith("tenant") ? JSON.stringify({ items: [tenantCluster(base)] }) : management(...args);
    const found = await deletionsAt(
      managementView(kubectl),
      { oldInputs: composition(["a"]), newInputs: composition(["b"]) },
      [],
      new StepInputs(),
    );
    assert.equal(found.get("media")?.[0]?.machines.length, 6);
  });

  it("follow the inputs of a step, which a transform has changed", async () => {
    const plan = planDownstreamCluster(media());
    const causes = async (given: typeof plan, object: KubernetesObject | undefined, spec: object) => {
      const step = {
        oldInputs: { ...object },
        newInputs: { ...object, spec: { ...(object?.spec as object), ...spec } },
      };
      const inputs = new StepInputs();
      inputs.note(step);
      const found = await deletionsAt(managementView(management), step, [given], inputs);
      return found.get("media")?.flatMap(({ machines, cause }) => (machines.length > 0 ? cause : []));
    };
    const deployment = plan.steps[2]?.[0];
    const smaller = planDownstreamCluster(media({ workers: 1 }));
    assert.deepEqual(await causes(plan, deployment, { replicas: 1 }), ["workers 3 -> 1"]);
    assert.deepEqual(await causes(smaller, deployment, { replicas: 3 }), []);
    assert.deepEqual(await causes(smaller, plan.steps[1]?.[0], {}), []);
    const tenant = tenantCluster(media());
    assert.deepEqual(await causes({ ...plan, tenant }, tenant, { workers: { count: 2 } }), ["workers 3 -> 2"]);
    assert.deepEqual(await causes({ ...plan, tenant }, tenant, resized), ["change of its TenantCluster"]);
  });

  it("stay on the old workers if an unfinished rollout is taken back", async () => {
    const view = managementView(management);
    const setOf = (name: string, changes: Changes) => ({
      metadata: { name, namespace: "media" },
      spec: planDownstreamCluster(media(changes))
        .steps.flat()
        .find(({ kind }) => kind === "MachineDeployment")?.spec,
    });
    const sets = [setOf("old", resized), setOf("new", {})];
    const items = [a, b, c].map((name) => ({
      metadata: {
        name,
        labels: {
          "cluster.x-k8s.io/deployment-name": "media-workers",
          "cluster.x-k8s.io/set-name": name === c ? "new" : "old",
        },
      },
      spec: {},
    }));
    const rolling: typeof view = {
      ...view,
      list: async <T>(type: string) => (type.startsWith("machinesets.") ? (sets as T[]) : view.list<T>(type)),
      stayingMachines: async () => parseMachines(JSON.stringify({ items })),
    };
    const deleted = async (changes: Changes) =>
      (await plannedDeletions(rolling, "media", planDownstreamCluster(media(changes)).steps.flat()))
        .at(-1)
        ?.machines.map(({ name }) => name);
    assert.deepEqual(await deleted(resized), [c]);
    assert.deepEqual(await deleted({ cores: 6 }), [a, b, c]);
    const { rollout } = rig.get("machinedeployments.cluster.x-k8s.io", "media-workers").spec as { rollout: Changes };
    rollout.after = "2026-01-01T00:00:00Z";
    assert.deepEqual(await deleted(resized), [a, b, c]);
    delete rollout.after;
    sets.push(setOf("twin", resized));
    assert.deepEqual(await deleted(resized), [a, b, c]);
  });

  it("stay if the user chooses another worker", async () => {
    const [, key = ""] = /annotate .* (\S+)=yes/.exec(await judge({ workers: 2 }, local(a))) ?? [];
    rig.get("machines.cluster.x-k8s.io", b).metadata.annotations = { [key]: "yes" };
    assert.equal(await judge({ workers: 2 }, local(a)), "allowed");
    rig.write(media({ workers: 2 }));
    await rig.pass(120);
    assert.deepEqual(rig.machines("media-workers"), [a, c]);
  });

  it("do not exist in a cluster that never came up", async () => {
    await start(20);
    assert.ok((await deletions(resized))[0]?.machines.length);
    assert.equal(await judge(resized, silence), "allowed");
  });
});
