import assert from "node:assert/strict";
import type { MachineObject } from "../../../../src/operations/clients/custom-objects.ts";
import { isMisnamedMachine } from "../../../../src/operations/guards/live-facts.ts";

describe("a machine whose hostname is not the name of its node", () => {
  const addresses = [{ type: "Hostname", address: "vm" }];
  const controlPlane: MachineObject = {
    metadata: { name: "one", labels: { "cluster.x-k8s.io/control-plane": "" } },
    spec: { infrastructureRef: { kind: "ProxmoxMachine" } },
    status: { nodeRef: { name: "one" }, addresses },
  };

  it("is misnamed only if it is a control plane on Proxmox VE that has joined", () => {
    assert.equal(isMisnamedMachine(controlPlane), true);
    assert.equal(isMisnamedMachine({ ...controlPlane, metadata: { name: "worker" } }), false);
    assert.equal(
      isMisnamedMachine({ ...controlPlane, spec: { infrastructureRef: { kind: "HarvesterMachine" } } }),
      false,
    );
    assert.equal(isMisnamedMachine({ ...controlPlane, status: { addresses } }), false);
  });
});
