import assert from "node:assert/strict";
import { unreadyOf } from "../../../../../src/operations/observed/platform/readiness.ts";

/** Converts `Type=Status:Reason` to conditions of the generation 2, or of that after `@`. */
function has(...texts: string[]): { conditions: object[] } {
  const conditions = texts.map((text) => {
    const [, type, status, reason, generation = 2] = /^(.+?)=(\w+)(?::([^@]+))?(?:@(\d))?$/.exec(text) ?? [];
    return { type, status, reason, observedGeneration: Number(generation) };
  });
  return { conditions };
}

const programmed = has("Accepted=True", "Programmed=True");
const listener = (...texts: string[]): object => ({ ...programmed, listeners: [{ name: "https", ...has(...texts) }] });
const ceph = (health: string, code: string): object => ({
  ceph: { health, details: { [code]: { severity: health } } },
});
const unread = "pending its controller has not read the last change";

/** For each type: the verdict, the status, and the specification. */
const cases: Record<string, [string, object?, object?][]> = {
  "gateway.networking.k8s.io Gateway": [
    ["ready", listener("Programmed=True", "Conflicted=False")],
    ["failed AddressNotAssigned", has("Accepted=True", "Programmed=False:AddressNotAssigned")],
    ["pending Pending", has("Accepted=Unknown:Pending", "Programmed=Unknown:Pending")],
    [
      "failed listener https: RefNotPermitted",
      listener("Programmed=False:Invalid", "ResolvedRefs=False:RefNotPermitted"),
    ],
    [
      "pending listener https: InvalidCertificateRef: a does not exist",
      listener("Programmed=False:Invalid", "ResolvedRefs=False:InvalidCertificateRef: a does not exist"),
    ],
    [unread, has("Programmed=True@1")],
    [unread],
  ],
  "gateway.networking.k8s.io GatewayClass": [
    ["ready", has("Accepted=True")],
    ["failed InvalidParameters", has("Accepted=False:InvalidParameters")],
  ],
  "gateway.networking.k8s.io HTTPRoute": [
    ["ready", { parents: [has("Accepted=False@1"), has("Accepted=True", "BackendsAvailable=False")] }],
    ["failed NoMatchingParent", { parents: [has("Accepted=True"), has("Accepted=False:NoMatchingParent")] }],
    ["pending no Gateway has accepted it", undefined, { parentRefs: [{ name: "public" }] }],
    ["ready", undefined, { parentRefs: [{ kind: "Service" }] }],
  ],
  "gateway.envoyproxy.io SecurityPolicy": [
    ["ready"],
    ["failed Invalid", { ancestors: [has("Accepted=False:Invalid")] }],
  ],
  "cert-manager.io Certificate": [
    ["ready", has("Ready=True", "Issuing=True")],
    ["pending DoesNotExist", has("Ready=False:DoesNotExist", "Issuing=True")],
    ["failed Expired", has("Ready=False:Expired", "Issuing=True")],
    [unread],
  ],
  "trust.cert-manager.io Bundle": [
    ["ready", has("Synced=True")],
    ["failed SourceNotFound", has("Synced=False:SourceNotFound")],
  ],
  "external-secrets.io ClusterSecretStore": [["ready", has("Ready=True")], [unread]],
  "pkg.crossplane.io Function": [["failed UnpackingPackage", has("Healthy=True", "Installed=False:UnpackingPackage")]],
  "operator.cluster.x-k8s.io CoreProvider": [
    ["ready", { installedVersion: "v2", ...has("Ready=True@1", "ProviderInstalled=False") }, { version: "v2" }],
    [
      "failed Fetch",
      { installedVersion: "v1", ...has("Ready=True@1", "ProviderInstalled=False:Fetch") },
      { version: "v2" },
    ],
  ],
  "postgresql.cnpg.io Cluster": [
    ["pending Setting up primary", { phase: "Setting up primary", ...has("Ready=False") }],
    ["failed Invalid cluster definition", { phase: "Invalid cluster definition", ...has("Ready=False") }],
  ],
  "monitoring.coreos.com Alertmanager": [["failed Invalid", has("Available=True", "Reconciled=False:Invalid")]],
  "argoproj.io ApplicationSet": [["failed Invalid", has("ErrorOccurred=False", "ResourcesUpToDate=False:Invalid")]],
  "cilium.io CiliumLoadBalancerIPPool": [
    ["ready", has("cilium.io/PoolConflict=False", "cilium.io/IPsTotal=Unknown")],
    ["failed cilium.io/PoolConflict", has("cilium.io/PoolConflict=True")],
  ],
  "cilium.io CiliumClusterwideNetworkPolicy": [["ready"], ["failed Invalid", has("Valid=False:Invalid")]],
  "ceph.rook.io CephCluster": [
    ["ready", ceph("HEALTH_WARN", "POOL_NO_REDUNDANCY")],
    ["ready", ceph("HEALTH_WARN", "PG_DEGRADED")],
    ["failed Ceph reports PG_AVAILABILITY", ceph("HEALTH_WARN", "PG_AVAILABILITY")],
    ["failed Ceph reports POOL_FULL", ceph("HEALTH_WARN", "POOL_FULL")],
    ["failed Ceph reports OSD_FULL", ceph("HEALTH_ERR", "OSD_FULL")],
    ["pending Rook has not reported the health of Ceph"],
    ["ready", {}, { healthCheck: { daemonHealth: { status: { disabled: true } } } }],
  ],
  "ceph.rook.io CephBlockPool": [["failed Failure", { phase: "Failure" }]],
  "volsync.backube KopiaMaintenance": [["failed Failing", has("Ready=True", "MaintenanceHealthy=False:Failing")]],
  "lib.projectsveltos.io SveltosCluster": [
    ["failed its connection is down", { ready: true, connectionStatus: "Down" }],
  ],
  "talos.dev ServiceAccount": [["ready"], ["failed not allowed", { failureReason: "not allowed" }]],
  "example.net Gateway": [["ready", has("Programmed=False")]],
};

describe("the readiness", () => {
  for (const [type, rows] of Object.entries(cases)) {
    it(`of ${type}`, () => {
      const [group, kind] = type.split(" ");
      for (const [wanted, status, spec] of rows) {
        const found = unreadyOf({
          apiVersion: `${group}/v1alpha1`,
          kind,
          metadata: { name: "a", generation: 2 },
          spec,
          status,
        });
        assert.equal(found ? `${found.state} ${found.reason}` : "ready", wanted);
      }
    });
  }
});
