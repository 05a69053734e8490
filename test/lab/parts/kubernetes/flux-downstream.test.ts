import assert from "node:assert/strict";
import { formProblem } from "../../../../src/features/downstream/guards/rendered-clusters.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { isPruneDisabled } from "../../../../src/operations/observed/gitops-objects.ts";
import { platformConfig, repository } from "../../../support/platform.ts";
import { SiteRig } from "./site-rig.ts";

describe("downstream clusters that Flux applies", function () {
  this.timeout(120_000);
  const first = { id: 1, controlPlanes: 1, workers: 1 };
  const second = { ...first, id: 2 };
  let rig: SiteRig;
  beforeEach(() => {
    rig = new SiteRig();
  });
  afterEach(() => rig.git.remove());

  function configOf(downstream: object, more: object = {}): Record<string, unknown> {
    const flux = { settings: { repository: { url: repository } } };
    const addons = {
      "cert-manager": true,
      "cluster-api-operator": true,
      "external-secrets": true,
      sveltos: true,
      flux,
      ...more,
    };
    return { ...platformConfig({ delivery: "git", harvester: undefined, ...downstream }), addons };
  }

  async function commit(downstream: object): Promise<void> {
    rig.render(configOf(downstream));
    await rig.pass(600);
  }
  const machines = (): number[] => ["first", "second"].map((name) => rig.readyMachines(name));

  it("are not blocked by one that waits for `up`, and are deleted up to the last one", async () => {
    await rig.up(configOf({ clusters: { first } }));
    const clusters = { first, second };
    await commit({ clusters });
    assert.deepEqual(machines(), [2, 0]);
    await rig.up(configOf({ clusters }));
    await rig.pass(600);
    assert.deepEqual(machines(), [2, 2]);
    // Cluster API needs them until the last machine is deleted.
    for (const type of ["proxmoxclusters", "taloscontrolplanes", "proxmoxmachinetemplates"]) {
      assert.ok(isPruneDisabled("flux", rig.api.all(type)[0] ?? assert.fail(type)), type);
    }
    await commit({ clusters: {} });
    assert.deepEqual([[...rig.vms], rig.api.all("proxmoxclusters")], [[], []]);
  });

  it("are created and deleted by commits alone with takesOver, and outlive Flux' repository", async () => {
    await rig.up(configOf({ takesOver: true, clusters: { first } }));
    const scaled = { ...second, workers: { min: 1, max: 2 } };
    await commit({ takesOver: true, clusters: { first, second: scaled } });
    assert.deepEqual(machines(), [2, 2]);
    assert.ok(rig.api.get("apps/v1", "Deployment", "second-autoscaler", "second"));
    await commit({ takesOver: true, clusters: { first } });
    assert.deepEqual([machines(), rig.vms.size, rig.api.all("helmreleases")], [[2, 0], 2, []]);
    rig.api.delete("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "flux-system", "flux-system");
    await rig.pass(200);
    assert.deepEqual([machines(), rig.api.all("kustomizations")], [[2, 0], []]);
  });

  it("keep takesOver while Flux manages their autoscaler", () => {
    const filesOf = (takesOver: boolean, workers: unknown = { min: 1, max: 2 }): Record<string, string> => {
      const { facts, addons, downstream } = SiteRig.plan(
        configOf({ takesOver, clusters: { first: { ...first, workers } } }),
      );
      return repositoryPart(facts, addons, { downstream }).files;
    };
    assert.match(`${formProblem(filesOf(true), filesOf(false))}`, /^Flux would uninstall the autoscaler of first/);
    assert.equal(formProblem(filesOf(true), filesOf(true, 1)), undefined);
  });

  it("get the definition of TenantCluster before its objects", async () => {
    const config = configOf({ writeAs: "tenant-cluster", clusters: { first } }, { crossplane: true });
    rig.render(config);
    await rig.up(config);
    await rig.pass(300);
    assert.equal(rig.api.all("tenantclusters").length, 1);
  });
});
