import { mock } from "node:test";
import { storedIn } from "../../../../../../src/cli/state/format.ts";
import {
  backendVerdict,
  clusterStep,
  keysVerdict,
  lossOf,
  remoteIn,
  stateStep,
} from "../../../../../../src/features/backups/cli/recover/decide.ts";
import { journalFor, withBackups } from "../../../../../../src/features/backups/cli/recover/plan-data.ts";
import { hostsVerdict, machinesVerdict } from "../../../../../../src/features/backups/cli/recover/rehearsal.ts";
import { fitVerdicts } from "../../../../../../src/features/backups/cli/recover/stack-file-checks.ts";
import { methodOf } from "../../../../../../src/features/backups/operations/data/methods.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../../src/model/urn.ts";
import { ProxmoxApi } from "../../../../../../src/proxmox/api.ts";
import { hostList } from "../../../../../../src/proxmox/stored-groups.ts";
import { lines, table } from "../../../../../support/tables.ts";
import { check, clusterWith, sharedWith } from "../../../../program/plan/images/site.ts";

const resource = (chain: string[], name = "x", more = {}) => ({
  urn: urnOf({ project: "orrery", stack: "x" }, chain, name),
  ...{ type: chain.at(-1), outputs: {}, ...more },
});
/** @param states of two control planes and a worker */
const nodesIn = (states: string) =>
  states.split(" ").map((state, index) => ({
    name: `n${index}`,
    role: index < 2 ? "controlplane" : "worker",
    state,
    reason: `n${index} is silent`,
  }));

describe("a recovery", () => {
  afterEach(() => mock.reset());

  const stateAt = (day: number, created?: string, ...others: object[]) => ({
    deployment: {
      manifest: { time: `2026-01-0${day}` },
      resources: created ? [resource([types.stack], "x", { created }), ...others] : [],
    },
  });
  const secrets = resource([types.talosCluster, types.secrets], "x", { custom: true });
  const provider = resource([types.proxmoxProvider], "x", { custom: true });
  const serial = (value: number) => resource([types.serial], "serial", { outputs: { serial: value } });
  table("decides about a state:", ([own, saved = stateAt(5, "a", secrets)]) => stateStep(saved, own), [
    ["an empty backend gets the saved one", [], "restore"],
    ["so does one that was emptied before", [stateAt(4)], "restore"],
    ["a stack that was destroyed since stays empty", [stateAt(6)], "destroyed"],
    ["an older one is replaced", [stateAt(4, "a")], "replace"],
    ["the same one stays", [stateAt(5, "a")], "current"],
    ["a newer one stays", [stateAt(6, "a")], "newer"],
    [
      "an older copy that was refreshed is replaced",
      [stateAt(6, "a", serial(1)), stateAt(5, "a", serial(2))],
      "replace",
    ],
    ["a later deployment stays, whatever its time", [stateAt(4, "a", serial(3)), stateAt(5, "a", serial(2))], "newer"],
    ["another deployment stays", [stateAt(4, "b", provider, secrets)], "unrelated"],
    [
      "one that has created nothing is replaced",
      [stateAt(6, "b", provider, resource([types.talosCluster]))],
      "replace",
    ],
    ["but only by one with keys", [stateAt(6, "b"), stateAt(5, "a")], "unrelated"],
  ]);
  table("uses a backend", (step) => lines(backendVerdict("x", step, "file")), [
    ["with the same deployment", "newer", []],
    ["not with another one", "unrelated", /^refused: .*stack export -s x.*stack rm x --force/],
  ]);
  table(
    "uses the saved keys",
    ([states, hasQuorum]) => lines(keysVerdict("x", { nodes: nodesIn(states), hasQuorum })),
    [
      ["of lost nodes", ["lost unknown", false], []],
      ["not if a node rejects them", ["lost foreign", false], /^refused: .* not accepted by n1:/],
      ["unless etcd accepts them", ["alive foreign", true], []],
    ],
  );

  const items = [
    { namespace: "shop", name: "nas", nodes: [] },
    { namespace: "shop", name: "local", nodes: ["n2"] },
    { namespace: "shop", name: "pending", nodes: [], hasNoData: true },
  ];
  const remote = remoteIn({ items });
  const journal = { etcd: "none", lostNodes: ["wk"] };
  const [lost, stopped] = ["lost lost lost", { hasDownstreamVms: true, stoppedDownstreamVms: ["media-a"] }];
  table(
    "has a step for a cluster:",
    ([states, given = {}, hasQuorum = false]) => {
      const { action, etcd, lostNodes, reason } = clusterStep({ hasQuorum, nodes: nodesIn(states) }, given);
      return [action, etcd, lostNodes?.join(), reason].filter(Boolean).join(" ");
    },
    [
      ["none if it runs", ["alive alive unknown", { isRestoring: true }, true], "none"],
      ["its lost nodes join those of the journal", ["alive alive lost", { journal }, true], "deploy wk,n2"],
      ["an interrupted run is finished", ["alive alive alive", { journal: {} }, true], "deploy"],
      [
        "an interrupted restore is repeated",
        ["alive alive alive", { journal: { ...journal, hasEtcd: true }, isRestoring: true }, true],
        "rebuild none wk",
      ],
      ["it can get another snapshot", ["idle idle idle", { journal, etcd: "latest" }], "rebuild latest wk"],
      [
        "it stays empty once it has begun so",
        ["alive lost alive", { isUnstarted: true, etcd: "none" }],
        "rebuild none n1",
      ],
      [
        "the data of etcd blocks it",
        ["lost alive alive"],
        /^blocked etcd has no quorum, but its data can still be on n1;/,
      ],
      ["silent nodes block it", ["lost unknown unknown"], "blocked n1 is silent; n2 is silent"],
      [
        "a surviving worker needs a snapshot",
        ["lost lost alive", { downstreamDoubt: "timeout" }],
        "rebuild latest n0,n1",
      ],
      [
        "stopped downstream VMs block it",
        [lost, stopped],
        /^blocked VMs of its downstream clusters do not run: media-a;/,
      ],
      ["unless the user chooses", [lost, { ...stopped, etcd: "latest" }], "rebuild latest n0,n1,n2"],
      [
        "unknown downstream VMs block it",
        [lost, { downstreamDoubt: "timeout" }],
        /^blocked .* can still exist \(timeout\)/,
      ],
      [
        "disks that can have volumes block it",
        ["lost lost idle", { offline: ["box"] }],
        /^blocked .* can still exist on n2, box;/,
      ],
      [
        "data outside the nodes blocks it",
        [lost, { remote }],
        /^blocked .* data of shop\/nas can be outside the nodes;.* --etcd latest if .* --etcd none if/,
      ],
      ["unless that storage has survived", [lost, { remote, etcd: "latest" }], "rebuild latest n0,n1,n2"],
      ["or is lost", [lost, { remote, etcd: "none" }], "rebuild none n0,n1,n2"],
      ["or a worker needs the snapshot", ["lost lost alive", { remote }], "rebuild latest n0,n1"],
      ["or the recovery has begun", [lost, { remote, journal }], "rebuild none wk,n0,n1,n2"],
      ["a lost one starts empty", [lost], "rebuild none n0,n1,n2"],
    ],
  );

  const empty = { action: "rebuild", etcd: "none" };
  table(
    "drops from the state",
    ({ states = lost, step = empty, hasQuorum = false, withVm = "", ...options }) => {
      const nodes = nodesIn(states).map((node) => ({ ...node, hasVm: node.name === withVm }));
      const loss = lossOf(step, { hasQuorum, nodes }, { isBootstrapped: true, ...options });
      return `VMs ${loss.vms}; nodes ${loss.nodes}${loss.isEmpty ? "; objects" : ""}`;
    },
    [
      ["everything of a lost cluster", { withVm: "n1" }, "VMs n0,n2; nodes n0,n1,n2; objects"],
      ["no node beside an offline one", { offline: ["box"] }, "VMs n0,n1,n2; nodes ; objects"],
      ["no node beside an idle one", { states: "lost idle lost" }, "VMs n0,n2; nodes ; objects"],
      ["no object while etcd runs", { hasQuorum: true }, "VMs n0,n1,n2; nodes "],
      ["no object without a rebuild", { step: { ...empty, action: "deploy" } }, "VMs n0,n1,n2; nodes "],
      ["the lost nodes of a new cluster", { states: "lost idle idle", isBootstrapped: false }, "VMs n0; nodes n0"],
    ],
  );

  const platform = resource([types.platformAddons]);
  const redeployed = [
    resource([types.talosCluster]),
    platform,
    resource([types.platformAddons, types.localCommand], "x-backups-hold", { parent: platform.urn }),
  ];
  const deploy = { action: "deploy", lostNodes: ["a"] };
  const earlier = { lostNodes: ["a"], until: "monday", points: {}, wipedNodes: ["a"] };
  table(
    "keeps a journal",
    ({ step = deploy, target = {}, resources = [], ...situation }) => {
      const facts = { stored: { nodes: [] }, state: { deployment: { resources } }, target };
      return JSON.parse(JSON.stringify(journalFor(step, { ...facts, ...situation })));
    },
    [
      [
        "from its start",
        { target: { until: "monday", line: 1 } },
        { hasEtcd: true, lostNodes: ["a"], wipedNodes: [], until: "monday", line: 1, backups: {} },
      ],
      ["after an interruption", { earlier, target: { until: "monday", line: 1 } }, { ...earlier, line: 1 }],
      ["without repeating the time", { earlier }, earlier],
      [
        "not for another time",
        { earlier, target: { until: "friday" } },
        /^error: its recovery has begun with the backups of monday/,
      ],
      ["without nodes that can have new data", { earlier, resources: redeployed }, { ...earlier, wipedNodes: [] }],
      [
        "unchanged once the fates are known",
        { earlier: { ...earlier, fates: {} }, resources: redeployed },
        { ...earlier, fates: {} },
      ],
      [
        "again after a further loss",
        {
          earlier: { ...earlier, etcd: "none", line: 1, scheduled: ["b"] },
          step: { ...deploy, lostNodes: ["a", "b"] },
        },
        {
          etcd: "none",
          hasEtcd: true,
          lostNodes: ["a", "b"],
          wipedNodes: ["a"],
          until: "monday",
          line: 1,
          backups: {},
          scheduled: ["b"],
        },
      ],
      [
        "again for another restore of etcd",
        {
          earlier: { ...earlier, fates: {} },
          step: { ...deploy, action: "rebuild", etcd: "latest" },
          target: { until: "friday" },
        },
        { etcd: "latest", hasEtcd: false, lostNodes: ["a"], wipedNodes: [], until: "friday", backups: {} },
      ],
    ],
  );

  const [db, id] = [{ kind: "volume", namespace: "shop", name: "db" }, "volume shop/db"];
  const point = { time: "2026-01-01T00:00:00Z", id: "1", folder: "a" };
  const denied = new Error("denied");
  table(
    "chooses backups",
    async ({ items = [db], found = [point], journal = {}, store = {} }) => {
      mock.method(methodOf(db), "list", async () => (found instanceof Error ? Promise.reject(found) : found));
      const machineSecrets = { cluster: { secret: btoa("secret") }, secrets: { bootstrapToken: "a.b" } };
      const state = { deployment: { resources: [{ ...secrets, outputs: { machineSecrets } }] } };
      const before = { journal: { etcd: "none", ...journal }, items, downstream: [] };
      const deployed = { resources: storedIn(state) };
      const { points, backups } = await withBackups(before, { state, deployed }, store ?? undefined);
      return [points, backups];
    },
    [
      ["from the bucket", {}, [{ [id]: point }, { [id]: point.time }]],
      ["or notes that there is none", { found: [] }, [{ [id]: null }, {}]],
      ["or that there is no bucket", { store: null }, [{ [id]: null }, {}]],
      ["only once", { journal: { points: { [id]: null } } }, [{ [id]: null }, {}]],
      ["unless the journal has their time", { journal: { backups: { [id]: "monday" } } }, [{}, { [id]: "monday" }]],
      [
        "not without an answer",
        { found: denied, items: [db, { ...db, name: "a" }] },
        `error: cannot choose the backups of volume shop/a, ${id}: denied`,
      ],
      ["but needs none for data that starts empty", { found: denied, items: [{ ...db, startEmpty: true }] }, [{}, {}]],
      [
        "nor for data that has survived",
        { found: denied, journal: { etcd: "latest", fates: { [id]: "kept" } } },
        [{}, {}],
      ],
    ],
  );

  const { plan } = check({});
  const files = { shared: sharedWith(), clusters: { x: clusterWith({}) } };
  const emptyDb = { ...db, startEmpty: true };
  const environment = { ORRERY_BACKUP_ITEMS: JSON.stringify([emptyDb]), ORRERY_CLUSTER_UID: "1" };
  const record = ({ downstream } = {}) =>
    StoredResources.of([
      resource([types.platformAddons, types.localCommand], "x-backups", {
        outputs: { environment: { ...environment, ORRERY_DOWNSTREAM: downstream } },
      }),
    ]);
  const withEmpty = { backups: { items: [emptyDb] } };
  const newer = resource([types.stack], "orrery-x", {
    outputs: { release: { talos: "v1.14.1", kubernetes: "1.35.0" } },
  });
  const running = [
    newer,
    resource([types.talosCluster]),
    resource([types.talosCluster, types.configurationApply], "xcp01", {
      outputs: { node: plan.facts.nodes[0].addresses[0] },
    }),
  ];
  const stale = /^refused: volume shop\/db would start empty/;
  table(
    "uses the stack file",
    ({ stored, found = [], deployed = {}, isEmpty = false, resources = [], changes = {} }) => {
      const clusterState = {
        stack: { name: "x" },
        state: { deployment: { resources } },
        deployed: { resources: StoredResources.of(resources), ...deployed },
        stored: stored && { nodes: stored },
      };
      return lines(
        fitVerdicts(
          clusterState,
          files,
          { ...plan, ...changes },
          { loss: { vms: [], nodes: [], isEmpty }, nodes: found },
        ),
      );
    },
    [
      ["with all nodes", { stored: [{ name: "xcp01" }] }, []],
      [
        "not without a node that runs",
        { stored: [{ name: "n2" }], found: nodesIn("lost lost alive") },
        /^refused: its stack file no longer has n2,/,
      ],
      [
        "not without a VM that is silent",
        { stored: [{ name: "n2" }], found: nodesIn("lost lost unknown") },
        /no longer has n2,/,
      ],
      [
        "not without bare metal that runs",
        { stored: [{ name: "n2", isMetal: true }], found: nodesIn("lost lost alive") },
        /no longer has n2,/,
      ],
      [
        "without nodes that have no data",
        {
          stored: [{ name: "n0" }, { name: "n1" }, { name: "n2", isMetal: true }],
          found: nodesIn("lost idle unknown"),
        },
        [],
      ],
      [
        "without the nodes of a cluster that is built again",
        { stored: [{ name: "n2" }], deployed: { isRebuilt: true } },
        [],
      ],
      ["not with an older Talos than the nodes have", { resources: running }, /^refused: use the deployed stack files/],
      [
        "with it if the cluster waits for another one",
        { resources: running, changes: { config: { ...plan.config, after: "y" } } },
        [],
      ],
      [
        "not with an old `startEmpty` for an empty cluster",
        { isEmpty: true, changes: withEmpty, deployed: { resources: record() } },
        stale,
      ],
      ["with it if the objects stay", { changes: withEmpty, deployed: { resources: record() } }, []],
      ["without it", { isEmpty: true, deployed: { resources: record() } }, []],
      [
        "with it for another cluster",
        { isEmpty: true, changes: withEmpty, deployed: { resources: record({ downstream: "media" }) } },
        [],
      ],
      [
        "not with an old `startEmpty` for a downstream cluster",
        {
          isEmpty: true,
          changes: { managed: [{ name: "a" }, { name: "media", ...withEmpty }] },
          deployed: { resources: record({ downstream: "media" }) },
        },
        stale,
      ],
    ],
  );

  table("is rehearsed", (step) => lines(machinesVerdict("x", step)), [
    ["if no machine exists", empty, []],
    [
      "not if one has data",
      { ...empty, etcd: "latest" },
      /^refused: cannot rehearse cluster x: some of its machines exist/,
    ],
    ["not if etcd runs", { ...empty, action: "deploy" }, /^refused/],
    [
      "not if that is unknown",
      { action: "blocked", reason: "n0 is silent" },
      /^refused: cannot rehearse cluster x: n0 is silent/,
    ],
  ]);

  table(
    "is rehearsed beside a former endpoint",
    async ({ answers, planned = "spare" }) => {
      mock.method(ProxmoxApi.prototype, "reply", async function () {
        return { data: this.hosts.includes("a") ? answers.map((node) => ({ node })) : [] };
      });
      const outputs = { endpoint: "https://a.invalid:8006", ssh: hostList(["a"]) };
      const state = {
        deployment: { resources: [resource([types.proxmoxProvider], "proxmox-a", { custom: true, outputs })] },
      };
      return lines(await hostsVerdict(state, { hosts: { [planned]: { endpoint: outputs.endpoint } } }, {}));
    },
    [
      ["not if production answers there", { answers: ["a", "b"] }, /^refused: a rehearsal would change a, because/],
      ["if other hosts do", { answers: ["spare"] }, []],
      ["if the stack file still has its host", { answers: ["a"], planned: "a" }, []],
    ],
  );
});
