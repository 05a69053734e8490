import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { parse } from "yaml";
import {
  requireCopiedSecrets,
  secretsIn,
  secretsInEnvironment,
} from "../../../../src/cli/cluster-state/known-secrets.ts";
import { placesOf, shareableText } from "../../../../src/cli/support/stack-text.ts";
import { checkStackFiles } from "../../../../src/config/load.ts";
import { redactor } from "../../../../src/config/redaction.ts";
import { readYaml } from "../../../../src/config/yaml-text.ts";

describe("secrets in a support bundle", () => {
  it("are removed in each encoding, wherever they begin", async () => {
    const secrets = fc.stringMatching(/^[!-~]{12,40}$/);
    const property = fc.property(secrets, fc.stringMatching(/^[a-z]{0,5}$/), (secret, user) => {
      const redact = redactor([secret]);
      for (const text of [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1)]) {
        assert.equal(redact(`before ${text} after`), "before [secret] after");
      }
      assert.match(redact(btoa(`${user}:${secret}\n`)), /^.{0,9}\[secret\].{0,5}$/);
    });
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });

  it("are removed if they overlap, or if only a part occurs", () => {
    assert.equal(redactor(["abcdefgh", "efghijkl"])("abcdefghijkl."), "[secret].");
    const uuid = "5a1e2b3c-0000-4000-8000-123456789abc";
    assert.equal(redactor([`orrery@pve!ci=${uuid}`])(`got ${uuid}`), "got [secret]");
    assert.equal(redactor([btoa("first\nthe-second-long-line\n")])("n1: the-second-long-line"), "n1: [secret]");
  });

  it("are recognized by their form", () => {
    for (const text of [
      "n1: -----BEGIN ED25519 PRIVATE KEY-----\nn1: hunter2\nn1: -----END ED25519 PRIVATE KEY-----",
      "siderolink.api=https://omni.example.net?jointoken=hunter2 pti=on",
      '{"msg":"{\\"password\\":\\"hunter2\\"}"}',
      "Authorization: Bearer hunter2hunter2",
      "proxy http://me:hunter2@proxy.example.net",
      "https://hunter2@mirror.example.net/v2?sig=hunter2",
      "https://me:p@hunter2@proxy.example.net",
      "Kernel command line: talos.config.inline=KLUv/hunter2 pti=on",
      "abcdef.hunter2hunter2hu",
    ]) {
      assert.doesNotMatch(redactor([])(text), /hunter2/);
    }
    const plain = 'service[etcd](Running): pulled etcd:v3.6.4@sha256:0123 {"member":"8e9e05c52164694d"}';
    assert.equal(redactor([])(plain), plain);
  });

  it("are found in nested YAML and in the environment", () => {
    const configuration = `machine:
  network: { hostname: lunacp01-long }
  registries: { config: { example.net: { auth: { password: first-secret } } } }
cluster:
  inlineManifests:
    - contents: |
        kind: Secret
        stringData: { anything: second-secret }
`;
    assert.deepEqual(secretsIn({ configuration }), ["first-secret", "second-secret"]);
    assert.deepEqual(secretsInEnvironment({ PROXMOX_VE_API_TOKEN: "third", HOME: "/home/me" }), ["third"]);
    assert.deepEqual(secretsInEnvironment({ PROXMOX_VE_API_TOKEN_PVE02: "fourth" }), ["fourth"]);
  });

  it("have no place in a stack file", () => {
    const content = parse(`encryptionsalt: hunter2
config:
  orrery:token: { secure: hunter2 }
  other:key: hunter2
  orrery:cluster:
    id: 102 # hunter2
    machine: { patches: ["hunter2", { machine: { env: { A: hunter2 } } }] }
    addons: { app: { values: { pin: 424242, password:hunter2 } } }
`);
    assert.doesNotMatch(shareableText(content, true), /hunter2|424242/);
    assert.match(shareableText(content, true), /id: 102/);
    assert.doesNotMatch(shareableText(content, false), /102/);
  });

  describe("of an invalid stack file", () => {
    const file = "Pulumi.luna.yaml";
    const text = `config:
  orrery:token: { secure: "v1:new" }
  orrery:password:hunter2:
  orrery:cluster:
    id: many
    machine: { password:hunter2, token: ab,hunter2 }
    labels: { pin: ab,hunter2, pin=hunter2 }
`;
    let project: string;
    before(() => {
      project = mkdtempSync(join(tmpdir(), "orrery-support-"));
      writeFileSync(join(project, file), text);
    });
    after(() => rmSync(project, { recursive: true }));

    it("are hidden if a typo has turned them into keys", () => {
      const shown = shareableText(parse(text), false) + placesOf(checkStackFiles(project).problems);
      assert.doesNotMatch(shown, /hunter2/);
      assert.match(shown, /orrery:cluster\.id$/m);
    });

    it("do not hide the position of a syntax error", () => {
      for (const broken of ["config: [", "config:\n  a: 1\n  b:\u00a0c\n  d: 2\n"]) {
        assert.match(placesOf(readYaml(broken).problems), / line \d, column \d+$/);
      }
    });

    it("are only known if its earlier copy has all of them", () => {
      const work = join(project, "work");
      const check = () => requireCopiedSecrets({ project, work }, file);
      mkdirSync(work);
      assert.throws(check, /logs are left out/);
      writeFileSync(join(work, file), text.replace("v1:new", "v1:old"));
      assert.throws(check, /logs are left out/);
      writeFileSync(join(work, file), text);
      check();
    });
  });
});
