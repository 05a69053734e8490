import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { parse, stringify } from "yaml";
import { secretInputs } from "../../../../components/secrets/secret-references.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { downstreamKeyProblems } from "../../../../src/features/downstream/plan/downstream-keys.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { whenKnown } from "../../../../src/operations/hooks/hooks.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { encodingProblems, expectedSecrets, missingSecrets } from "../../../../src/program/plan/secrets.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { caseFolder } from "../../program/plan/cases.ts";

const [a, b] = ["a", "b"].map(referenceTo);
const secret = {
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "first-login" },
  stringData: { user: "robot", password: a, json: `{"password":"${a}"}` },
  data: { binary: b },
};

describe("a Secret in manifests", () => {
  let folder = "";
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-own-"));
    cpSync(caseFolder("private-charts"), folder, { recursive: true });
  });
  after(() => rmSync(folder, { recursive: true }));

  function plan(keys: object, others = {}) {
    const file = parse(readFileSync(join(folder, "Pulumi.x.yaml"), "utf8"));
    file.config["orrery:cluster"].addons = { keys: { manifests: [secret], ...keys }, ...others };
    writeFileSync(join(folder, "Pulumi.x.yaml"), stringify(file));
    return planCluster("x", readStackFiles(folder));
  }

  for (const delivery of ["argocd", "flux", "sveltos"]) {
    it(`stays with Pulumi and out of Git with ${delivery}`, () => {
      const settings = delivery === "sveltos" ? {} : { repository: { url: "https://git.example.net/clusters.git" } };
      const { facts, addons } = plan({ delivery }, { [delivery]: { settings } });
      const { secrets, objects } = addons.find(({ name }) => name === "keys");
      assert.deepEqual([secrets.map(({ name }) => name), objects], [["first-login"], []]);
      assert.doesNotMatch(JSON.stringify(repositoryPart(facts, addons, undefined, [])), /first-login/);
    });
  }

  it("requires each of its keys, unless another tool creates it", () => {
    const expected = expectedSecrets(plan({}));
    const paths = (problems: { path: string }[]) => problems.map(({ path }) => path).sort();
    assert.deepEqual(paths(missingSecrets(expected, "x", [])), ["orrery:a", "orrery:b"]);
    assert.deepEqual(paths(encodingProblems(expected, "x", () => "plain text!")), ["orrery:b"]);
    assert.deepEqual(
      encodingProblems(expected, "x", () => "YWJj\nZA==\n"),
      [],
    );
    assert.deepEqual(expectedSecrets(plan({ existingSecrets: true })), []);
  });

  it("gets the values as secrets", async () => {
    const [expected] = plan({}).addons.find(({ name }) => name === "keys").secrets;
    const { data, stringData } = secretInputs(expected, { a: pulumi.output('$&"'), b: pulumi.output("YWJj\nZA==\n") });
    assert.deepEqual(await whenKnown(stringData), { user: "robot", password: '$&"', json: '{"password":"$&\\""}' });
    assert.deepEqual(await whenKnown(data), { binary: "YWJjZA==" });
    assert.deepEqual(await Promise.all([data, stringData].map(pulumi.isSecret)), [true, true]);
  });

  for (const [changes, message] of [
    [{ stringData: { password: "hunter2" } }, /stringData.password:? is a secret in plain text/],
    [{ stringData: { key: "AGE-SECRET-KEY-hunter2" } }, /stringData.key:? is a secret in plain text/],
    [{ data: { other: "hunter2=" } }, /data.other:? must be a single reference/],
    [{ stringData: { port: 5432 } }, /stringData.port:? must be text/],
    [{ stringdata: {} }, /stringdata:? is not a field of a Secret/],
    [{ metadata: { name: "a", labels: { a } } }, /labels.a:? cannot refer to a secret/],
    [{ metadata: { name: "a", namespace: "later" } }, /none of them has its namespace later/],
  ]) {
    it(`is refused in the stack file and in its own file: ${message.source}`, () => {
      writeFileSync(join(folder, "secret.yaml"), stringify({ ...secret, ...changes }));
      for (const entry of [{ ...secret, ...changes }, "@secret.yaml"]) {
        const lines = problemLines(() => plan({ manifests: [entry] }));
        assert.equal(lines.length, 1, lines.join("\n"));
        assert.match(lines[0], message);
        assert.doesNotMatch(lines[0], /hunter2/);
      }
    });
  }

  it("is refused in a file of a downstream cluster", () => {
    const keys = { manifests: ["@a.yaml"], manifestFiles: { "@a.yaml": [secret] } };
    const [{ message }] = downstreamKeyProblems({ addons: { keys } }, []);
    assert.match(message, /^Secret first-login in a.yaml cannot refer to a secret, because the add-ons of downstream/);
  });
});
