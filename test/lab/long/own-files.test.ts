import assert from "node:assert/strict";
import { appendFileSync, cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, it } from "mocha";
import { caseFolder } from "../../unit/stacks/plan/cases.ts";
import { silent, TestSite } from "../support/site.ts";

describe("charts and manifests from the site's folder in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  async function changes(): Promise<string[]> {
    const { ok, stacks } = await site.run("up x", silent, { skipUpToDate: true });
    assert.ok(ok, JSON.stringify(stacks.map(({ failure }) => failure)));
    return (stacks.at(-1)?.changes ?? []).map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`).sort();
  }

  it("are deployed, and again when only one of their files changes or is deleted", async () => {
    cpSync(caseFolder("private-charts"), site.folder, { recursive: true });
    const created = await changes();
    for (const name of ["shop", "local", "operator-widget-first"])
      assert.ok(created.includes(`create x-${name}`), name);
    assert.deepEqual(await changes(), []);

    const template = join(site.folder, "charts/local/templates/more.yaml");
    writeFileSync(template, "# empty\n");
    assert.deepEqual(await changes(), ["update x-local"]);
    rmSync(template);
    assert.deepEqual(await changes(), ["update x-local"]);
    appendFileSync(
      join(site.folder, "manifests/app.yaml"),
      "---\n{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }\n",
    );
    assert.deepEqual(await changes(), ["create x-operator-configmap-a"]);
  });
});
