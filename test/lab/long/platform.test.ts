import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { withPulumi } from "../support/automation.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { changed } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const gateway = { name: "public", namespace: "envoy-gateway-system" };
const login = { issuer: "https://auth.luna.example.net", clientId: "client" };
const vault = { url: "https://openbao-active.openbao.svc:8200", authoritySecret: "cluster-ca" };
const withoutRetired = (warnings: string[] = []) =>
  warnings.filter((text) => !text.startsWith("add-on envoy-gateway:"));

/** Identities, secrets, mesh, monitoring and storage of one platform, connected to each other. */
const addons = {
  argocd: {
    settings: { repository: { url: "https://git.example.net/clusters.git", layout: "folders" }, login },
  },
  "argocd-agent": { settings: { principal: "argocd-agent.sol.example.net" } },
  "argocd-agent-principal": true,
  "cert-manager": { settings: { vault } },
  "cloudnative-pg": true,
  coredns: true,
  "envoy-gateway": { settings: { gateway: { issuer: "cluster-ca" } } },
  "external-dns-powerdns": { settings: { url: "http://powerdns-api.powerdns:8081" } },
  "external-secrets": {
    settings: { vault, infisical: { clientId: "id", project: "platform", environment: "prod" } },
  },
  "istio-base": true,
  "istio-cni": true,
  "istio-ztunnel": true,
  istiod: true,
  "kube-prometheus-stack": {
    settings: {
      login,
      receive: { gateway },
      alerts: { receivers: { ops: { type: "webhook" } }, default: "ops", watchdog: "ops" },
    },
  },
  minio: { settings: { gateway, buckets: [{ name: "backups" }] } },
  "network-policies": true,
  openbao: { settings: { selfSetUp: { clusters: ["luna", "sol"] } } },
  powerdns: { settings: { zones: ["luna.example.net"] } },
  "proxmox-csi": {
    settings: {
      url: "https://pve01.example.net:8006/api2/json",
      storageClasses: [{ name: "fast", storage: "rbd-vm", default: true }],
    },
  },
  reloader: true,
  zitadel: { settings: { gateway } },
};

/** All workloads of the platform. */
const workloads = `Deployment.apps/argocd/argocd-agent Deployment.apps/argocd/argocd-agent-principal
  DaemonSet.apps/istio-system/istio-cni-node DaemonSet.apps/istio-system/ztunnel
  Deployment.apps/istio-system/istiod Deployment.apps/openbao/openbao-agent-injector
  Deployment.apps/zitadel/zitadel Deployment.apps/zitadel/zitadel-login StatefulSet.apps/minio/minio
  StatefulSet.apps/openbao/openbao`.split(/\s+/);

describe("a platform in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  function kubernetes() {
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    assert.ok(cluster);
    return cluster;
  }

  it("is deployed as a whole", async () => {
    site.edit("luna", (config) => {
      config.addons = addons;
      config.domain = "luna.example.net";
      config.controlPlanes = { count: 1 };
      config.workers = { wk: { count: 2, memoryMiB: 12_288 } };
      // OpenBAO requires three nodes, and only the router can resolve the names in PowerDNS.
      config.machine = { scheduleOnControlPlanes: true, dnsServers: ["10.102.0.254"] };
    });
    await site.deploy("shared");
    await site.succeed("up luna --only");
    const { workloads: present, objects } = kubernetes();
    for (const workload of workloads) assert.ok(present[workload]?.readyAtMs !== undefined, workload);
    for (const object of [
      "ClusterIssuer.cert-manager.io//vault",
      "ClusterSecretStore.external-secrets.io//vault",
      "Cluster.postgresql.cnpg.io/zitadel/zitadel-database",
      "Cluster.postgresql.cnpg.io/powerdns/powerdns-database",
      "ConfigMap./openbao/openbao-set-up",
      "Deployment.apps/powerdns/powerdns",
      "CiliumClusterwideNetworkPolicy.cilium.io//default-deny",
      "CiliumClusterwideNetworkPolicy.cilium.io//mesh-probes",
      "SecurityPolicy.gateway.envoyproxy.io/monitoring/metrics-receiver",
      "ApplicationSet.argoproj.io/argocd/apps",
    ]) {
      assert.ok(objects[object], object);
    }
  });

  it("changes nothing in a state whose core objects have the types of earlier versions", async () => {
    await site.withEngine("luna", async (stack) => {
      const state = JSON.stringify(await stack.state.read());
      const earlier = state.replaceAll(/kubernetes:core\/v1:(?!Namespace|Secret)/g, "kubernetes:v1:");
      assert.notEqual(earlier, state);
      await stack.state.replace(await stack.state.read(), JSON.parse(earlier));
    });
    const { luna } = await site.succeed("up luna --only");
    assert.equal(luna?.result, "unchanged");
  });

  it("creates objects before a chart first", () => {
    const records = site.recordsSince(0);
    const at = (kind: string, subject: string) =>
      records.findIndex((record) => record.kind === kind && record.subject === subject);
    for (const [before, after] of [
      ["zitadel/zitadel-database", "zitadel/zitadel"],
      ["openbao/openbao-server", "openbao/openbao"],
    ] as const) {
      assert.ok(at("kubernetes.create", before) >= 0, before);
      assert.ok(at("kubernetes.create", before) < at("helm.install", after), `${before} before ${after}`);
    }
  });

  it("removes the mesh, and returns DNS to Talos without other changes", async () => {
    const dns = () => kubernetes().workloads["Deployment.apps/kube-system/coredns"];
    const before = dns();
    assert.ok(before);
    site.edit("luna", (config) => {
      const gone = ["coredns", "istio-base", "istio-cni", "istio-ztunnel", "istiod"];
      config.addons = Object.fromEntries(Object.entries(addons).filter(([name]) => !gone.includes(name)));
    });
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(changed(luna, "update"), [
      // Pods in the mesh's deleted namespace were allowed as part of the platform.
      "CiliumClusterwideNetworkPolicy luna-network-policies-ciliumclusterwidenetworkpolicy-default-deny",
      "ConfigurationApply lunacp01",
      "Release luna-cilium",
    ]);
    assert.deepEqual([changed(luna, "create"), changed(luna, "replace")], [[], []]);
    assert.deepEqual(changed(luna, "delete"), [
      "CiliumClusterwideNetworkPolicy luna-network-policies-ciliumclusterwidenetworkpolicy-mesh-probes",
      "Namespace luna-namespace-istio-system",
      "Release luna-coredns",
      "Release luna-istio-base",
      "Release luna-istio-cni",
      "Release luna-istio-ztunnel",
      "Release luna-istiod",
    ]);
    assert.deepEqual(dns(), before);
  });

  describe("keeps data", () => {
    const objects = (kind: string) => Object.values(kubernetes().objects).filter((object) => object.kind === kind);
    const claimsIn = (namespace: string) =>
      objects("PersistentVolumeClaim").filter(({ metadata }) => metadata.namespace === namespace).length;
    const loss =
      "4 claims would lose their volumes: minio/export-minio-0, minio/export-minio-1, minio/export-minio-2, minio/export-minio-3";
    const refusal = `cannot delete add-on minio: ${loss}; enable minio again, or permanently delete the data with \`allowDataLoss: [minio]\` in the stack file`;

    it("if the user replaces a namespace or a chart", async () => {
      const urn = (type: string, name: string) =>
        `urn:pulumi:luna::orrery::orrery:index:PlatformAddons$kubernetes:${type}::luna-${name}`;
      const replace = (resource: string) =>
        withPulumi(site, "luna", (stack, options) => stack.up({ ...options, replace: [resource] }));
      const refusal =
        "cannot replace the Namespace minio: Pulumi would delete the old one after the update, together with everything that belongs to it; if `--refresh` has found that it no longer exists, run `up` again to create it";
      const errors = await replace(urn("core/v1:Namespace", "namespace-minio"));
      assert.ok(errors.includes(refusal), errors.join("\n"));
      assert.deepEqual(await replace(urn("helm.sh/v3:Release", "minio")), []);
      assert.ok(kubernetes().workloads["StatefulSet.apps/minio/minio"]);
      assert.equal(claimsIn("minio"), 4);
    });

    it("if an add-on is removed from the stack file: preview warns, and up refuses", async () => {
      assert.equal(claimsIn("minio"), 4);
      site.edit("luna", (config) => {
        config.addons = { ...(config.addons as object), minio: false };
      });
      const mark = site.mark();
      const [preview] = (await site.run("preview luna --only")).stacks.filter(({ stack }) => stack === "luna");
      assert.deepEqual(withoutRetired(preview?.warnings), [refusal]);
      const outcome = await site.run("up luna --only", undefined, { previewFirst: false });
      assert.match(JSON.stringify(outcome.stacks.at(-1)?.failure), /cannot delete add-on minio: 4 claims would lose/);
      assert.deepEqual(site.recordsSince(mark, "helm.uninstall"), []);
      assert.deepEqual(site.recordsSince(mark, "volume.delete"), []);
      assert.equal(claimsIn("minio"), 4);
    });

    it("until the stack file allows to delete it, and then keeps that of all others", async () => {
      site.edit("luna", (config) => {
        config.allowDataLoss = ["minio"];
      });
      const others = claimsIn("openbao") + claimsIn("powerdns") + claimsIn("zitadel") + claimsIn("monitoring");
      assert.ok(others > 4, String(others));
      const { luna } = await site.succeed("up luna --only");
      assert.deepEqual(withoutRetired(luna?.warnings), [`the data of add-on minio is permanently deleted: ${loss}`]);
      assert.equal(claimsIn("minio"), 0);
      assert.equal(objects("PersistentVolume").length, others);
    });

    it("if its storage add-on is removed from the stack file", async () => {
      site.edit("luna", (config) => {
        config.addons = { ...(config.addons as object), "proxmox-csi": false };
        config.provided = ["default-storage-class"];
      });
      const outcome = await site.run("up luna --only", undefined, { previewFirst: false });
      assert.match(
        JSON.stringify(outcome.stacks.at(-1)?.failure),
        /cannot delete add-on proxmox-csi: \d+ claims would lose/,
      );
    });

    it("until the user destroys the cluster", async () => {
      const errors = await withPulumi(site, "luna", (stack, options) =>
        stack.destroy({ ...options, runProgram: true }),
      );
      assert.deepEqual(errors, []);
      assert.deepEqual(site.world().parts.proxmox?.vms, {});
    });
  });
});

describe("a cluster keeps its network plugin", () => {
  const site = twoNodeSite();
  const patch = { cluster: { network: { cni: { name: "none" } }, proxy: { disabled: true } } };
  const provide = (...patches: object[]) =>
    site.edit("luna", (config) => {
      config.provided = ["cni", "load-balancer"];
      config.addons = { cilium: false };
      config.machine = { ...(config.machine as object), patches };
    });
  const refusal = async () => JSON.stringify((await site.run("up luna --only")).stacks[0]);
  const ofCilium = () => {
    const { workloads: running, objects } = Object.values(site.world().parts.kubernetes?.clusters ?? {})[0];
    const kept = /^(DaemonSet.*\/cilium$|Cilium(LoadBalancer|L2|BGP)|Secret.*helm\.release\.v1\.cilium)/;
    const found = Object.entries({ ...objects, ...running }).filter(([name]) => kept.test(name));
    // Helm's records get another label for a moment.
    return JSON.stringify(found, (key, value) => (key === "resourceVersion" ? undefined : value), 1);
  };
  let original = "";
  const restore = () => writeFileSync(join(site.folder, "Pulumi.luna.yaml"), original);
  before(async () => {
    await site.deploy("luna");
    original = site.read("Pulumi.luna.yaml");
  });
  after(() => site.remove());

  it("if Talos would start another one", async () => {
    provide();
    assert.match(await refusal(), /provided: would make Talos start its own network plugin or kube-proxy/);
  });

  it("if another tool takes Cilium over", async () => {
    const [before, mark] = [ofCilium(), site.mark()];
    for (const kind of ["DaemonSet", "CiliumLoadBalancerIPPool", "Secret"])
      assert.ok(before.includes(`"${kind}.`), kind);
    provide(patch);
    const { luna } = await site.succeed("up luna --only");
    assert.ok(luna?.warnings.some((text) => text.startsWith("Orrery no longer manages Cilium")));
    await site.succeed("up luna --only");
    assert.equal(ofCilium(), before);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => kind.startsWith("node.")),
      [],
    );
  });

  it("if its patch is removed afterwards", async () => {
    provide();
    assert.match(
      await refusal(),
      /would change under running pods, from cni `none` without kube-proxy to cni `flannel`/,
    );
  });

  it("until the stack file allows Orrery's Cilium again", async () => {
    restore();
    assert.match(await refusal(), /provided: no longer contains cni, so Cilium would be installed over/);
    site.edit("luna", (config) => {
      config.allowNetworkPluginChange = true;
    });
    const { luna } = await site.succeed("up luna --only");
    assert.ok(changed(luna, "create").includes("Release luna-cilium"));
  });
});
