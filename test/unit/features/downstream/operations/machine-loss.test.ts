import {
  describeMachineDeletion,
  machineDeletionVerdict,
} from "../../../../../src/features/downstream/operations/machine-loss.ts";
import { runPreflight } from "../../../../../src/features/downstream/operations/preflight.ts";
import { lines, table } from "../../../../support/tables.ts";

const machine = (name: string, more = {}) => ({ name, node: name, ready: true, hasLastCopyHook: true, ...more });
const [a, b, c] = ["a", "b", "c"].map((name) => machine(name));
const replaced = (...machines: object[]) => ({ machines, cause: "new image" });
const removed = (surplus: number, ...machines: object[]) => ({ machines, surplus, cause: "fewer workers" });

/** A volume that is lost with all its copies. */
const holding = (driver: string, ...nodes: string[]) => ({
  ...{ driver, volumes: ["shop/db"], copies: nodes.map((node) => ({ node })) },
  harmOf: (lost: object[]) =>
    lost.length === nodes.length ? { what: "the only copy of", hint: "move it" } : undefined,
});
const local = holding("openebs.io/local", "a");
const longhorn = (...nodes: string[]) => holding("driver.longhorn.io", ...nodes);
const zone = "topology.kubernetes.io/zone";
const onHost = {
  nodes: ["a", "b"].map((name) => ({ name, labels: { [zone]: name }, taints: [], isReady: true })),
  restricted: [
    {
      label: "shop/db",
      driver: "csi",
      affinity: { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: "In", values: ["a"] }] }] },
    },
  ],
};
const volumesWith = (changes: object) => ({ holdings: [], unlocated: [], restricted: [], nodes: [], ...changes });

describe("the deletion of downstream machines", () => {
  const silent = { volumes: null };
  const [allowA, delegating] = [{ allowDataLoss: ["downstream/media/a"] }, { ...silent, requireReady: false }];
  const onlyCopy =
    /^refused: `up` will not delete machines of the cluster media \(new image\): a: it has the only copy of shop\/db/;
  table(
    "has a verdict:",
    async ({ deletions = [replaced(a, b)], volumes = {}, ...settings }) => {
      const read = async () =>
        volumes ? { isKnown: true, value: volumesWith(volumes) } : { isKnown: false, reason: "timeout" };
      const { kind, setting, losesData, text } = await machineDeletionVerdict("media", deletions, read, settings);
      return [kind, setting && ` by ${setting}`, losesData && " with a loss", text && `: ${text}`]
        .filter(Boolean)
        .join("");
    },
    [
      ["machines without data go", {}, "allowed"],
      [
        "one that was never a node needs no answer",
        { ...silent, deletions: [replaced(machine("a", { node: undefined }))] },
        "allowed",
      ],
      [
        "it is not named beside a node",
        { ...silent, deletions: [replaced(a, machine("b", { node: undefined }))] },
        /^unknown: .*`allowDataLoss: \[downstream\/media\/a\]`$/,
      ],
      ["the only copy stays", { volumes: { holdings: [local] }, deletions: [replaced(a, b), removed(1, c)] }, onlyCopy],
      ["it stays without `requireReady`", { volumes: { holdings: [local] }, requireReady: false }, onlyCopy],
      [
        "the hint has the entry",
        { volumes: { holdings: [local] } },
        /for its volumes, use `[^`]*`; to delete .* `allowDataLoss: \[downstream\/media\/a\]`$/,
      ],
      [
        "that entry allows the loss",
        { volumes: { holdings: [local] }, ...allowA },
        /^overridden by allowDataLoss with a loss: .*their data: a: it has/,
      ],
      [
        "one replica of two can go",
        { volumes: { holdings: [longhorn("a", "b")] }, deletions: [removed(1, a, b)] },
        "allowed",
      ],
      [
        "both cannot",
        { volumes: { holdings: [longhorn("a", "b")] }, deletions: [removed(2, a, b)] },
        /^refused: .*without b, .*move it; .*use `[^`]*`; to delete/,
      ],
      [
        "nor can they from two pools",
        { volumes: { holdings: [longhorn("a", "b")] }, deletions: [removed(1, a), removed(1, b)] },
        /^refused/,
      ],
      [
        "the user can choose workers",
        { volumes: { holdings: [local] }, deletions: [replaced(c), removed(1, a, b)] },
        /to choose the workers that are deleted, run `[^`]*annotate/,
      ],
      [
        "but no control plane",
        { volumes: { holdings: [local] }, deletions: [removed(1, { ...a, controlPlane: true }, b)] },
        /use `[^`]*`; to delete/,
      ],
      ["a rollout waits for Longhorn", { volumes: { holdings: [longhorn("a", "b")], blocksDrains: true } }, "allowed"],
      [
        "only with its drain policy",
        { volumes: { holdings: [longhorn("a", "b")] } },
        /^refused: .*set Longhorn's node-drain-policy/,
      ],
      [
        "and only with a second replica",
        { volumes: { holdings: [longhorn("a")], blocksDrains: true } },
        /^refused: (?!.*drain-policy).*two healthy replicas/,
      ],
      [
        "a control plane does not wait",
        {
          volumes: { holdings: [longhorn("a", "b")], blocksDrains: true },
          deletions: [replaced({ ...a, controlPlane: true }, b)],
        },
        /^refused/,
      ],
      [
        "a removal does not wait",
        { volumes: { holdings: [longhorn("a", "b")], blocksDrains: true }, deletions: [removed(2, a, b)] },
        /^refused/,
      ],
      [
        "another driver does not wait",
        { volumes: { holdings: [holding("ceph", "a", "b")], blocksDrains: true } },
        /^refused: .*move it/,
      ],
      [
        "the last node for a volume stays",
        { volumes: onHost, deletions: [removed(1, a)] },
        /^refused: .*\(fewer workers\): no node could use .*; for its volumes, use/,
      ],
      [
        "an unknown driver is refused",
        { volumes: { unlocated: [{ label: "shop/db", driver: "nfs" }] } },
        /^refused: .*cannot tell/,
      ],
      [
        "a trusted one is noted",
        { volumes: { unlocated: [{ label: "shop/db", driver: "nfs" }] }, trustedVolumeDrivers: ["nfs"] },
        /^overridden by rollout.trustedVolumeDrivers: /,
      ],
      [
        "unknown volumes stay",
        silent,
        /^unknown: .*cannot check which volumes are on a, b \(timeout\); start its VMs.*requireReady: false/,
      ],
      [
        "the management cluster can check them",
        delegating,
        /^overridden by rollout.requireReady: .*the Deployment media-machines/,
      ],
      [
        "while others are lost",
        { ...delegating, ...allowA },
        /^overridden by rollout.requireReady with a loss: .* are on b /,
      ],
      ["if one machine is ready", { ...delegating, deletions: [replaced(a, { ...b, ready: false })] }, /^overridden/],
      [
        "not if none is",
        { ...delegating, deletions: [replaced({ ...a, ready: false })] },
        /^unknown: .* from this computer; to deploy/,
      ],
      [
        "not if one lacks the hook",
        { ...delegating, deletions: [replaced(a, { ...b, hasLastCopyHook: false })] },
        /^unknown/,
      ],
      [
        "their loss can be allowed",
        { ...silent, ...allowA, deletions: [replaced(a)] },
        /^overridden by allowDataLoss with a loss/,
      ],
    ],
  );

  table("is described", (deletion) => describeMachineDeletion("media", deletion), [
    ["as a rollout", replaced(a, b), "the cluster media replaces machines, one at a time: a, b (new image)"],
    ["as a removal of all", removed(2, a, b), "the cluster media deletes machines: a, b (fewer workers)"],
    ["as a removal of some", removed(1, a, b), "the cluster media deletes machines: 1 of a, b (fewer workers)"],
  ]);

  const down = {
    deletions: [],
    updatesWorkers: true,
    awaited: ["workers"],
    machines: [machine("cp", { controlPlane: true, ready: false })],
  };
  table(
    "is checked before the first change:",
    async ({ volumes = {}, machines = [a, b], ...request }) => {
      const seen: string[] = [];
      const answer = async (value: object) => (volumes ? value : Promise.reject(new Error("timeout")));
      const view = {
        machines: async () => machines,
        volumes: () => answer(volumesWith(volumes)),
        budgets: () => answer([]).finally(() => seen.push("budgets")),
      };
      const log = (text: string) => seen.push(text);
      const verdict = await runPreflight(view, {
        cluster: "media",
        deletions: [replaced(a)],
        awaited: [],
        templateHosts: [],
        log,
        ...request,
      });
      return [...lines(verdict), ...seen];
    },
    [
      ["reads the budgets of a cluster that answers", { isEarly: true }, ["budgets"]],
      ["its data stays", { volumes: { holdings: [local] }, isEarly: true }, /^refused: .*only copy/],
      [
        "a volume on one host gets a warning",
        { volumes: onHost },
        /^in the cluster media, the pods of shop\/db only start again/,
      ],
      ["a silent one stops an update", { ...silent, isEarly: true }, /^refused: [^\n]*timeout[^\n]*$/],
      ["it is only unknown in a preview", silent, /^unknown: [^\n]*$/],
      [
        "a wait for one that is down is refused",
        { ...silent, ...down },
        /^refused: `up` would wait for the cluster media/,
      ],
    ],
  );
});
