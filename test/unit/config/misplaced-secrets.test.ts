import assert from "node:assert/strict";
import { checkCluster } from "../../../src/config/check-value.ts";
import { describe as describeProblem } from "../../../src/config/problems.ts";

describe("an error about a misplaced secret", () => {
  const secret = "Tr0ub4dor";
  const credentials = (registryCredentials: unknown) => ({ machine: { registryCredentials } });
  const mirror = (url: string) => ({ machine: { registryMirrors: { "docker.io": url } } });
  const mistakes = {
    "a flat key that is indented too far": { addons: { "orrery:argocdRepositoryToken": secret } },
    "a flat key among the overrides": { overrides: { "orrery:backupSecretKey": secret } },
    "a flat key in a list": { addons: [{ "orrery:anyName": secret }] },
    "a key of the catalogue": { addons: { openbaoUnsealKey: secret } },
    "a key of the catalogue in the place of a list": { provided: { openbaoUnsealKey: secret } },
    "a misspelled key": { addons: { grafanaPasword: secret } },
    "a key with any name": { addons: { shop: secret } },
    "a password of digits": { addons: { grafanaPasword: 40404040 } },
    "a registry's password without its keys": credentials({ "registry.example.net": `me:${secret}` }),
    "a registry's password in a list": credentials({ "registry.example.net": ["me", secret] }),
    "all credentials as a list": credentials([`me:${secret}`]),
    "a password in the name of a registry": credentials({ [`me:${secret}@registry.example.net`]: {} }),
    "a password with a slash in a URL": mirror(`https://me:${secret}/+x@registry.example.net`),
    "a password with an at sign in a URL": mirror(`https://me:x@x/${secret}@registry.example.net`),
    "a long password in a URL": mirror(`https://me:${secret}/${"x".repeat(100)}@registry.example.net`),
    "a token as the user of a URL": mirror(`https://${secret}@registry.example.net`),
    "a password in the URL of a patch": { machine: { patches: [`https://me:${secret}@git.example.net/a.yaml`] } },
  };

  for (const [name, mistake] of Object.entries(mistakes)) {
    it(`does not repeat ${name}`, () => {
      const { problems } = checkCluster({ id: 50, release: "stable", ...mistake }, "Pulumi.x.yaml", "x");
      const text = problems.map(describeProblem).join("\n");
      assert.match(text, new RegExp(`orrery:cluster\\.${Object.keys(mistake)[0]}`));
      assert.doesNotMatch(text, /Tr0ub4dor|40404040/);
    });
  }

  it("repeats addresses that have an at sign, but no credentials", () => {
    const addresses = [
      "oci://registry.example.net:5000/shop:1.0@sha256:0f",
      "https://[fd00::1]:8443/@shop",
      "https://git.example.net:8443/@shop",
      "ssh://git@git.example.net/shop.git",
    ];
    for (const value of addresses)
      assert.equal(describeProblem({ path: "url", message: value, value }), `url: ${value} (found "${value}")`);
  });
});
