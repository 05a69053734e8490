import assert from "node:assert/strict";
import { stringify } from "yaml";
import {
  deployedAccess,
  renderedAccess,
} from "../../../../../src/features/downstream/infrastructure/cluster-api-access.compat.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const authority = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

function planned(settings: object = {}, existing: object = {}, site: object = { pool: "orrery" }) {
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
  const proxmox = { url: "https://pve01.example.net:8006", ...settings };
  const downstream = { proxmox, crossplane: true, clusters: { media: { id: 1 } } };
  const shared = testShared();
  Object.assign(shared.proxmox, site);
  Object.assign(shared.releases.stable ?? {}, { extensions: [], bgpSpeaker: "none", defaults: "v1.8" });
  const plan = planCluster("sol", { shared, clusters: { sol: testCluster({ addons, downstream }) } }, existing);
  const all = plan.downstream ?? assert.fail();
  const [secret] = all.clusters[0]?.secrets ?? [];
  assert.ok(secret);
  const objects = repositoryObjects(all);
  const templates = objects.filter(({ kind }) => kind === "ProxmoxMachineTemplate");
  const pools = templates.map(({ spec }) => (spec as { template: { spec: { pool?: string } } }).template.spec.pool);
  const stored = { kind: "Secret", metadata: { name: secret.name, namespace: "media", labels: secret.labels } };
  const risks = (plan.decisions ?? []).map(({ risk }) => risk).join();
  return { risks, objects, pools, keys: secret.keys, stored, warnings: all.warnings };
}

/** The state of a release without these settings. */
const labels = { "cluster.x-k8s.io/cluster-name": "media" };
const secret = { kind: "Secret", metadata: { name: "media-proxmox", namespace: "media", labels } };
const stateOf = (outputs: object) => ({
  deployed: deployedIn(StoredResources.of([{ urn: "secret", type: "kubernetes:core/v1:Secret", outputs }])),
});

const misnamed =
  'Cluster API removes control plane nodes of downstream clusters from etcd as soon as a cluster has two, also during an upgrade, because they do not have the names of their VMs; before you change these clusters, follow "Rename control planes" in docs/downstream-clusters.md';

/** Returns the sources of host names in the objects of a kind. */
function hostnames({ objects }: ReturnType<typeof planned>, kind: string): string[] {
  const text = stringify(objects.filter((object) => object.kind === kind));
  return [...new Set(text.match(/(Machine|Infrastructure)Name\b/g))].sort();
}

describe("access of Cluster API to Proxmox VE", () => {
  it("follows `insecure` of its hosts", () => {
    for (const insecure of [true, false]) {
      const hosts = Object.entries(testShared().proxmox.hosts).map(([name, host]) => [name, { ...host, insecure }]);
      const site = { insecure: !insecure, hosts: Object.fromEntries(hosts) };
      assert.deepEqual(planned({}, {}, site).keys, planned({ insecure }).keys);
    }
  });

  it("clones into the pool and verifies the certificate in a new stack, and in its later runs", () => {
    const first = planned();
    assert.deepEqual(
      [first.pools, first.keys.insecure, first.warnings],
      [["orrery-downstream", "orrery-downstream"], "false", []],
    );
    assert.deepEqual(planned({}, stateOf(first.stored)), first);
  });

  it("uses the settings of the stack file", () => {
    const { pools, keys } = planned({ pool: "capi", authority }, {}, { pool: "orrery", insecure: true });
    assert.deepEqual([pools, keys.insecure, keys.root_ca], [["capi", "capi"], "false", authority]);
    assert.equal(planned({}, {}, { insecure: true }).keys.insecure, "true");
  });

  it("changes no object of clusters from an earlier release, and asks", () => {
    const kept = planned({}, stateOf(secret));
    const downstreamAccess = { sharesPool: true };
    assert.deepEqual(
      kept.objects,
      planned({ controlPlaneNames: "machine", pool: false }, { downstreamAccess }).objects,
    );
    assert.doesNotMatch(JSON.stringify(kept.objects), /bootTimeout|separate-by-default/);
    assert.deepEqual([kept.stored, Object.keys(kept.keys)], [secret, ["url", "token", "secret"]]);
    assert.deepEqual(kept.warnings, [misnamed]);
    assert.match(kept.risks, /can copy the disks.*without verifying the certificate/);
    for (const insecure of [true, false])
      assert.doesNotMatch(planned({ insecure }, stateOf(secret)).risks, /certificate/);
  });

  it("changes them when their owner asks for it, one setting at a time", () => {
    const verified = planned({ authority, pool: false }, stateOf(secret));
    assert.deepEqual(
      [verified.pools, verified.keys.insecure, verified.warnings],
      [[undefined, undefined], "false", [misnamed]],
    );
    assert.deepEqual(deployedAccess([verified.stored]), {
      withoutPool: true,
      unverified: false,
      hasMachineNames: true,
      sharesPool: true,
      isUnfiltered: true,
    });
    assert.deepEqual(planned({ pool: "orrery" }, stateOf(secret)).pools, ["orrery", "orrery"]);
  });

  it("names control planes after their VMs, and those of an earlier release only on request", () => {
    const renamed = planned({ controlPlaneNames: "vm" }, stateOf(secret));
    for (const plan of [planned(), renamed, planned({}, stateOf(renamed.stored))]) {
      assert.deepEqual(hostnames(plan, "TalosControlPlane"), ["InfrastructureName"]);
      assert.deepEqual(hostnames(plan, "TalosConfigTemplate"), ["MachineName"]);
      assert.deepEqual(hostnames(plan, "Composition"), ["InfrastructureName", "MachineName"]);
      assert.ok(!plan.warnings.includes(misnamed));
    }
    for (const kind of ["TalosControlPlane", "Composition"]) {
      assert.deepEqual(hostnames(planned({}, stateOf(secret)), kind), ["MachineName"]);
    }
  });

  it("is read from rendered files", () => {
    const textOf = ({ objects }: ReturnType<typeof planned>, kinds: string[]) =>
      objects.filter(({ kind }) => kinds.includes(kind)).map((object) => stringify(object, { lineWidth: 0 }));
    const current = { withoutPool: false, hasMachineNames: false, sharesPool: false, isUnfiltered: true };
    for (const kinds of [["ProxmoxCluster", "ProxmoxMachineTemplate", "TalosControlPlane"], ["Composition"]]) {
      const read = (settings: object, existing = {}) => renderedAccess(textOf(planned(settings, existing), kinds));
      assert.deepEqual(read({}), current);
      assert.deepEqual(read({ pool: false }), { ...current, withoutPool: true });
      assert.deepEqual(read({ pool: "orrery-downstream" }, { downstreamAccess: { sharesPool: true } }), {
        ...current,
        sharesPool: true,
      });
      assert.deepEqual(read({ controlPlaneNames: "machine" }), { ...current, hasMachineNames: true });
    }
    assert.deepEqual(renderedAccess([]), { ...current, isUnfiltered: false });
  });
});
