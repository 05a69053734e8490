import assert from "node:assert/strict";
import { sha256 } from "../../../machines/tools/checksums.ts";
import type { Deployed } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { configurationFindings } from "../../../operations/pending-settings/machine-configuration.ts";
import { deploy } from "../stacks/plan/images/site.ts";

describe("the machine configuration that a node runs", () => {
  const text = (more = "", version = "1.35.12") =>
    `machine:\n  kubelet: { image: "ghcr.io/siderolabs/kubelet:v${version}" }\n${more}`;
  const applied = text("  sysctls: { vm.swappiness: secret }\n");
  const node = { name: "xcp01", role: "controlplane", address: "" } as const;

  function reasons(configuration: string, stored: unknown, more: Partial<Deployed> = {}): string {
    const deployed = deploy({});
    const nodes = new Map([[node.name, { ...deployed.nodes.get(node.name), configurationHash: sha256(applied) }]]);
    const inputs = { machineConfigurationInputWo: stored };
    const resources = () => [{ urn: "", name: node.name, type: types.configurationApply, inputs, outputs: {} }];
    const found = configurationFindings("x", { node, configuration }, { ...deployed, nodes, resources, ...more });
    return found.map(({ reason }) => reason).join();
  }

  it("is reported with the paths that differ, and without values", () => {
    assert.match(reasons(text(), applied), /differs from the deployed one in machine.sysctls/);
    assert.doesNotMatch(reasons(text(), applied), /secret/);
  });

  it("is compared by its hash if the state has no readable text", () => {
    for (const stored of [undefined, { ciphertext: "a" }]) {
      assert.match(reasons(text(), stored), /differs from the deployed one,/);
      assert.equal(reasons(applied, stored), "");
    }
  });

  it("is not reported for another format, another Kubernetes, or during an upgrade", () => {
    assert.equal(reasons(`# edited\n${applied}`, applied), "");
    assert.equal(reasons(text("", "1.36.8"), applied), "");
    assert.equal(reasons(text(), applied, { upgradingTo: deploy({}).release }), "");
  });
});
