import assert from "node:assert/strict";
import { planAddons } from "../../../../../src/addons/plan/addon-plan.ts";
import { refuseRemovedStorage } from "../../../../../src/program/guards/storage/removed-storage.ts";
import { testGuard } from "../../../../support/guards.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { configOf, factsOf } from "../../../addons/facts.ts";

describe("removed storage", () => {
  const kubectl = fakeKubectl();
  const claimRef = { name: "data-0", namespace: "shop" };
  const volume = {
    metadata: { name: "pvc-1", annotations: { "pv.kubernetes.io/provisioned-by": "openebs.io/local" } },
    spec: { claimRef },
  };
  const claim = { metadata: claimRef, spec: { volumeName: "pvc-1" }, status: { phase: "Bound" } };
  const urns = [
    "urn:pulumi:sol::orrery::orrery:index:PlatformAddons$kubernetes:core/v1:Namespace::sol-namespace-openebs",
  ];

  beforeEach(() => {
    kubectl.respond = (command) =>
      JSON.stringify({ items: [command.startsWith("get persistentvolumes") ? volume : claim] });
  });

  function run(addons: Record<string, unknown>, allowDataLoss: string[] = [], state = urns): Promise<void> {
    const context = { cluster: "sol", addons: planAddons(configOf({ addons }), factsOf("sol")).addons, allowDataLoss };
    return refuseRemovedStorage(context, state, "kubeconfig");
  }

  it("is rejected while its volumes are in use, because the nodes would change first", async () => {
    await assert.rejects(run({}), {
      message:
        "cannot delete add-on openebs: 1 claim would lose its volume: shop/data-0; enable openebs again, or permanently delete the data with `allowDataLoss: [openebs]` in the stack file",
    });
  });

  it("is rejected if its volumes cannot be read", async () => {
    kubectl.respond = () => {
      throw new Error("connection refused");
    };
    await assert.rejects(run({}), { message: /^cannot remove add-on openebs: .*connection refused/s });
  });

  testGuard("removed-storage", /cannot delete add-on openebs/, (isHarmful) => run({}, isHarmful ? [] : ["openebs"]));

  it("can be allowed; the cluster is not read if no storage is removed", async () => {
    await run({}, ["openebs"]);
    await run({ openebs: true });
    await run({}, [], []);
    assert.deepEqual(kubectl.commands, []);
  });
});
