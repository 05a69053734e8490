import assert from "node:assert/strict";
import { retainBeforeRender } from "../../../../../../src/features/gitops/cli/render/retained-volumes.ts";
import { repositoryPart } from "../../../../../../src/features/gitops/plan/git-repository.ts";
import { observe } from "../../../../../../src/model/observation.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { defaultsSite } from "../../../../../support/defaults-site.ts";
import { fakeKubectl } from "../../../../../support/kubectl.ts";

describe("a commit that sets the reclaim policy Retain", () => {
  const site = defaultsSite();
  const kubectl = fakeKubectl();
  const states = (work) =>
    observe(() => work(async () => ({ ...deployedIn(StoredResources.none), kubeconfig: () => "kubeconfig" })));
  const spec = {
    storageClassName: "longhorn",
    persistentVolumeReclaimPolicy: "Delete",
    csi: { driver: "driver.longhorn.io" },
    claimRef: { namespace: "shop", name: "files" },
  };
  const items = [{ metadata: { name: "pv-a" }, spec, status: { phase: "Bound" } }];
  for (const delivery of ["argocd", "flux"]) {
    const planOf = (reclaimPolicy: string) => {
      const engine = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
      site.release({ extensions: ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"] });
      site.cluster("a", { addons: { [delivery]: engine, longhorn: { delivery, settings: { reclaimPolicy } } } });
      return site.plan("a");
    };
    const edit = (from: string, to: string) => {
      const { facts, addons } = planOf(from);
      return { ...planOf(to), earlier: repositoryPart(facts, addons).files };
    };

    it(`patches the existing volumes, and is only rendered if that works: ${delivery}`, async () => {
      const plan = edit("Delete", "Retain");
      assert.match(await retainBeforeRender(plan, undefined, assert.fail), /volumes of longhorn .*up a --push/);
      kubectl.respond = () => new Error("forbidden");
      assert.match(await retainBeforeRender(plan, states, assert.fail), /cannot list the volumes/);
      kubectl.respond = () => JSON.stringify({ items });
      const warnings: string[] = [];
      assert.equal(await retainBeforeRender(plan, states, (text) => warnings.push(text)), undefined);
      assert.match(kubectl.commands.at(-1), /^patch \S+ pv-a .*"Retain"/);
      assert.match(warnings.join(), /Retain: PVC shop\/files$/);
    });

    it(`needs no state for other edits, or for files that no cluster has applied: ${delivery}`, async () => {
      const first = edit("Delete", "Retain");
      const plans = [edit("Delete", "Delete"), edit("Retain", "Retain"), edit("Retain", "Delete")];
      for (const plan of [...plans, { ...first, unapplied: Object.keys(first.earlier) }])
        assert.equal(await retainBeforeRender(plan, undefined, assert.fail), undefined);
    });
  }
});
