import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import type { KubernetesObject } from "../../../../../src/addons/addon.ts";
import { planAddons } from "../../../../../src/addons/plan/addon-plan.ts";
import { managementCluster } from "../../../../../src/addons/sveltos-cluster.ts";
import { catalogue } from "../../../../../src/catalogue/index.ts";
import {
  type DownstreamPlatform,
  downstreamFacts,
  downstreamProfiles,
  downstreamValues,
  selectingLabels,
} from "../../../../../src/features/downstream/delivery/sveltos-downstream.ts";
import { addonProfiles, sveltosAddons, sveltosProfiles } from "../../../../../src/features/gitops/delivery/sveltos.ts";
import { profilesFor } from "../../../../../src/lab/kubernetes/engines/sveltos-profiles.ts";
import { instantiate } from "../../../../../src/lab/kubernetes/engines/template.ts";
import type { Yaml } from "../../../../../src/lab/talos/interface.ts";
import { clusterLabel } from "../../../../../src/model/downstream-names.ts";
import { configOf, factsOf } from "../../../addons/facts.ts";

describe("Sveltos: one owner for each object", () => {
  const facts = factsOf("sol");
  const deliverable = catalogue().filter(({ directOnly }) => !directOnly);

  /** Plans the whole catalogue. The add-ons in `differing` get a value that other clusters do not have. */
  function platformOf(name: string, differing: readonly string[] = []): DownstreamPlatform {
    const selected = deliverable.map(({ name: addon, example, chart }) => {
      const values = chart && differing.includes(addon) ? { values: { only: name } } : {};
      return [addon, { delivery: "sveltos", settings: example ?? {}, ...values }];
    });
    const own = { [clusterLabel]: name };
    const placeholders = downstreamFacts(facts);
    const { addons } = planAddons(configOf({ addons: Object.fromEntries(selected) }), placeholders, catalogue());
    assert.equal(sveltosAddons(addons).length, deliverable.length);
    return { name, own, labels: { ...selectingLabels(addons), ...own }, addons, facts: placeholders };
  }

  /** Returns the objects and releases that a cluster gets from several profiles. */
  function contested(objects: readonly KubernetesObject[], cluster: Yaml): string[] {
    const profiles: Yaml[] = objects.filter(({ kind }) => kind === "ClusterProfile");
    const texts = new Map(
      objects.flatMap(({ metadata, data }) => (data ? [[metadata.name, Object.values(data)]] : [])),
    );
    const claims = [...profilesFor(cluster, profiles)].flatMap((profile) => {
      const { spec } = profiles.find(({ metadata }) => metadata.name === profile) ?? assert.fail(profile);
      const { policyRefs = [], helmCharts = [] } = spec;
      const manifests: Yaml[] = policyRefs
        .flatMap(({ name }: Yaml) => texts.get(name) ?? [])
        .flatMap((text: string) =>
          parseAllDocuments(instantiate(text, { Cluster: cluster })).map((each) => each.toJS()),
        );
      return [
        ...manifests.map(({ kind, metadata }) => `${kind} ${metadata.namespace ?? ""}/${metadata.name}`),
        ...policyRefs.flatMap(({ remoteURL }: Yaml) => remoteURL?.url ?? []),
        ...helmCharts.map(({ releaseName, releaseNamespace }: Yaml) => `release ${releaseNamespace}/${releaseName}`),
      ];
    });
    assert.ok(claims.length > deliverable.length);
    return [...new Set(claims.filter((claim, index) => claims.indexOf(claim) !== index))];
  }

  it("holds in a cluster that delivers the whole catalogue to itself", () => {
    const addons = sveltosAddons(platformOf("sol").addons);
    const cluster = { ...managementCluster(facts), spec: {} };
    assert.ok(
      contested([...addonProfiles(addons, facts).values()].flat(), cluster).includes("Namespace /cert-manager"),
    );
    assert.deepEqual(contested([...sveltosProfiles(addons, facts).values()].flat(), cluster), []);
  });

  it("holds in downstream clusters with shared and own profiles", () => {
    const platforms = [
      platformOf("one"),
      platformOf("two"),
      platformOf("some", ["capsule", "trust-manager"]),
      platformOf(
        "all",
        deliverable.map(({ name }) => name),
      ),
    ];
    const objects = downstreamProfiles(platforms);
    for (const { name, labels } of platforms) {
      const metadata = { name, namespace: name, labels, annotations: downstreamValues(facts) };
      const spec = { clusterNetwork: { pods: { cidrBlocks: facts.addresses.podSubnets } } };
      assert.deepEqual(contested(objects, { kind: "Cluster", metadata, spec }), [], name);
    }
  });

  it("lets the profiles of one cluster take over from shared ones", () => {
    const objects = downstreamProfiles([platformOf("one"), platformOf("two"), platformOf("own", ["capsule"])]);
    const profiles: Yaml[] = objects.filter(({ kind }) => kind === "ClusterProfile");
    const tiers = profiles.map(({ metadata, spec }) => `${metadata.name.split("-")[0]} ${spec.tier ?? 100}`);
    assert.deepEqual([...new Set(tiers)].sort(), ["downstream 100", "own 99"]);
  });
});
