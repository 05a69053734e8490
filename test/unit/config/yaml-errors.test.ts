import assert from "node:assert/strict";
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readConfig } from "../../../src/cli/access/config-file.ts";
import { checkFile } from "../../../src/config/check-file.ts";
import { checkCluster } from "../../../src/config/check-value.ts";
import { parseManifests } from "../../../src/config/manifest-files.ts";
import { withPatchesRead } from "../../../src/config/patch-sources.ts";
import { describe as sentence } from "../../../src/config/problems.ts";
import { parseStackYaml } from "../../../src/config/stack-yaml.ts";
import { readYaml } from "../../../src/config/yaml-text.ts";
import { parseDocuments } from "../../../src/talos/config/configuration-diff.ts";

describe("an unquoted password that is not valid YAML", () => {
  const starts = [..."*&!|>%@`\"'{}[],?", "!!", "!<", "| ", '"\\U', "a: "];
  const texts = starts.flatMap((start) =>
    ["", '"', "!x", ".x"].map((end) => `config:\n  password: ${start}Hunter2${end}\n`),
  );
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-yaml-"));
  });
  after(() => rmSync(folder, { recursive: true }));

  it("is not shown if the space after its colon is missing", () => {
    for (const machine of ["{ password:Hunter2 }", "{ apiToken=Hunter2 }", "password:*Hunter2"]) {
      const { content } = readYaml(`id: 1\nrelease: stable\nmachine: ${machine}`);
      const text = checkCluster(content, "Pulumi.sol.yaml", "sol").problems.map(sentence).join();
      assert.ok(/\[secret\]|must be keys and values$/.test(text) && !text.includes("Hunt"), text);
    }
  });

  it("is not shown if its colon is missing", () => {
    const places = [
      "machine: @",
      "machine: user a @",
      "machine: { @ }",
      "machine: { @, @ }",
      "addons: [@]",
      "after: { @ }",
    ];
    for (const line of ["password Hunter2", 'apiToken = "Hunter2"', `password ${"Hunter2".repeat(20)}`]) {
      for (const place of [...places.map((each) => `  ${each}`), "orrery:@:"]) {
        const file = join(folder, "Pulumi.sol.yaml");
        writeFileSync(
          file,
          `config:\n  orrery:cluster:\n    id: 1\n    release: stable\n  ${place.replaceAll("@", line)}`,
        );
        const text = checkFile(file, "Pulumi.sol.yaml").problems.map(sentence).join();
        assert.ok(/secret|must be keys and values$/.test(text) && !text.includes("Hunt"), text);
      }
    }
  });

  it("is one secret in plain text if it contains commas, and the keys after it are still checked", () => {
    const problemsOf = (line: string) => {
      const file = join(folder, "Pulumi.sol.yaml");
      writeFileSync(file, `config:\n  orrery:cluster:\n    id: 1\n    release: stable\n    ${line}`);
      return checkFile(file, "Pulumi.sol.yaml").problems.map(({ path, message }) => `${path}: ${message}`);
    };
    for (const password of ["ab,Hunter2", "12,Hunter2", "ab,34,Hunter2", "ab, Hunter2"]) {
      assert.deepEqual(problemsOf(`machine: { registryCredentials: { a: { password: ${password}, username: b } } }`), [
        "orrery:cluster.machine.registryCredentials.a.password: is a secret in plain text",
      ]);
    }
    assert.deepEqual(
      problemsOf(`machine: { registryCredentials: { a: { username: b,c, password: '\${secret:a}' } } }`),
      ["orrery:cluster.machine.registryCredentials.a.c: unknown key"],
    );
  });

  it("is not assumed in a valid file with a number and a key without a value", () => {
    const file = join(folder, "Pulumi.sol.yaml");
    const addons = "addons: { a: { values: { token: 5, debug } } }";
    writeFileSync(file, `config:\n  orrery:cluster:\n    id: 1\n    release: stable\n    ${addons}`);
    const { cluster, problems } = checkFile(file, "Pulumi.sol.yaml");
    assert.deepEqual([problems, cluster?.addons.a.values], [[], { token: 5, debug: null }]);
    appendFileSync(file, "\n    typo: 1");
    assert.deepEqual(
      checkFile(file, "Pulumi.sol.yaml").problems.map(({ path }) => path),
      ["orrery:cluster.typo"],
    );
  });

  it("does not make an invalid file valid when its parts are joined", () => {
    const file = join(folder, "Pulumi.sol.yaml");
    const machine = "machine: { patches: [{ machine: { token: ab, << } }] }";
    writeFileSync(file, `config:\n  orrery:cluster:\n    id: 1\n    release: stable\n    ${machine}`);
    assert.match(checkFile(file, "Pulumi.sol.yaml").problems.map(sentence).join(), /Merge sources must be maps/);
  });

  const readers: Record<string, (text: string) => unknown> = {
    "a stack file": (text) => readYaml(text).problems,
    "the copy of a stack file": (text) => void parseStackYaml(text),
    "a patch": (text) => withPatchesRead({ machine: { patches: [text] } }, () => ({})).problems,
    "a manifest": (text) => parseManifests(text, "app.yaml").problem,
    "a machine configuration": (text) => void parseDocuments(text),
    "a kubeconfig": (text) => {
      writeFileSync(join(folder, "config"), text);
      readConfig(join(folder, "config"));
    },
  };
  for (const [what, read] of Object.entries(readers)) {
    it(`is not in the error about ${what}`, async () => {
      const messages = await Promise.all(
        texts.map((text) => Promise.resolve(text).then(read).then(JSON.stringify, String)),
      );
      assert.match(messages.join(), /YAML/);
      assert.deepEqual(
        messages.filter((message) => message?.includes("Hunt")),
        [],
      );
    });
  }
});
