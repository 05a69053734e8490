import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { ControlPlaneObject } from "../../../../../src/features/downstream/operations/control-planes.ts";
import { createControlPlane } from "../../../../../src/features/downstream/operations/new-control-plane.ts";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import type { Kubectl } from "../../../../../src/operations/clients/kubectl.ts";
import { exampleCluster } from "../resources/example.ts";

describe("a control plane that is created before its plan is applied", () => {
  it("only uses the planned hosts", async () => {
    const planned = planDownstreamCluster({ ...exampleCluster("media"), hosts: ["pve01", "pve03"] }).steps.flat();
    const owner = planned.find(({ kind }) => kind === "TalosControlPlane") as unknown as ControlPlaneObject;
    const created: { kind: string; spec: { allowedNodes?: string[] } }[] = [];
    const kubectl: Kubectl = async (verb, _, file = "") => {
      if (verb === "create") created.push(JSON.parse(readFileSync(file, "utf8")));
      return "";
    };
    await createControlPlane(kubectl, owner, owner.spec, planned);
    assert.deepEqual(created.find(({ kind }) => kind === "ProxmoxMachine")?.spec.allowedNodes, ["pve01", "pve03"]);
  });
});
