import assert from "node:assert/strict";
import { describe as tell } from "../../../../src/config/problems.ts";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { expectedSecrets, missingSecrets } from "../../../../src/program/plan/secrets.ts";
import { testCluster } from "../../../support/site.ts";

describe("secrets of a stack", () => {
  const config = testCluster({ network: { mode: "vlan", router: "vyos01" } });

  it("include the key of the cluster's router", () => {
    const [problem] = missingSecrets(expectedSecrets({ addons: [], config }), "sol", []);
    assert.ok(problem);
    assert.equal(
      tell(problem),
      "Pulumi.sol.yaml: orrery:routerKey: is missing, and the router vyos01 needs it (expected private SSH key of the router's user; pulumi config set --secret orrery:routerKey --stack sol)",
    );
  });

  it("include references in patches", () => {
    const patches = [{ machine: { env: { https_proxy: `http://a:${referenceTo("proxyPassword")}@proxy:3128` } } }];
    const referring = testCluster({ machine: { patches } });
    assert.deepEqual(missingSecrets(expectedSecrets({ addons: [], config: referring }), "sol", []).map(tell), [
      `Pulumi.sol.yaml: orrery:proxyPassword: is missing, and orrery:cluster.machine.patches[0].machine.env.https_proxy needs it (expected the text that replaces ${referenceTo("proxyPassword")}; pulumi config set --secret orrery:proxyPassword --stack sol)`,
    ]);
  });

  it("are reported once, with all settings that need them", () => {
    const expected = ["media", "dev"].map((name) => ({
      configKey: "token",
      description: "a token",
      neededBy: `the downstream cluster ${name}`,
    }));
    assert.deepEqual(missingSecrets(expected, "sol", []).map(tell), [
      "Pulumi.sol.yaml: orrery:token: is missing, and the downstream cluster media and the downstream cluster dev need it (expected a token; pulumi config set --secret orrery:token --stack sol)",
    ]);
  });

  it("are not reported if they are set or unused", () => {
    assert.deepEqual(missingSecrets(expectedSecrets({ addons: [], config }), "sol", ["routerKey"]), []);
    assert.deepEqual(expectedSecrets({ addons: [], config: testCluster() }), []);
  });
});
