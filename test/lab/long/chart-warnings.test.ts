import assert from "node:assert/strict";
import { appendFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { TestSite } from "../support/site.ts";

describe("the preview of a change that Kubernetes accepts", () => {
  let site: TestSite;
  afterEach(() => site.remove());

  async function warningsAfter(name: string, values: object): Promise<string> {
    site = new TestSite([]);
    cpSync(caseFolder(name), site.folder, { recursive: true });
    assert.doesNotMatch((await site.succeed("up x")).x.warnings.join(), /chart shop/);
    await site.pass(90);
    site.edit("x", ({ addons }) => Object.assign(addons.shop, { values }));
    // A plain key of the user is not a secret, so its value stays in the warnings.
    appendFileSync(join(site.folder, "Pulumi.x.yaml"), "  orrery:team: shop\n");
    return (await site.succeed("preview x --only")).x.warnings.join("\n");
  }

  it("names pods that Pod Security forbids", async () => {
    assert.match(
      await warningsAfter("pod-security-passes-preview", { hostNetwork: true }),
      /shop\/web will get no new pods.*"baseline:latest".*`podSecurity: privileged` under `addons.shop`/,
    );
  });

  it("refuses to leave the claim of a renamed StatefulSet behind", async () => {
    await assert.rejects(
      warningsAfter("renamed-statefulset-starts-empty", { name: "db-primary" }),
      /no pod uses the PVC shop\/data-db-0.*nothing was changed/,
    );
  });
});
