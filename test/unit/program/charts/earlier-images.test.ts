import assert from "node:assert/strict";
import { valueAt } from "../../../../src/config/schema-tree.ts";
import { manifestsOf } from "../../../../src/features/gitops/cli/render/write.ts";
import { objectsIn } from "../../../../src/features/gitops/delivery/rendered-objects.ts";
import { generatedChartsIn } from "../../../../src/features/gitops/plan/generated-charts.compat.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { advisoryWarnings } from "../../../../src/program/charts/advisory-warnings.ts";
import { earlierImagesIn } from "../../../../src/program/charts/earlier-images.compat.ts";
import { imageStepProblems } from "../../../../src/program/charts/image-steps.ts";
import { versionsIn } from "../../../../src/program/charts/stored-charts.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { platformConfig, repository } from "../../../support/platform.ts";
import { testCluster, testShared } from "../../../support/site.ts";

type Tags = Record<string, string>;
type Keys = Record<string, unknown>;

const earlier = { openbao: "2.6.2", "postgres-client": "17.6-alpine3.22" };
const base = { "cert-manager": true, "cloudnative-pg": true, openebs: { settings: { defaultClass: true } } };
const powerdns = { settings: { zones: ["example.net"] } };
const injector = { "openbao-injector": { settings: { url: "https://bao.example.net:8200" } } };
const server = (keys: Keys = {}): Keys => ({ openbao: { settings: { replicas: 1 }, ...keys } });
const ownImage = (image: Keys): Keys => ({ values: { server: { image } } });

function planned(cluster: Keys, images: Tags = {}, release: Keys = {}): ClusterPlan {
  const shared = testShared();
  Object.assign(shared.releases.stable ?? {}, release);
  const kept = { earlierVersions: { charts: {}, images } };
  return planCluster("sol", { shared, clusters: { sol: testCluster(cluster) } }, { kept });
}

/** Returns what the next run finds. @param next its stack file */
function foundAfter({ facts, addons, downstream, config }: ClusterPlan, next?: Keys, others: Keys[] = []): Tags {
  const part = repositoryPart(facts, addons, { downstream });
  const direct = addons.filter(({ delivery }) => delivery === "direct");
  const all = [
    ...others,
    ...direct.flatMap(({ name, version, values, objects }) => [{ name, version, values }, ...objects]),
    ...Object.values(manifestsOf(part.files, part)).flatMap(objectsIn),
    ...generatedChartsIn(part.files),
    ...(downstream ? [...downstream.platform, ...downstream.clusters.flatMap(({ services }) => services)] : []),
  ];
  return Object.fromEntries(earlierImagesIn(next ? testCluster(next) : config, versionsIn(all), all));
}

describe("the images of Orrery 1.3 and earlier", () => {
  const git = { settings: { repository: { url: repository } } };
  const engines = { direct: {}, argocd: { argocd: git }, flux: { flux: git }, sveltos: { sveltos: true } };
  for (const [delivery, engine] of Object.entries(engines)) {
    const cluster = (addons: Keys): Keys => ({ delivery, addons: { ...base, ...engine, powerdns, ...addons } });

    it(`stay from run to run with the delivery ${delivery}`, () => {
      const ofOldChart = { ...server({ chart: { version: "0.29.2" } }), ...injector };
      for (const addons of [server(), injector, server(ownImage({ tag: "2.6.6" })), ofOldChart]) {
        for (const images of [earlier, {}]) assert.deepEqual(foundAfter(planned(cluster(addons), images)), images);
      }
    });

    it(`do not return when a site of 1.4 removes its own choice, with the delivery ${delivery}`, () => {
      const images = [{ tag: "2.6.2" }, { tag: "" }, { repository: "own/bao" }].map(ownImage);
      for (const own of [...images, { chart: { version: "0.29.4" } }]) {
        const plan = planned(cluster(server({ ...own, settings: { replicas: 1, injector: false } })));
        assert.deepEqual([foundAfter(plan), foundAfter(plan, cluster(server()))], [{}, {}]);
      }
    });
  }

  for (const platform of ["sveltos", "argocd"]) {
    it(`are found for each downstream cluster with ${platform}`, () => {
      const clusters = { media: { id: 1 }, dev: { id: 2 } };
      const inMedia = { "media/openbao": earlier.openbao, "media/postgres-client": earlier["postgres-client"] };
      for (const addons of [server(), injector]) {
        const config = platformConfig({ platform, clusters, addons: { ...base, powerdns, ...addons } });
        for (const images of [inMedia, earlier]) assert.deepEqual(foundAfter(planned(config, images)), images);
      }
    });
  }

  it("are found in the job that registers a downstream cluster", () => {
    const config = platformConfig({ vault: true, clusters: { media: { id: 1 } } });
    assert.deepEqual(foundAfter(planned(config, earlier, { charts: { openbao: "0.29.2" } })), earlier);
  });

  it("are not found in the user's workloads", () => {
    const spec = ["quay.io/openbao/openbao:2.6.2", "docker.io/library/postgres:17.6-alpine3.22"];
    assert.deepEqual(foundAfter(planned({}), {}, [{ kind: "CronJob", metadata: { name: "own" }, spec }]), {});
  });

  it("leave OpenBAO the image of its chart, until the release selects another", () => {
    const tags = (release: Keys, own?: Keys): unknown[] => {
      const { addons } = planned({ addons: { ...base, ...server(own) } }, earlier, release);
      const { values } = addons.find(({ name }) => name === "openbao") ?? assert.fail();
      return [valueAt(values, ["server", "image", "tag"]), valueAt(values, ["injector", "agentImage", "tag"])];
    };
    const imageTags = { openbao: "2.7.0" };
    assert.deepEqual(tags({}), [undefined, undefined]);
    assert.deepEqual(tags({ defaults: "v1.5" }), ["2.6.6", "2.6.6"]);
    assert.deepEqual(tags({ imageTags, charts: { openbao: "0.29.2" } }), ["2.7.0", "2.7.0"]);
    assert.deepEqual(tags({ imageTags }, ownImage({ repository: "own/bao" })), [undefined, "2.7.0"]);
  });
});

describe("OpenBAO with the defaults v2.1 and the chart of v2.0", () => {
  const plan = () =>
    planned({ addons: { ...base, ...server({ chart: { version: "0.29.6" } }) } }, {}, { defaults: "v2.1" });

  it("keeps its patched image, and is warned of the plugins that its fix needs", () => {
    const { values } = plan().addons.find(({ name }) => name === "openbao") ?? assert.fail();
    assert.equal(valueAt(values, ["server", "image", "tag"]), "2.6.6");
    assert.match(advisoryWarnings(plan()).join(), /openbao: version 2.6.6 .* 2.7 needs plugins for LDAP.*"2.7.4"/);
  });

  it("is not downgraded from 2.7", () => {
    const release = { name: "openbao", version: "0.29.6", values: { server: { image: { tag: "2.7.4" } } } };
    assert.match(`${imageStepProblems(plan(), [release])[0]?.message}`, /has openbao 2.7.4, and would get 2.6.6/);
  });
});
