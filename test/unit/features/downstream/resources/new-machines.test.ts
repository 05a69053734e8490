import assert from "node:assert/strict";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { tenantClusterComposition } from "../../../../../src/features/downstream/resources/crossplane/composition.ts";
import { tenantCluster } from "../../../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { replacedMachines } from "../../../../../src/features/downstream/resources/new-machines.ts";
import { exampleCluster } from "./example.ts";

type Cluster = ReturnType<typeof exampleCluster>;

/** Returns the messages for a changed cluster. */
function told(before: Cluster, after: Cluster): string[] {
  const next = planDownstreamCluster(after).steps.flat();
  return planDownstreamCluster(before)
    .steps.flat()
    .flatMap((object) => {
      const same = next.find(({ kind, metadata }) => kind === object.kind && metadata.name === object.metadata.name);
      return same ? replacedMachines(object, same, []) : [];
    });
}

const sentence = (cluster: string, machines: string, upgrade = "") =>
  `the cluster ${cluster} replaces machines, one at a time: ${machines}${upgrade && ` (${upgrade})`}`;

describe("changes that replace machines of a downstream cluster", () => {
  const media = exampleCluster("media", { controlPlanes: 3 });
  const changed = (changes: Record<string, unknown>, release: Record<string, unknown> = {}) =>
    exampleCluster("media", { controlPlanes: 3, ...changes }, release);
  const asked = (nodes: "all" | "controlplane" | "worker") => ({
    ...media,
    requirements: [{ nodes, reason: "databases", patch: { machine: { sysctls: { "vm.max_map_count": "262144" } } } }],
  });
  const planes = "3 control planes";
  const workers = "2 workers";

  for (const { what, after, of, upgrade } of [
    {
      what: "an upgrade",
      after: changed({}, { kubernetes: "1.32.0" }),
      of: [planes, workers],
      upgrade: "Kubernetes v1.31.4 -> v1.32.0",
    },
    { what: "another size", after: changed({ memoryMiB: 16_384 }), of: [planes, workers] },
    { what: "a patch", after: changed({ patches: [{ machine: { sysctls: { a: "1" } } }] }), of: [planes, workers] },
    { what: "a renewal", after: changed({ renewal: 1 }), of: [planes, workers] },
    { what: "an add-on that changes the configuration of all nodes", after: asked("all"), of: [planes, workers] },
    { what: "an add-on that changes the configuration of control planes", after: asked("controlplane"), of: [planes] },
    { what: "an add-on that changes the configuration of workers", after: asked("worker"), of: [workers] },
    { what: "no more workers", after: changed({ workers: 0 }), of: [planes] },
    { what: "more workers", after: changed({ workers: 4 }), of: [] },
    { what: "more control planes", after: changed({ controlPlanes: 5 }), of: [] },
    { what: "other labels and timeouts", after: changed({ labels: { a: "b" }, unhealthyAfterSeconds: 60 }), of: [] },
  ]) {
    it(`${what}: ${of.join(" and ") || "none"}`, () => {
      assert.deepEqual(
        told(media, after),
        of.map((each) => sentence("media", each, upgrade)),
      );
    });
  }

  it("are reported with minimum and maximum for automatically scaled clusters, and not at all for missing machines", () => {
    const dev = (changes: Record<string, unknown>) => exampleCluster("dev", changes);
    assert.deepEqual(told(dev({}), dev({ cores: 8 })), [
      sentence("dev", "1 control plane"),
      sentence("dev", "1 to 3 workers"),
    ]);
    assert.deepEqual(told(changed({ workers: 0 }), changed({ workers: 0, cores: 8 })), [sentence("media", planes)]);
  });

  it("are reported for a change of the composition, if it creates other machines", () => {
    const { release, installer, templateTags, addresses } = media;
    const facts = { release, installer, templateTags };
    const block = { addresses, annotations: { "orrery/id": "1" } };
    const composition = (base: Cluster = media, stable = facts, one = block) =>
      tenantClusterComposition(base, { stable, candidate: facts }, { 1: one, 2: block });
    const tenants = [media, { ...exampleCluster("dev"), releaseName: "candidate" }].map(tenantCluster);
    const tell = (after: ReturnType<typeof composition>) => replacedMachines(composition(), after, tenants);
    const both = [sentence("media", `${planes}, ${workers}`), sentence("dev", "1 control plane, 1 to 3 workers")];
    assert.deepEqual(tell(composition()), []);
    assert.deepEqual(tell(composition({ ...media, dnsServers: ["9.9.9.9"] })), both);
    assert.deepEqual(tell(composition({ ...media, storage: "ceph" })), both.slice(0, 1), "dev is not on Proxmox");
    const upgraded = { ...facts, release: { ...release, kubernetes: "1.31.9" } };
    const versions = "Kubernetes 1.31.4 -> 1.31.9";
    assert.deepEqual(
      tell(composition(media, upgraded)),
      [sentence("media", `${planes}, ${workers}`, versions)],
      "dev runs candidate",
    );
    const limited = JSON.parse(
      JSON.stringify(composition()).replaceAll("DrainTimeoutSeconds: 0", "DrainTimeoutSeconds: 300"),
    );
    assert.notDeepEqual(limited, composition());
    assert.deepEqual(tell(limited), []);
    const annotated = { ...block, annotations: { "orrery/id": "one" } };
    assert.deepEqual(tell(composition(media, facts, annotated)), []);
    const moved = { ...block, addresses: { ...addresses, vip: "10.10.40.30" } };
    assert.deepEqual(tell(composition(media, facts, moved)), [sentence("media", planes)]);
  });

  it("are also reported for a TenantCluster", () => {
    const tell = (after: Cluster, before: Cluster = media) =>
      replacedMachines(tenantCluster(before), tenantCluster(after), [])[0];
    assert.equal(tell(changed({ cores: 8 })), sentence("media", `${planes}, ${workers}`));
    const other = { ...media, releaseName: "next" };
    assert.equal(tell(other), sentence("media", `${planes}, ${workers}`, "release stable -> next"));
    assert.equal(tell(asked("controlplane")), sentence("media", planes));
    assert.equal(tell(asked("worker")), sentence("media", workers));
    assert.equal(tell(changed({ workers: 0 })), sentence("media", planes));
    assert.equal(tell(changed({ workers: 5, controlPlanes: 5, labels: { a: "b" } })), undefined);
    const dev = exampleCluster("dev");
    assert.equal(tell(exampleCluster("dev", { cores: 8 }), dev), sentence("dev", "1 control plane, 1 to 3 workers"));
  });
});
