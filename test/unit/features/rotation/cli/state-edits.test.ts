import assert from "node:assert/strict";
import type { DeploymentResource } from "../../../../../src/cli/state/format.ts";
import { asSecret } from "../../../../../src/cli/state/secrets.ts";
import { withAuthority } from "../../../../../src/features/rotation/cli/state-edits.ts";
import { revealed } from "../../../../../src/model/secret-marks.ts";
import { sha256 } from "../../../../../src/util/checksums.ts";

const pem = (name: string, body: string) => `-----BEGIN ${name}-----\n${body}\n-----END ${name}-----\n`;
const authority = (body: string) => ({ crt: btoa(pem("CERTIFICATE", body)), key: btoa(pem("EC PRIVATE KEY", body)) });
const block = (encoded: string) => `|\n${atob(encoded).replace(/^(?=.)/gm, "        ")}`;
const document = (type: string) =>
  `version: v1alpha1\nmachine:\n    type: ${type}\ncluster:\n    token: a.b\n---\napiVersion: v1alpha1\nkind: KubeAPIServerCAConfig\n`;

const forms: Record<string, (ca: { crt: string; key: string }) => string> = {
  "the older keys": ({ crt, key }) =>
    `version: v1alpha1\ncluster:\n    ca:\n        crt: ${crt}\n        key: ${key}\n`,
  "a control plane's document": ({ crt, key }) =>
    `${document("controlplane")}issuingCA:\n    cert: ${block(crt)}    key: ${block(key)}`,
  "a worker's document": ({ crt }) => `${document("worker")}acceptedCAs:\n    - ${block(crt)}`,
};

describe("the state after a rotation of the Kubernetes authority", () => {
  const [old, next] = [authority("b2xk"), authority("bmV3")];
  for (const [name, configurationWith] of Object.entries(forms)) {
    it(`has the configuration with the new one in ${name}, and its hash`, () => {
      const type = "talos:machine/configurationApply:ConfigurationApply";
      const resource: DeploymentResource = {
        urn: `urn:pulumi:luna::orrery::${type}::node`,
        custom: true,
        type,
        inputs: { machineConfigurationInputWo: asSecret(configurationWith(old)) },
        outputs: { machineConfigurationHash: sha256(configurationWith(old)) },
      };
      const { inputs, outputs } = withAuthority(resource, { api: "kubernetes", old, next }, []);
      assert.deepEqual(revealed(inputs ?? {}), { machineConfigurationInputWo: configurationWith(next) });
      assert.deepEqual(outputs, { machineConfigurationHash: sha256(configurationWith(next)) });
    });
  }
});
