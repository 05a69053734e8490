import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { isOutdated } from "../../../../../src/features/downstream/operations/kept-secrets.ts";
import { changedSourceWarnings } from "../../../../../src/features/downstream/resources/services/changed-source.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { fleet } from "../../../../support/fleet.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("a changed password of a downstream add-on", () => {
  const kubectl = fakeKubectl();
  const keptWith = (more = {}) => {
    const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases };
    const clusters = { media: { id: 1, addons: { seaweedfs: true }, ...more } };
    const sol = testCluster(platformConfig({ clusters, provided: ["default-storage-class"] }));
    return planCluster("sol", { shared, clusters: { sol } }).downstream.services.kept ?? [];
  };
  const content = (values) => ({
    data: Object.fromEntries(Object.entries(values).map(([key, text]) => [key, btoa(text)])),
  });

  it("causes a warning with the steps, unless the cluster gets the value itself", async () => {
    const kept = keptWith();
    const warned = (value) =>
      changedSourceWarnings({ oldInputs: content({ value: "old" }), newInputs: content({ value }) }, kept);
    assert.match((await warned("new"))[0], /^add-on media\/seaweedfs keeps .*orrery:downstream.*kubectl delete secret/);
    assert.deepEqual(await warned("old"), []);
    assert.deepEqual(keptWith({ sharedSecrets: kept.map(({ source }) => source.configKey) }), []);
  });

  it("is drift until the Secret is replaced", async () => {
    const [{ secret, source }] = keptWith();
    const derivedFrom = (value) => {
      const digest = createHash("sha256").update(`media:${value}`).digest("hex");
      const texts = Object.entries(secret.keys).map(([key, text]) => [key, text.replaceAll("{value}", digest)]);
      return JSON.stringify(content(Object.fromEntries(texts)));
    };
    const check = (live) => {
      kubectl.respond = (command) =>
        command.includes(source.namespace) ? JSON.stringify(content({ value: "new" })) : live;
      return isOutdated({ management: "a", downstream: "b" }, "media", secret, source);
    };
    assert.equal(await check(derivedFrom("old")), true);
    assert.equal(await check(""), false);
    assert.equal(await check(derivedFrom("new")), false);
    await assert.rejects(check(new Error("error: the server is down")), /the server is down/);
  });
});
