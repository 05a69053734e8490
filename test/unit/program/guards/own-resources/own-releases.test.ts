import childProcess from "node:child_process";
import { gzipSync } from "node:zlib";
import { upgradeProblem, valuesOf } from "../../../../../src/program/guards/own-resources/own-releases.ts";
import { toolReplies } from "../../../../support/guards.ts";
import { processOf, replaceTools } from "../../../../support/processes.ts";
import { table } from "../../../../support/tables.ts";

describe("the upgrade of a Helm release in the user's program", () => {
  const replies = toolReplies();
  const release = { name: "shop", namespace: "shop" };
  const ofRelease = { "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "shop" };
  const keep = { annotations: { "helm.sh/resource-policy": "keep" } };
  const object = (apiVersion: string, kind: string, name: string, more = {}, spec = {}) => ({
    ...{ apiVersion, kind, spec },
    metadata: { name, namespace: "shop", labels: {}, annotations: {}, ...more },
  });
  const claim = (name: string, more = {}) => object("v1", "PersistentVolumeClaim", name, more);
  const set = (name: string, spec = {}) =>
    object("apps/v1", "StatefulSet", name, {}, { volumeClaimTemplates: [{ metadata: { name: "data" } }], ...spec });
  const definition = object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "carts.example.com", {
    namespace: undefined,
    annotations: ofRelease,
  });
  const ofSet = { previous: [set("db")], name: "data-db-0" };

  table(
    "is checked",
    async ({ previous = [claim("data")], name = "data", live = {}, phase = "Bound", objects = [], ...rest }) => {
      const manifest = previous.map((each) => `---\n${JSON.stringify(each)}\n`).join("");
      const record = Buffer.from(gzipSync(JSON.stringify({ manifest })).toString("base64")).toString("base64");
      const metadata = { name: "sh.helm.release.v1.shop.v1", labels: { status: "deployed", version: "1" } };
      const bound = { ...claim(name, { annotations: ofRelease, ...live }), status: { phase } };
      replies.set(/get secrets/, previous.length > 0 ? [{ metadata, data: { release: record } }] : []);
      replies.set(/get --filename/, { kind: "List", items: [...previous, bound] });
      replies.set(/get persistentvolumeclaims/, rest.claims ?? [bound]);
      replies.set(/get carts/, rest.instances ?? []);
      replies.set(/--dry-run/, "");
      const events: string[] = [];
      const { spawn } = childProcess;
      const restore = replaceTools((program, args, options) => {
        if (!args.includes("patch")) return spawn(program, args, options);
        events.push(`patch ${name}`);
        return processOf({ code: 0, stdout: "", stderr: "" });
      }, /kubectl$/);
      const render = async () => {
        if (rest.error) throw new Error(rest.error);
        return { objects, doubt: rest.doubt };
      };
      const warn = (text: string, { verdict, effects } = {}) =>
        events.push(rest.showsMeaning ? `${verdict.kind} by ${verdict.setting}: [${effects}]` : `warning: ${text}`);
      const upgrade = {
        kubeconfig: "text",
        release,
        render,
        warn,
        allowDataLoss: rest.allowed ?? [],
        isPreview: rest.isPreview,
      };
      const problem = await upgradeProblem(upgrade).finally(restore);
      return problem ? [...events, `refused: ${problem}`] : events;
    },
    [
      [
        "and refused if it renames a PVC",
        { objects: [claim("files")] },
        /^refused: the upgrade of Helm release shop deletes PersistentVolumeClaim shop\/data: 1 claim would lose its volume: shop\/data; to keep the data, first run `.*kubectl annotate persistentvolumeclaim data --namespace shop helm.sh\/resource-policy=keep`, or revert the change; or permanently delete the data with `allowDataLoss: \[release\/shop\/persistentvolumeclaim\/data\]`$/,
      ],
      [
        "and refused if the PVC becomes a hook",
        { objects: [claim("data", { annotations: { "helm.sh/hook": "post-install" } })] },
        /^refused: /,
      ],
      [
        "and refused if it deletes a CRD that has instances",
        { previous: [definition], instances: [object("example.com/v1", "Cart", "mine")] },
        /^refused: .* deletes CustomResourceDefinition carts.example.com.*shop\/mine/,
      ],
      ["and allowed if that CRD has none", { previous: [definition] }, []],
      ["and refused despite a doubt", { doubt: "it looks up objects" }, /^refused: [^\n]*$/],
      ["and allowed if the PVC stays", { objects: [claim("data")] }, []],
      ["and allowed if Helm keeps the PVC", { live: keep }, []],
      ["and allowed if the PVC is not bound", { phase: "Pending" }, []],
      ["and allowed if the user has deleted the PVC", { live: { deletionTimestamp: "2026-01-01T00:00:00Z" } }, []],
      [
        "and refused if a StatefulSet starts empty",
        { ...ofSet, objects: [set("store")] },
        [
          "refused: after the upgrade of Helm release shop, no pod uses the PVC shop/data-db-0, which has the data of StatefulSet db; keep the earlier names and volumes in the values, or name the PVC there, often as `existingClaim`; or start without this data with `allowDataLoss: [release/shop/persistentvolumeclaim/data-db-0]`",
        ],
      ],
      [
        "with a warning if the stack file allows that",
        { ...ofSet, objects: [set("store")], allowed: ["release/shop/persistentvolumeclaim/data-db-0"] },
        /^warning: after the upgrade [^\n]*$/,
      ],
      ["with a warning if a StatefulSet is only removed", ofSet, /^warning: after the upgrade [^\n]*$/],
      [
        "with a warning if the stack file allows the deletion of a PVC",
        { allowed: ["release/shop/persistentvolumeclaim/data"] },
        /^warning: the upgrade of Helm release shop deletes [^\n]*$/,
      ],
      ["and refused if it allows that for an add-on", { allowed: ["shop/persistentvolumeclaim/data"] }, /^refused: /],
      ["and allowed if the StatefulSet stays", { ...ofSet, objects: [set("db")] }, []],
      [
        "and reports an allowed deletion as a loss of data",
        { allowed: ["release/shop/persistentvolumeclaim/data"], showsMeaning: true },
        ["overridden by allowDataLoss: [data-loss]"],
      ],
      [
        "and reports an allowed empty start without a loss of data",
        {
          ...ofSet,
          objects: [set("store")],
          allowed: ["release/shop/persistentvolumeclaim/data-db-0"],
          showsMeaning: true,
        },
        ["overridden by allowDataLoss: []"],
      ],
      [
        "and refused if a StatefulSet deletes its PVC",
        { ...ofSet, previous: [set("db", { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } })] },
        /^refused: .* deletes StatefulSet shop\/db: 1 claim/,
      ],
      [
        "and refused if a scale-down deletes a PVC",
        {
          ...ofSet,
          objects: [set("db", { replicas: 0, persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" } })],
        },
        /^refused: .* scales down StatefulSet shop\/db: 1 claim/,
      ],
      ["or protects the PVC", { error: "no chart" }, /^warning: .* is not checked: no chart; .*\npatch data$/],
      ["or protects it in doubt", { objects: [claim("data")], doubt: "unsure" }, /checked: unsure; .*\npatch data$/],
      ["but changes nothing in a preview", { error: "no chart", isPreview: true }, /^warning: [^\n]*$/],
      ["without its chart if it has no data", { error: "no chart", phase: "Pending" }, []],
      ["without its chart if it is not installed", { error: "no chart", previous: [] }, []],
      ["and fails without an answer", { claims: new Error("connection refused") }, /^error: cannot check which data/],
    ],
  );

  table("has the values", (inputs) => valuesOf(inputs, { a: 1 }), [
    ["of the program", { values: { b: 2 } }, { b: 2 }],
    ["of the last revision, if the program has none", {}, { a: 1 }],
    ["that are unknown, with reuseValues", { values: { b: 2 }, reuseValues: true }, /^error: it reuses/],
    ["of the chart, with resetValues", { resetValues: true, reuseValues: true }, {}],
  ]);
});
