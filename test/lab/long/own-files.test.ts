import assert from "node:assert/strict";
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { referenceTo } from "../../../src/config/secret-text.ts";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { silent, TestSite } from "../support/site.ts";

describe("charts and manifests from the site's folder in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  async function changes(): Promise<string[]> {
    const { ok, stacks } = await site.run("up x", silent, { skipUpToDate: true });
    assert.ok(ok, JSON.stringify(stacks.map(({ failure }) => failure)));
    return (stacks.at(-1)?.changes ?? []).map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`).sort();
  }

  function assertFirstSecret(): void {
    const value = new RegExp(`marked-[0-9a-f]{32}|${btoa("marked")}`);
    // The lab only stores the digests of values.
    assert.match(JSON.stringify(site.world()), /"data":\{"file":"sha256:\w+","key":"sha256:/);
    const state = readFileSync(site.files().find((file) => /stacks\/.*x\.json$/.test(file)) ?? "", "utf8");
    assert.doesNotMatch(state, value);
    const resources: { urn: string; dependencies: string[] }[] = JSON.parse(state).checkpoint.latest.resources;
    const chart = resources.find(({ urn }) => urn.endsWith("::x-shop"));
    assert.match(String(chart?.dependencies), /::x-secret-flux-system-first/);
  }

  it("are deployed, and again when only one of their files changes or is deleted", async () => {
    cpSync(caseFolder("private-charts"), site.folder, { recursive: true });
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "first" } };
    const manifests = [
      { ...secret, stringData: { key: `marked-${referenceTo("a")}` }, data: { file: referenceTo("b") } },
    ];
    site.edit("x", ({ addons }) =>
      Object.assign(addons as object, { "flux-keys": { namespace: "flux-system", manifests } }),
    );
    const created = await changes();
    assertFirstSecret();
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
    site.edit("x", ({ addons }) =>
      Object.assign(addons as object, { "flux-keys": { namespace: "flux-system", manifests: [secret] } }),
    );
    assert.deepEqual(await changes(), ["create x-operator-configmap-a", "update x-flux-keys-secret-first"]);
  });
});
