import { placementProblem } from "../../../../src/operations/observed/pod-placement.ts";
import { idleAddonFindings } from "../../../../src/operations/pending-settings/idle-addons.ts";
import { table } from "../../../support/tables.ts";

const taint = { key: "gpu", value: "yes", effect: "NoSchedule" };
const node = (labels = {}, ...taints) => ({ name: "wk01", labels, taints });
const requiring = (...terms) => ({
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } } },
});
const rack = (name) => ({ matchExpressions: [{ key: "rack", operator: "In", values: [name] }] });
const named = (name, operator = "In") =>
  requiring({ matchFields: [{ key: "metadata.name", operator, values: [name] }] });
const tainted = (toleration) => [{ tolerations: [toleration] }, [node({}, taint)]];
const blocked = /^each node that its pods select has a taint that they don't tolerate \(gpu\)$/;

table("src/operations/observed: why a pod fits no node", ([pod, nodes]) => placementProblem(pod, nodes)?.reason, [
  ["a pod without a selector fits", [{}, [node()]], undefined],
  ["no nodes give no reason", [{ nodeSelector: { rack: "a" } }, []], undefined],
  ["one matching node is enough", [{ nodeSelector: { rack: "a" } }, [node(), node({ rack: "a" })]], undefined],
  [
    "another value",
    [{ nodeSelector: { rack: "a" } }, [node({ rack: "b" })]],
    "its pods need a node with rack=a, and there is none",
  ],
  ["one term of an affinity is enough", [requiring(rack("a"), rack("b")), [node({ rack: "b" })]], undefined],
  ["no term matches", [requiring(rack("a"), rack("b")), [node()]], /with rack=a, or rack=b,/],
  [
    "the selector and the affinity must match the same node",
    [{ nodeSelector: { ssd: "" }, ...requiring(rack("a")) }, [node({ ssd: "" }), node({ rack: "a" })]],
    /with ssd= and rack=a,/,
  ],
  ["the name of a node", [named("wk01"), [node()]], undefined],
  ["the name of no node", [named("wk02"), [node()]], /with metadata.name=wk02,/],
  ["the only node is excluded by its name", [named("wk01", "NotIn"), [node()]], /with metadata.name NotIn wk01,/],
  ["a taint on the named node", [named("wk01"), [node({}, taint), { ...node(), name: "wk02" }]], blocked],
  ["a taint on the selected node", [{ nodeSelector: { rack: "a" } }, [node(), node({ rack: "a" }, taint)]], blocked],
  ["a taint on one of two nodes", [{}, [node(), node({}, taint)]], undefined],
  ["a taint that only prefers", [{}, [node({}, { ...taint, effect: "PreferNoSchedule" })]], undefined],
  ["a node that is down", [{}, [node({}, { ...taint, key: "node.kubernetes.io/unreachable" })]], undefined],
  ["a toleration of the value", tainted(taint), undefined],
  ["a toleration of the key", tainted({ key: "gpu", operator: "Exists" }), undefined],
  ["a toleration of everything", tainted({ operator: "Exists" }), undefined],
  ["a toleration of another key", tainted({ ...taint, key: "ssd" }), blocked],
  ["a toleration of another value", tainted({ ...taint, value: "no" }), blocked],
  ["a toleration of another effect", tainted({ ...taint, effect: "NoExecute" }), blocked],
]);

const ofHelm = { annotations: { "meta.helm.sh/release-name": "plugin", "meta.helm.sh/release-namespace": "devices" } };
const ofOperator = { ownerReferences: [{ kind: "GpuDevicePlugin", name: "gpu" }] };
const set = (metadata, desiredNumberScheduled = 0, nodeSelector: object = { gpu: "true" }) => ({
  metadata: { name: "agent", namespace: "devices", ...metadata },
  spec: { template: { spec: { nodeSelector } } },
  status: { desiredNumberScheduled },
});

async function idle(sets) {
  const list = async (type) => (type === "nodes" ? [{ metadata: { name: "wk01" } }] : sets);
  const objects = [{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "usb", namespace: "kube-system" } }];
  const addons = [
    { name: "plugin", namespace: "devices" },
    { name: "usb", namespace: "kube-system", objects },
  ];
  return (await idleAddonFindings({ list, stack: "luna" }, addons)).map(({ addon, reason }) => `${addon}: ${reason}`);
}

table("src/operations/pending-settings: add-ons that run on no node", idle, [
  [
    "the DaemonSet of a chart",
    [set(ofHelm)],
    ["plugin: DaemonSet agent runs on no node: its pods need a node with gpu=true, and there is none"],
  ],
  ["that of an operator", [set(ofOperator)], /^plugin: /],
  ["that of a manifest", [set({ name: "usb", namespace: "kube-system" })], /^usb: DaemonSet usb /],
  ["not that of the user", [set({}), set({ ...ofOperator, namespace: "kube-system" })], []],
  ["not a spare one", [set(ofHelm), set(ofHelm, 1)], []],
  ["not one that the controller has yet to count", [set(ofHelm), set(ofHelm, 0, {})], []],
]);
