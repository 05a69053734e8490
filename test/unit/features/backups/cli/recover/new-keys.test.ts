import assert from "node:assert/strict";
import { mock } from "node:test";
import { noSnapshot } from "../../../../../../src/features/backups/cli/commands.ts";
import { deletionVerdicts, firstStep } from "../../../../../../src/features/backups/cli/recover/new-keys/decide.ts";
import { backupsVerdict, takeBackups } from "../../../../../../src/features/backups/cli/recover/new-keys/verify.ts";
import { methodOf } from "../../../../../../src/features/backups/operations/data/methods.ts";
import { lines, table } from "../../../../../support/tables.ts";
import { check, machine } from "../../../../program/plan/images/site.ts";

describe("a cluster that gets new keys", () => {
  const runs = { step: { action: "none" }, warnings: [] };
  const rebuilt = (etcd: string, findings = { loss: { nodes: ["xcp01"] } }) => ({
    step: { action: "rebuild", etcd },
    findings,
  });
  const blocked = { step: { action: "blocked" } };
  const [partial, withoutOption] = [/^refused: new keys need all of its nodes, or none/, { request: {} }];
  table(
    "starts with a step:",
    (changes) => {
      const { step, verdict } = firstStep({
        name: "x",
        assessment: runs,
        nodes: ["xcp01"],
        request: { newKeys: true },
        ...changes,
      });
      return [...(step ? [step] : []), ...lines(verdict)];
    },
    [
      ["a test of its backups if it runs", {}, ["verify"]],
      ["none without the option", withoutOption, []],
      ["none without the option if it is lost", { ...withoutOption, assessment: rebuilt(noSnapshot) }, []],
      ["its old keys go if it is lost", { assessment: rebuilt(noSnapshot) }, ["drop"]],
      ["they go in each rehearsal", { ...withoutOption, assessment: rebuilt(noSnapshot), isRehearsal: true }, ["drop"]],
      ["they stay for an etcd snapshot", { assessment: rebuilt("latest") }, partial],
      ["they stay while one node is left", { assessment: rebuilt(noSnapshot), nodes: ["xcp01", "xwk01"] }, partial],
      ["they stay while its nodes are unknown", { assessment: { step: rebuilt(noSnapshot).step } }, partial],
      [
        "they stay if it only lacks nodes",
        { assessment: { ...rebuilt(noSnapshot), step: { action: "deploy", etcd: noSnapshot } } },
        partial,
      ],
      ["none in a rehearsal that finds machines", { isRehearsal: true }, /^refused: a rehearsal deletes no machine$/],
      ["none while a node is in doubt", { assessment: { ...runs, warnings: ["silent"] } }, ["refused: silent"]],
      ["none with --at", { request: { newKeys: true, at: "1h" } }, /^refused: it runs, so remove --at/],
      ["none if its recovery is blocked", { assessment: blocked }, []],
      ["the rest of a deletion", { assessment: blocked, begun: "deleting" }, ["delete"]],
      [
        "none of it without the option",
        { ...withoutOption, assessment: blocked, begun: "deleting" },
        /^refused: it is getting new keys/,
      ],
      ["another test if it still runs", { begun: "deleting" }, ["verify"]],
      ["no deletion of the new cluster", { begun: "building" }, ["build"]],
    ],
  );

  const known = (...value: unknown[]) => ({ isKnown: true, value });
  const unknown = { isKnown: false, reason: "timeout" };
  const box = { ...machine, macAddress: "02:00:00:00:00:51", maintenanceAddress: "192.168.1.151" };
  const [plain, withBox, unreturning, netbooted] = [
    [],
    [box],
    [machine],
    [{ ...machine, macAddress: box.macAddress, netboot: "x" }],
  ].map((metal) => check({ metal }).plan);
  const withAddons = (plan, ...names: string[]) => ({ ...plan, addons: names.map((name) => ({ name })) });
  const isProtected = { ...plain, config: { ...plain.config, protect: true } };
  const kept = {
    ...withBox,
    facts: { ...withBox.facts, nodes: withBox.facts.nodes.map((node) => ({ ...node, isKept: true })) },
  };
  const [db, logs] = ["db", "logs"].map((name) => ({ kind: "volume", namespace: "shop", name }));
  const saving = (planned: object[], items = planned) => ({
    data: known(db, logs),
    plan: { ...plain, backups: { items: planned } },
    outputs: { backups: { items } },
  });
  table(
    "is deleted",
    (changes) => {
      const facts = {
        name: "x",
        plan: plain,
        outputs: {},
        nodes: [{ name: "xcp01", vmId: 11 }],
        offline: [],
        discard: [],
      };
      return lines(deletionVerdicts({ ...facts, downstream: known(), data: known(), ...changes }));
    },
    [
      ["if it has nothing to lose", {}, []],
      [
        "not with `protect`",
        { plan: isProtected },
        ["refused: it is protected; set `protect: false` for this command"],
      ],
      [
        "not if its program protects it",
        { isProtected: true },
        /it is protected; set `protect: false` in your program/,
      ],
      ["in the lab despite `protect`", { plan: isProtected, isLab: true }, []],
      ["not beside an offline node", { offline: ["xwk01"] }, /^refused: xwk01 would keep the old keys/],
      [
        "not if its backups are in another bucket",
        { outputs: { backupStore: { bucket: "old" } } },
        /^refused: .* another bucket/,
      ],
      [
        "not with downstream clusters",
        { outputs: { downstream: { clusters: ["a"] } }, downstream: known("a", "b") },
        /downstream clusters a, b;/,
      ],
      [
        "not while they are unknown",
        { downstream: unknown },
        ["refused: cannot list its downstream clusters: timeout"],
      ],
      ["with bare metal that returns", { plan: withAddons(withBox, "cilium"), nodes: [{ name: "box" }] }, []],
      ["after the loss of a VM", { nodes: [{ name: "xwk01", formerVm: {} }] }, []],
      [
        "not with bare metal that the stack file lacks",
        { plan: withBox, nodes: [{ name: "box" }, { name: "xcp01" }] },
        /no longer has xcp01;/,
      ],
      ["with Ceph on VMs", { plan: withAddons(plain, "rook-ceph") }, []],
      [
        "not with Ceph on bare metal",
        { plan: withAddons(withBox, "cilium", "rook-ceph-cluster") },
        /Ceph cluster ignores disks/,
      ],
      ["not with an imported machine", { plan: kept }, /remove box from `kept.nodes`/],
      ["not with a machine that boots from it", { plan: netbooted }, /box boots from this cluster/],
      ["not with a machine that would not return", { plan: unreturning }, /box cannot be reset/],
      ["not while its data is unknown", { data: unknown }, ["refused: cannot list its PVCs and databases: timeout"]],
      ["not without backups", { data: known(db) }, /would lose volume shop\/db;.* --discard shop\/db$/],
      ["with backups of all data", saving([db, logs]), []],
      ["not with only some", saving([db]), /would lose volume shop\/logs;/],
      ["if the rest is discarded", { ...saving([db]), discard: ["shop/logs"] }, []],
      ["not with a backup that is not deployed", saving([db, logs], [db]), /would lose volume shop\/logs;/],
      [
        "not with one that is not restored",
        saving([db, { ...logs, startEmpty: true }]),
        /would lose volume shop\/logs;/,
      ],
    ],
  );

  describe("first takes backups", () => {
    afterEach(() => mock.reset());
    const [secret, openbao] = [
      { ...db, kind: "secret" },
      { kind: "openbao", namespace: "openbao", name: "openbao" },
    ];
    const point = (time: string, isUnrelated = false) => ({ time: `2026-01-0${time}T00:00:00Z`, isUnrelated });
    const overtaken = [point("1"), point("2", true)];
    table(
      "with this result:",
      async ({ item = db, exists = true, error, points = [], places = [db], discarded = [], canWarn = true }) => {
        const seen: string[] = [];
        mock.method(methodOf(item), "protect", async () => exists);
        mock.method(methodOf(item), "backUp", async () =>
          error ? Promise.reject(new Error(error)) : seen.push("backup"),
        );
        mock.method(methodOf(item), "list", async () => points);
        const note = (text: string) => text.startsWith("cannot") && seen.push(text);
        const context = { progress: note, warn: canWarn ? (text) => note(`${text}!`) : undefined };
        const { saved, failures } = await takeBackups([item], places, discarded, context);
        return [
          ...seen,
          ...saved.map(({ name }) => `test ${name}`),
          ...failures.map(({ item, text }) => `${item.name} fails: ${text}`),
        ];
      },
      [
        ["a backup needs a test", {}, ["backup", "test db"]],
        ["that of a discarded item needs none", { discarded: ["shop/db"] }, ["backup"]],
        ["a failure counts", { error: "full" }, ["db fails: cannot back up volume shop/db: full"]],
        [
          "that of a discarded item is a warning",
          { error: "full", discarded: ["shop/db"] },
          ["cannot back up volume shop/db: full!"],
        ],
        [
          "it is shown without a log for warnings",
          { error: "full", discarded: ["shop/db"], canWarn: false },
          ["cannot back up volume shop/db: full"],
        ],
        ["an item without data needs none", { exists: false }, []],
        ["nor does OpenBao without volumes", { item: openbao, exists: false }, []],
        [
          "the volumes of a stopped OpenBao count",
          { item: openbao, exists: false, places: [db, { ...openbao, name: "data-openbao-0" }] },
          /^openbao fails: .* it has volumes/,
        ],
        [
          "a Secret gets the newest backup",
          { item: secret, points: [point("1", true), point("2")] },
          ["backup", "test db"],
        ],
        ["it fails behind the backup of another cluster", { item: secret, points: overtaken }, /^backup\ndb fails/],
        ["the test decides that for a volume", { points: overtaken }, ["backup", "test db"]],
      ],
    );

    it("and deletes nothing after a failure", () => {
      assert.deepEqual(lines(backupsVerdict([])), []);
      assert.match(
        lines(backupsVerdict([{ item: db, text: "full" }]))[0],
        /^refused: full\nnothing was deleted;.* add --discard shop\/db$/,
      );
    });
  });
});
