import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, it } from "mocha";
import { checkRelease } from "../../../../stacks/charts/check-release.ts";
import { checkOffline } from "../../../../stacks/charts/offline-check.ts";
import { releaseWith } from "../../../support/chart-releases.ts";
import { toolReplies } from "../../../support/guards.ts";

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

  it("refuses a dropped claim without the cluster", async () => {
    const release = releaseWith(folder, { "templates/a.yaml": claim }, { cluster: "dev", values: { name: "new" } });
    const from = (name: string) => checkOffline(release, { version: "1.0.0", values: { name } }, context);
    assert.deepEqual(await from("new"), []);
    assert.match((await from("old"))[0].text, /allowDataLoss: \[downstream\/dev\/shop\/persistentvolumeclaim\/old\]/);
  });
});
