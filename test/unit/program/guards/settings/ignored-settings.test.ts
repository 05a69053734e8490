import assert from "node:assert/strict";
import { environmentProblems, usesEsc } from "../../../../../src/cli/engine/stack-secrets.ts";
import { withoutSecrets } from "../../../../../src/cli/engine/work-copy.ts";
import { ignoredSettings } from "../../../../../src/program/guards/settings/ignored-settings.ts";
import { testShared } from "../../../../support/site.ts";

describe("settings that only Pulumi has", () => {
  const cluster = { id: 102, workers: { wk: { count: 2 } }, mode: 644, day: "2026-01-31", empty: null, list: ["a"] };
  const files = { luna: { "orrery:cluster": cluster }, shared: { "orrery:shared": { tags: {} } } };
  const warningsFor = (config: Record<string, string>) => ignoredSettings("luna", config, (stack) => files[stack]);

  it("are none for the file as Pulumi reads it, secrets and credentials", () => {
    const read = { ...cluster, mode: 420, day: "2026-01-31T00:00:00Z", empty: "" };
    const config = { "orrery:cluster": JSON.stringify(read), "orrery:shared": "{}", "orrery:routerKey": "x" };
    assert.deepEqual(warningsFor({ ...config, "proxmoxve:apiToken": "x", "pulumi:tags": "{}" }), []);
  });

  it("are named by their paths, without their values", () => {
    const merged = { ...cluster, workers: { wk: { count: 3 } }, list: ["a", "b"], owner: "confidential" };
    assert.deepEqual(warningsFor({ "orrery:cluster": JSON.stringify(merged), "orrery:shared": '{"tags":{"a":"b"}}' }), [
      "settings of orrery:cluster from Pulumi ESC or the command line are ignored (workers.wk.count, list, owner); set them in Pulumi.luna.yaml",
      "settings of orrery:shared from Pulumi ESC or the command line are ignored (tags.a); set them in Pulumi.shared.yaml",
    ]);
  });

  it("include a cluster under another namespace, but no own key of that name", () => {
    assert.deepEqual(warningsFor({ "site:cluster": '{"workers":{}}', "site:shared.releases": "a" }), [
      "site:cluster is ignored; Orrery only reads orrery:cluster, so move its settings there",
      "site:shared.releases is ignored; Orrery only reads orrery:shared, so move its settings there",
    ]);
    assert.deepEqual(warningsFor({ "a:cluster": "blue", "b:cluster": "{}", "c:cluster": '{"shards":3}' }), []);
  });

  it("include flat keys and those of providers", () => {
    const warnings = warningsFor({ "orrery:release": "next", "proxmoxve:insecure": "true", "kubernetes:context": "a" });
    assert.deepEqual(
      warnings.map((warning) => warning.split(/[;,]/)[0]),
      ["orrery:release is ignored", "proxmoxve:insecure is ignored", "kubernetes:context is ignored"],
    );
  });
});

describe("credentials of a stack in the Orrery CLI", () => {
  const withEsc = "environment: [proxmox]\nconfig: {}\n";
  const withSecret = "config:\n  proxmoxve:apiToken: { secure: v1 }\n";

  it("replace the environment only if every stack of the run can have them", () => {
    assert.deepEqual(environmentProblems({}, testShared(), [withEsc, withSecret]), []);
    assert.equal(environmentProblems({}, testShared(), [withEsc, "config: {}\n"]).length, 2);
  });

  it("are not opened in the lab", () => {
    assert.deepEqual([usesEsc(withEsc), usesEsc(withoutSecrets(withEsc))], [true, false]);
  });
});
