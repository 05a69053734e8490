import assert from "node:assert/strict";
import { expectedAddon } from "../../../../src/addons/delivery/expected-addons.ts";
import { expectedDownstreamAddon } from "../../../../src/features/downstream/cli/downstream-platforms.ts";
import type { ClusterApi } from "../../../../src/lab/kubernetes/api.ts";
import { withCustomStatus } from "../../../../src/lab/kubernetes/custom-status.ts";
import { causeLine } from "../../../../src/operations/observed/platform/causes.ts";
import { observePlatform } from "../../../../src/operations/observed/platform/read.ts";
import type { ExpectedAddon } from "../../../../src/operations/observed/platform/types.ts";
import { platformConfig } from "../../../support/platform.ts";
import { SiteRig } from "./site-rig.ts";

describe("renewals and syncs of a working platform", () => {
  const rig = new SiteRig();
  after(() => rig.git.remove());

  /** Returns the problems of custom resources, and the lists of several types. The rig's workloads have no status. */
  async function read(api: ClusterApi, addons: ExpectedAddon[]): Promise<{ problems: string[]; lists: number }> {
    let lists = 0;
    const kubectl = async (_: string, types = ""): Promise<string> => {
      if (!types.includes(".")) return JSON.stringify({ items: [] });
      if (!types.startsWith("apiservices")) lists++;
      const items = types.split(",").flatMap((type) => {
        if (!api.kinds.findResource(type) && !type.startsWith("apiservices"))
          throw new Error(`the server doesn't have a resource type "${type}"`);
        return api.all(type).map((each) => withCustomStatus(api, each));
      });
      return JSON.stringify({ items });
    };
    const { causes, applications } = await observePlatform(kubectl, { addons, withCharts: true });
    const all = [...causes, ...applications].filter(
      ({ object }) => !/^(Deployment|DaemonSet|StatefulSet|CronJob|Helm release) /.test(object),
    );
    return { problems: all.map(causeLine), lists };
  }

  it("are read with one request for each cluster, and have no problem", async () => {
    const labels = { "cert-manager": "true", "trust-manager": "true", capsule: "true" };
    const clusters = { dev: { id: 2, workers: 1, labels } };
    const config = platformConfig({ clusters }, { flux: true, "kubelet-csr-approver": true, "trust-manager": true });
    const plan = await rig.up(config);
    rig.render(config);
    rig.git.push({ "clusters/sol/apps/README.md": "Applications" });
    await rig.pass(900);
    const inside = (plan.downstream?.addons.dev ?? []).map((each) => expectedDownstreamAddon(each, "sveltos"));
    const found = [await read(rig.api, plan.addons.map(expectedAddon)), await read(rig.inside("dev"), inside)];
    assert.deepEqual(found, [
      { problems: [], lists: 1 },
      { problems: [], lists: 1 },
    ]);
  });
});
