import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { secretsBundleOf } from "../../../../src/features/import/operations/secrets-bundle.ts";
import { factsOf } from "../../../../src/lab/talos/configuration.ts";
import { openContents } from "../../../../src/lab/talos/contents.ts";
import {
  generateSecrets,
  type MachineSecrets,
  readSecrets,
  talosconfigOf,
} from "../../../../src/lab/talos/generate.ts";
import { credentialsIn, withCredentials } from "../../../../src/operations/certificates/certificates.ts";
import { identityIn, identityOf } from "../../../../src/operations/snapshots/identity.ts";
import { mainDocumentOf } from "../../../../src/talos/config/configuration-diff.ts";
import { nodeConfiguration } from "../../../../src/talos/config/node-configuration.ts";
import { patchTexts } from "../../../../src/talos/config/patches/patches.ts";
import { settingAt } from "../../../../src/talos/config/patches/stack-patches.ts";
import { awkwardId, base64Key, clusterId, password, token } from "../../../support/chance.ts";

describe("random secrets", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  let generated: MachineSecrets;
  before(async () => {
    generated = await generateSecrets(openContents(folder));
  });
  after(() => rmSync(folder, { recursive: true }));

  function read(text: string): MachineSecrets {
    writeFileSync(join(folder, "secrets.yaml"), text);
    return readSecrets(join(folder, "secrets.yaml"));
  }

  const values = fc.record({ id: clusterId, key: base64Key, token, passwords: fc.array(password, { minLength: 20 }) });
  const example = { id: awkwardId, key: awkwardId, token: "123456.1234567e89012345", passwords: ["-a", "0b11", "1_0"] };

  for (const format of ["v1.13", "v1.14"]) {
    it(`stay the same in a configuration with the form of Talos ${format}, and in its import`, async () => {
      const property = fc.property(values, async ({ id, key, token, passwords }) => {
        const secrets = {
          ...generated,
          cluster: { id, secret: key },
          secrets: { bootstrapToken: token, secretboxEncryptionSecret: key },
          trustdinfo: { token },
        };
        const environment = Object.fromEntries(passwords.map((value, index) => [`KEY_${index}`, value]));
        const text = await nodeConfiguration(
          {
            ...{ cluster: "sol", endpoint: "https://10.0.0.1:6443", role: "controlplane" },
            ...{ talos: "v1.14.1", format, kubernetes: "1.35.12" },
          },
          secrets,
          patchTexts([{ machine: { env: environment } }]),
        );
        assert.equal(factsOf(text, "node", String).clusterId, id);
        assert.deepEqual(identityOf(text), identityIn(secrets, "the secrets"));
        assert.deepEqual(read(secretsBundleOf(text, "node")), secrets);
        assert.deepEqual(settingAt(mainDocumentOf(text), "machine.env"), environment);
      });
      await fc.assert(property, { seed: 1, numRuns: 6, examples: [[example]], endOnFailure: true });
    });
  }

  it("include tokens that talosctl writes without quotes, because they are too large for a number", () => {
    assert.deepEqual(read(`trustdinfo:\n    token: ${example.token}\n`), { trustdinfo: { token: example.token } });
  });

  it("replace the credentials in a talosconfig", async () => {
    const before = talosconfigOf("sol", { caCertificate: "a", clientCertificate: "b", clientKey: "c" }, []);
    const property = fc.property(base64Key, base64Key, base64Key, (ca, crt, key) => {
      assert.deepEqual(credentialsIn(withCredentials(before, { ca, crt, key })), { ca, crt, key });
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});
