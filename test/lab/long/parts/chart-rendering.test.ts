import assert from "node:assert/strict";
import childProcess from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { settled } from "../../../../src/program/guards/charts/api-rejections.ts";
import { CheckMemory } from "../../../../src/program/guards/charts/check-memory.ts";
import { checkRelease } from "../../../../src/program/guards/charts/check-release.ts";
import { checkOffline } from "../../../../src/program/guards/charts/offline-check.ts";
import { findHelm } from "../../../../src/util/helm.ts";
import { releaseWith } from "../../../support/chart-releases.ts";
import { toolReplies } from "../../../support/guards.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";

describe("the check of a release with the real Helm", () => {
  const replies = toolReplies();
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  after(() => rmSync(folder, { recursive: true }));
  const context = { stack: "x", folder, secrets: { key: "hunter2" }, allowDataLoss: [], reach: async () => undefined };
  const check = (template: string, changes = {}, files = {}, more = {}) =>
    checkRelease(releaseWith(folder, { "templates/a.yaml": template, ...files }, changes), { ...context, ...more });
  const claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: {{ .Values.name }}";

  it("names the key of a value that the schema rejects, before the cluster exists", async () => {
    const schema = JSON.stringify({ properties: { webhook: { additionalProperties: false } } });
    const { findings } = await check("", { values: { webhook: { replicas: 2 } } }, { "values.schema.json": schema });
    assert.match(
      findings[0].text,
      /^Pulumi.x.yaml: orrery:cluster.addons.shop.values.webhook: .*'replicas' not allowed/,
    );
  });

  it("refuses a failing template without showing its secret", async () => {
    const { findings } = await check("{{ fail (b64enc .Values.key) }}", { values: { key: `\${secret:key}` } });
    assert.match(findings[0].text, /Helm cannot render chart shop 1.0.0: .*a.yaml.*: \[secret\]/);
  });

  it("hides the part of a secret that the parser quotes", async () => {
    const secrets = { key: "*hunter2" };
    const { findings } = await check("a: {{ .Values.key }}", { values: { key: `\${secret:key}` } }, {}, { secrets });
    assert.match(findings[0].text, /unknown anchor \[secret\] referenced/);
  });

  it("only warns about a chart from Git that an earlier release has not recorded", async () => {
    const { findings, isComplete } = await check('{{ fail "a" }}', { source: "git", isUnrecorded: true });
    assert.deepEqual([findings.map(({ kind }) => kind), isComplete], [["unknown"], false]);
  });

  it("only warns about a lookup that the run can satisfy, and about a silent cluster", async () => {
    const helpers = { "templates/_a.tpl": '{{ define "key" }}{{ (lookup "v1" "Secret" "a" "b").data }}{{ end }}' };
    const early = await check('{{ include "key" . | fail }}', {}, helpers);
    const silent = await check(claim, {}, {}, { reach: () => Promise.reject(new Error("no route")) });
    assert.deepEqual([early.findings, early.isComplete, silent.findings, silent.isComplete], [[], false, [], false]);
    assert.equal((await check('{{ fail "a" }}\n{{ include "key" . }}', {}, helpers)).findings.length, 1);
    assert.match(early.changes.unchecked[0], /looks up objects/);
    assert.deepEqual(silent.changes.unchecked, ["the chart was not compared with the cluster: no route"]);
  });

  it("refuses the loss of a claim that Argo CD has applied", async () => {
    const metadata = { name: "old", namespace: "shop" };
    const live = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, status: { phase: "Bound" } };
    replies.set(/get --filename/, live).set(/get persistentvolumeclaims/, [live]);
    const appliedSource = async () => ({ targetRevision: "1.0.0", helm: { valuesObject: { name: "old" } } });
    const reach = async () => ({ kubeconfig: "access", apis: async () => [], appliedSource });
    const { findings } = await check(claim, { application: "shop", values: { name: "new" } }, {}, { reach });
    assert.match(findings[0].text, /1 claim would lose its volume: shop\/old/);
  });

  it("is only repeated after a change, but always asks for the data again", async () => {
    const live = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "old", namespace: "shop" } };
    replies.set(/get --filename/, live);
    const applied = { name: "old" };
    const appliedSource = async () => ({ targetRevision: "1.0.0", helm: { valuesObject: applied } });
    const reach = async () => ({ kubeconfig: "access", apis: async () => [], appliedSource });
    const memory = new CheckMemory();
    let checks = 0;
    const counts = async (name = "new"): Promise<number[]> => {
      const release = releaseWith(folder, { "templates/a.yaml": claim }, { application: "shop", values: { name } });
      const { findings } = await memory.checked(release, { ...context, reach }, (...args) => {
        checks++;
        return checkRelease(...args);
      });
      return [checks, findings.length];
    };
    assert.deepEqual(await counts(), [1, 0]);
    replies.set(/get persistentvolumeclaims/, [{ ...live, status: { phase: "Bound" } }]);
    assert.deepEqual(await counts(), [1, 1]);
    live.metadata.annotations = { "argocd.argoproj.io/sync-options": "Prune=false" };
    assert.deepEqual(await counts(), [2, 0]);
    applied.name = "by-hand";
    assert.deepEqual(await counts(), [3, 0]);
    assert.deepEqual(await counts("other"), [4, 0]);
  });

  describe("of a deployed release", () => {
    const map = (text: string) => `{ apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: { a: "${text}" } }`;
    const reach = async () => ({ kubeconfig: "access", apis: async () => [] });

    /** Answers like Helm 3.19. An interrupted move has hidden the record of the release. */
    function upgrade(answer: { stdout: string; stderr: string }, rendered: string, changes = {}) {
      const release = btoa(gzipSync(JSON.stringify({ manifest: map("old") })).toString("base64"));
      const metadata = { name: "sh.helm.release.v1.shop.v1", labels: { owner: "orrery", status: "deployed" } };
      replies.set(/get secrets(?!.*owner=helm)/, [{ metadata, data: { release } }]);
      replies.set(/get --filename/, {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "a", namespace: "shop" },
      });
      const { spawn } = childProcess;
      const restore = replaceTools((program, args, options) => {
        if (program.endsWith("kubectl")) return spawn(program, args, options);
        const printed = args[0] === "upgrade" ? answer : { stdout: rendered, stderr: "" };
        return processOf({ ...printed, code: printed.stderr ? 1 : 0 });
      }, /(helm|kubectl)$/);
      return check('{{ lookup "v1" "Secret" "a" "b" }}', changes, {}, { reach }).finally(restore);
    }

    before(() => findHelm());

    it("hides what the chart copies from the cluster", async () => {
      const { changes } = await upgrade({ stdout: JSON.stringify({ manifest: map("copied") }), stderr: "" }, map(""));
      assert.deepEqual(changes.objects[0].fields, [{ path: "data.a", after: "[secret]" }]);
    });

    it("refuses a kind that the cluster lacks, unless the run can install it", async () => {
      const stderr =
        'Error: UPGRADE FAILED: no matches for kind "ServiceMonitor" in version "monitoring.coreos.com/v1"';
      const monitor = "{ apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: { name: a } }";
      const counts = async (isAlone: boolean, neighbors: object[] = []) => {
        const check = await upgrade({ stdout: "", stderr }, monitor, { neighbors });
        const others = isAlone ? [] : [{ addon: "other", stage: "chart" }];
        const [{ findings, changes }] = settled([{ ...check, release: releaseWith(folder, {}) }], () => others);
        return [findings.length, changes.unchecked.length];
      };
      assert.deepEqual(await counts(true), [1, 0]);
      assert.deepEqual(await counts(false), [0, 1]);
      assert.deepEqual(
        await counts(true, [{ name: "kube-prometheus-stack", namespace: {}, objectsBefore: [], objects: [] }]),
        [0, 0],
      );
    });
  });

  it("refuses a renamed StatefulSet without the cluster, because it would start on an empty volume", async () => {
    const set =
      "apiVersion: apps/v1\nkind: StatefulSet\nmetadata:\n  name: {{ .Values.name }}\nspec:\n  volumeClaimTemplates: [{ metadata: { name: data } }]";
    const release = releaseWith(folder, { "templates/a.yaml": set }, { values: { name: "new" } });
    const from = (name: string, allowDataLoss: string[] = []) =>
      checkOffline(release, { version: "1.0.0", values: { name } }, { ...context, allowDataLoss });
    assert.deepEqual(await from("new"), []);
    const [{ kind, text }] = await from("old");
    const [, entry = ""] = /allowDataLoss: \[(.*data-old-0)\]/.exec(text) ?? assert.fail(text);
    assert.equal(kind, "refusal");
    assert.ok((await from("old", [entry])).every((each) => each.kind !== "refusal"));
  });

  it("refuses a dropped claim without the cluster", async () => {
    const release = releaseWith(folder, { "templates/a.yaml": claim }, { cluster: "dev", values: { name: "new" } });
    const from = (name: string) => checkOffline(release, { version: "1.0.0", values: { name } }, context);
    assert.deepEqual(await from("new"), []);
    assert.match((await from("old"))[0].text, /allowDataLoss: \[downstream\/dev\/shop\/persistentvolumeclaim\/old\]/);
  });
});
