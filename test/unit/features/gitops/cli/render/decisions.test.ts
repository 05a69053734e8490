import assert from "node:assert/strict";
import { join } from "node:path";
import { repositoryObjects } from "../../../../../../src/features/downstream/resources/cluster-plan.ts";
import { planStaged, renderStack } from "../../../../../../src/features/gitops/cli/render/render-stack.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { answerDecisions } from "../../../../../support/decisions.ts";
import { defaultsSite } from "../../../../../support/defaults-site.ts";

describe("the open decisions of render", () => {
  const site = defaultsSite();
  const request = () => ({ verb: "render", stack: "a", to: join(site.folder, "git"), json: false }) as const;
  const render = () => renderStack(request(), site.folder);
  const argocd = (more = {}) => ({ settings: { repository: { url: "https://git.example.net/a.git" }, ...more } });
  const openebs = { settings: { defaultClass: true } };

  function refusal(): string {
    try {
      render();
    } catch (error) {
      return error.message;
    }
    return assert.fail("the files were written");
  }

  it("include a version with a known leak, if the files have it", () => {
    site.release({ defaults: "v1.4" });
    site.cluster("a", { addons: { flux: true, openebs, seaweedfs: true } });
    render();
    site.cluster("a", { addons: { flux: true, openebs, seaweedfs: { delivery: "flux" } } });
    assert.deepEqual(answerDecisions(site.folder, refusal(), "accept"), ["acceptRisks.CVE-2026-54917: true"]);
    assert.match(render().added.join(), /seaweedfs/);
  });

  it("include the readers of a login that the files have opened to every account", () => {
    // The chart of older defaults needs a separate decision.
    site.release({ charts: { "kube-prometheus-stack": "97.3.1" } });
    const define = (more = {}) => {
      const login = { issuer: "https://auth.example.net", clientId: "7", ...more };
      const monitoring = { delivery: "flux", settings: { login } };
      site.cluster("a", {
        domain: "a.example.net",
        addons: { flux: true, openebs, "kube-prometheus-stack": monitoring },
      });
    };
    define({ readerGroup: "*" });
    render();
    define();
    answerDecisions(site.folder, refusal(), "fix");
    assert.match(render().changed.join(), /kube-prometheus-stack/);
    define();
    assert.deepEqual(render().changed, []);
  });

  it("keep what Pulumi has given the downstream clusters, in their first files", async () => {
    const define = (delivery: string, more = {}) => {
      const media = { id: 1, addons: { openebs, seaweedfs: true }, ...more };
      const engines = { "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true };
      site.cluster("a", {
        addons: { ...engines, argocd: argocd() },
        downstream: { delivery, proxmox: { url: "https://pve01.example.net:8006" }, clusters: { media } },
      });
    };
    site.release({ defaults: "v1.8" });
    define("direct", { sharedSecrets: ["downstreamSeaweedfsAdminKey"] });
    const downstreamAccess = { sharesPool: true };
    const objects = repositoryObjects(site.plan("a", { downstreamAccess }).downstream);
    const urn = `urn:pulumi:a::orrery::${types.downstreamClusters}$kubernetes:core/v1:Object::a`;
    const deployed = {
      ...deployedIn(StoredResources.none),
      downstreamAccess,
      resources: StoredResources.of(objects.map((outputs) => ({ urn, type: "kubernetes:core/v1:Object", outputs }))),
    };
    define("git");
    const states = async (work) => ({ isKnown: true, value: await work(async () => deployed) });
    const { plan } = await planStaged(request(), site.folder, states);
    const kept = (all) => all.filter(({ kind }) => /Template$|^PushSecret$/.test(kind));
    assert.deepEqual(kept(repositoryObjects(plan.downstream)), kept(objects));
    assert.throws(() => renderStack(request(), site.folder, plan), /token can copy the disks/);
    assert.notDeepEqual(
      kept(repositoryObjects((await planStaged(request(), site.folder)).plan.downstream)),
      kept(objects),
    );
  });
});
