import assert from "node:assert/strict";
import type { Deployed } from "../../../src/model/facts.ts";
import { types } from "../../../src/model/resource-types.ts";
import { configurationFindings } from "../../../src/operations/pending-settings/machine-configuration.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { stateOf } from "../../support/stored-state.ts";
import { deploy } from "../program/plan/images/site.ts";

describe("the machine configuration that a node runs", () => {
  const text = (more = "", version = "1.35.12") =>
    `machine:\n  kubelet: { image: "ghcr.io/siderolabs/kubelet:v${version}" }\n${more}`;
  const applied = text("  sysctls: { vm.swappiness: secret }\n");
  const node = { name: "xcp01", role: "controlplane", address: "" } as const;

  async function reasons(configuration: string, stored: unknown, more: Partial<Deployed> = {}, wanted?: string) {
    const deployed = deploy({});
    const nodes = new Map([[node.name, { ...deployed.nodes.get(node.name), configurationHash: sha256(applied) }]]);
    const type = types.configurationApply;
    const inputs = { machineConfigurationInputWo: stored };
    const resources = stateOf({ [`urn:pulumi:x::orrery::${type}::${node.name}`]: { type, inputs } });
    const state = { ...deployed, nodes, resources, ...more };
    const found = await configurationFindings(
      "x",
      { node, configuration },
      state,
      wanted ? async () => wanted : undefined,
    );
    return found.map(({ reason, next }) => `${reason}; ${next([node.name])}`).join();
  }

  it("is reported with the paths that differ, and without values", async () => {
    assert.match(await reasons(text(), applied), /differs from the deployed one in machine.sysctls/);
    assert.doesNotMatch(await reasons(text(), applied), /secret/);
  });

  it("gets no advice to reboot if the state only has its hash", async () => {
    for (const stored of [undefined, { ciphertext: "a" }]) {
      assert.match(await reasons(text(), stored), /may differ .* up x`, which compares them$/);
      assert.equal(await reasons(applied, stored), "");
    }
  });

  it("is compared with the text that the caller has", async () => {
    assert.match(await reasons(text(), undefined, {}, applied), /differs from the deployed one in machine.sysctls/);
    assert.equal(await reasons(text(), undefined, {}, text()), "");
  });

  it("is not reported for another format, another Kubernetes, or during an upgrade or a rotation", async () => {
    assert.equal(await reasons(`# edited\n${applied}`, applied), "");
    assert.equal(await reasons(text("", "1.36.8"), applied), "");
    assert.equal(await reasons(text(), applied, { upgradingTo: deploy({}).release }), "");
    const resources = stateOf({ rotation: { type: types.rotation } });
    assert.equal(await reasons(text(), applied, { resources }), "");
  });
});
