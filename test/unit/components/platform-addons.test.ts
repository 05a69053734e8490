import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { type AddonPlan, planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { type Registered, runMocked } from "../../support/mocks.ts";
import { wiredPlatform } from "../../support/wired.ts";
import { configOf, factsOf, newPlatform } from "../addons/facts.ts";

const addons = {
  coredns: true,
  "proxmox-csi": {
    settings: { url: "https://pve01:8006/api2/json", storageClasses: [{ name: "fast", storage: "rbd-vm" }] },
  },
  "cert-manager": true,
};

/** Pulumi's marker for secrets in its wire format. */
const secretMark = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };

/** Registers the component with mocks, and returns its resources. */
async function register(planned: AddonPlan[], secrets: Record<string, string>): Promise<Registered[]> {
  const outputs = Object.fromEntries(Object.entries(secrets).map(([key, value]) => [key, pulumi.secret(value)]));
  const program = () => wiredPlatform("sol", { ...newPlatform(), addons: planned, secrets: outputs });
  return (await runMocked(program, {}, "sol")).resources;
}

describe("PlatformAddons", () => {
  const { addons: planned, problems } = planAddons(configOf({ addons }), factsOf("sol"));
  let tree: Registered[];

  before(async () => {
    assert.deepEqual(problems, []);
    tree = await register(planned, { proxmoxCsiToken: "canary" });
  });

  function get(name: string): Registered {
    const found = tree.find((resource) => resource.name === name);
    assert.ok(found, `${name} is among ${tree.map((resource) => resource.name).join(", ")}`);
    return found;
  }

  it("registers exactly these resources", () => {
    assert.deepEqual(tree.map(({ type, name }) => `${type} ${name}`).sort(), [
      "kubernetes:cert-manager.io/v1:Certificate sol-cert-manager-certificate-cluster-ca",
      "kubernetes:cert-manager.io/v1:ClusterIssuer sol-cert-manager-clusterissuer-cluster-ca",
      "kubernetes:cert-manager.io/v1:ClusterIssuer sol-cert-manager-clusterissuer-self-signed",
      "kubernetes:cilium.io/v2:CiliumBGPAdvertisement sol-cilium-ciliumbgpadvertisement-cluster",
      "kubernetes:cilium.io/v2:CiliumBGPClusterConfig sol-cilium-ciliumbgpclusterconfig-cluster",
      "kubernetes:cilium.io/v2:CiliumBGPPeerConfig sol-cilium-ciliumbgppeerconfig-node",
      "kubernetes:cilium.io/v2:CiliumLoadBalancerIPPool sol-cilium-ciliumloadbalancerippool-default",
      "kubernetes:core/v1:Namespace sol-namespace-cert-manager",
      "kubernetes:core/v1:Namespace sol-namespace-csi-proxmox",
      "kubernetes:core/v1:Secret sol-secret-csi-proxmox-proxmox-csi-plugin",
      "kubernetes:helm.sh/v3:Release sol-cert-manager",
      "kubernetes:helm.sh/v3:Release sol-cilium",
      "kubernetes:helm.sh/v3:Release sol-coredns",
      "kubernetes:helm.sh/v3:Release sol-gateway-api",
      "kubernetes:helm.sh/v3:Release sol-proxmox-csi",
      "orrery:index:PlatformAddons sol",
      "pulumi:providers:kubernetes sol-kubernetes",
    ]);
  });

  it("makes the component the parent of all resources, with its own provider", () => {
    for (const { name, type, parent, provider } of tree) {
      if (type === "orrery:index:PlatformAddons") continue;
      assert.equal(parent, "sol", name);
      if (type !== "pulumi:providers:kubernetes") assert.equal(provider, "sol-kubernetes", name);
    }
  });

  it("makes an add-on wait for its dependencies, its namespace and its secrets only", () => {
    assert.deepEqual(get("sol-gateway-api").dependsOn, []);
    assert.deepEqual(get("sol-cilium").dependsOn, ["sol-gateway-api"]);
    const cilium = [
      "sol-cilium",
      "sol-cilium-ciliumbgpadvertisement-cluster",
      "sol-cilium-ciliumbgpclusterconfig-cluster",
      "sol-cilium-ciliumbgppeerconfig-node",
      "sol-cilium-ciliumloadbalancerippool-default",
    ];
    assert.deepEqual(get("sol-coredns").dependsOn, cilium);
    assert.deepEqual(get("sol-cert-manager").dependsOn, ["sol-coredns", "sol-namespace-cert-manager"]);
    assert.deepEqual(get("sol-proxmox-csi").dependsOn, [
      "sol-coredns",
      "sol-namespace-csi-proxmox",
      "sol-secret-csi-proxmox-proxmox-csi-plugin",
    ]);
    assert.deepEqual(get("sol-cert-manager-certificate-cluster-ca").dependsOn, ["sol-cert-manager"]);
  });

  it("sets the pod security level of namespaces", () => {
    assert.deepEqual(get("sol-namespace-csi-proxmox").inputs.metadata, {
      name: "csi-proxmox",
      labels: { "pod-security.kubernetes.io/enforce": "privileged" },
    });
  });

  it("installs charts from the project's archives, without a request to a repository", () => {
    const { chart, version, repositoryOpts, maxHistory, timeout, namespace, name } = get("sol-cilium").inputs;
    assert.deepEqual(
      { chart, version, repositoryOpts, maxHistory, timeout, namespace, name },
      {
        chart: "vendor/charts/cilium-1.18.4.tgz",
        version: "1.18.4",
        repositoryOpts: undefined,
        maxHistory: 3,
        timeout: 1200,
        namespace: "kube-system",
        name: "cilium",
      },
    );
    assert.equal(get("sol-proxmox-csi").inputs.chart, "vendor/charts/proxmox-csi-plugin-0.5.9.tgz");
  });

  it("stores a secret only in its Secret, encrypted in the state", () => {
    const { inputs, updateHooks } = get("sol-secret-csi-proxmox-proxmox-csi-plugin");
    assert.deepEqual(updateHooks, ["sol-fixed-secrets", "sol-changed-secrets"]);
    const { stringData } = inputs;
    assert.deepEqual({ ...(stringData as object), value: 0 }, { ...secretMark, value: 0 });
    const value = (stringData as { value: Record<string, string> }).value;
    const parsed = JSON.parse(value["config.yaml"] ?? "");
    assert.equal(parsed.clusters[0].token_secret, "canary");
    const others = tree.filter(({ name }) => name !== "sol-secret-csi-proxmox-proxmox-csi-plugin");
    assert.ok(!JSON.stringify(others).includes("canary"));
  });

  it("keeps encryption keys in the cluster when another tool takes over the Secrets", async () => {
    const zitadel = planAddons(
      configOf({ addons: { ...addons, "cloudnative-pg": true, zitadel: true } }),
      factsOf("sol"),
    );
    const keys = { proxmoxCsiToken: "token", zitadelMasterkey: "key", zitadelAdminPassword: "password" };
    const kept = (await register(zitadel.addons, keys)).filter(({ retainOnDelete }) => retainOnDelete);
    assert.deepEqual(
      kept.map(({ name }) => name),
      ["sol-secret-zitadel-zitadel-masterkey"],
    );
  });

  it("identifies the provider's cluster, and keeps the kubeconfig secret", () => {
    const { clusterIdentifier, kubeconfig, ...settings } = get("sol-kubernetes").inputs;
    assert.equal(clusterIdentifier, "sol-101");
    assert.deepEqual(kubeconfig, { ...secretMark, value: "apiVersion: v1" });
    const enabled = Object.keys(settings).filter((key) => settings[key] === "true");
    assert.deepEqual(enabled.sort(), [
      "enableConfigMapMutable",
      "enablePatchForce",
      "enableSecretMutable",
      "upsertExistingObjects",
    ]);
  });

  it("does not skip an unreachable cluster for a variable of the user", async () => {
    process.env.PULUMI_K8S_SKIP_UPDATE_UNREACHABLE = "true";
    const resources = await register([], {}).finally(() => delete process.env.PULUMI_K8S_SKIP_UPDATE_UNREACHABLE);
    assert.equal(resources.find(({ name }) => name === "sol-kubernetes")?.inputs.skipUpdateUnreachable, "false");
    assert.equal(get("sol-kubernetes").inputs.skipUpdateUnreachable, undefined);
  });

  it("creates an Application for an add-on of Argo CD, and manages all other objects with Pulumi", async () => {
    const git = { repository: { url: "https://git.example.net/clusters.git" } };
    const configured = { addons: { ...addons, argocd: { settings: git }, "cert-manager": { delivery: "argocd" } } };
    const plan = planAddons(configOf(configured), factsOf("sol"));
    assert.deepEqual(plan.problems, []);
    const resources = await register(plan.addons, { proxmoxCsiToken: "canary" });
    const mine = resources.filter(({ name }) => name.includes("cert-manager"));
    assert.deepEqual(mine.map(({ type, name }) => `${type} ${name}`).sort(), [
      "kubernetes:argoproj.io/v1alpha1:Application sol-cert-manager-application",
      "kubernetes:cert-manager.io/v1:Certificate sol-cert-manager-certificate-cluster-ca",
      "kubernetes:cert-manager.io/v1:ClusterIssuer sol-cert-manager-clusterissuer-cluster-ca",
      "kubernetes:cert-manager.io/v1:ClusterIssuer sol-cert-manager-clusterissuer-self-signed",
      "kubernetes:core/v1:Namespace sol-namespace-cert-manager",
    ]);
    const application = mine.find(({ type }) => type.endsWith(":Application"));
    assert.ok(application);
    assert.ok(application.dependsOn.includes("sol-argocd"), String(application.dependsOn));
    const { annotations } = application.inputs.metadata as { annotations: Record<string, string> };
    assert.equal(annotations["pulumi.com/waitFor"], "jsonpath={.status.health.status}=Healthy");
    const issuer = mine.find(({ name }) => name.endsWith("clusterissuer-self-signed"));
    assert.deepEqual(issuer?.dependsOn, ["sol-cert-manager-application"]);
  });

  it("creates the namespace of Sveltos' registration first, and gives objects of the core group a type with a group", async () => {
    const configured = { addons: { coredns: true, sveltos: true, "metrics-server": { delivery: "sveltos" } } };
    const registered = await register(planAddons(configOf(configured), factsOf("sol")).addons, {});
    const mine = registered.filter(({ name }) => /sveltos|metrics-server/.test(name));
    assert.deepEqual(mine.map(({ type, name }) => `${type} ${name}`).sort(), [
      "kubernetes:config.projectsveltos.io/v1beta1:ClusterProfile sol-metrics-server-clusterprofile",
      "kubernetes:core/v1:ConfigMap sol-metrics-server-configmap",
      "kubernetes:core/v1:Namespace sol-namespace-projectsveltos",
      "kubernetes:core/v1:Namespace sol-sveltos-namespace-mgmt",
      "kubernetes:helm.sh/v3:Release sol-sveltos",
      "kubernetes:lib.projectsveltos.io/v1beta1:SveltosCluster sol-sveltos-sveltoscluster-mgmt-mgmt",
    ]);
    const registration = mine.find(({ type }) => type.endsWith(":SveltosCluster"));
    assert.deepEqual(registration?.dependsOn, ["sol-sveltos", "sol-sveltos-namespace-mgmt"]);
  });

  it("waits for old namespaces before creating anything, and prepares releases for adoption", () => {
    const hooks: Record<string, string[]> = {
      "kubernetes:core/v1:Secret": ["sol-platform-live-namespace", "sol-fixed-secrets"],
      "kubernetes:core/v1:Namespace": ["sol-keep-platform", "sol-platform-old-namespace"],
      "kubernetes:helm.sh/v3:Release": [
        "sol-others-in-git",
        "sol-platform-live-namespace",
        "sol-pause-argocd",
        "sol-take-over",
        "sol-watch-causes",
      ],
      "orrery:index:PlatformAddons": [],
      "pulumi:providers:kubernetes": [],
    };
    for (const { type, name, createHooks } of tree) {
      assert.deepEqual(createHooks, hooks[type] ?? ["sol-platform-live-namespace", "sol-defined"], name);
    }
  });

  it("checks the volumes and storage classes of a chart before it changes, with every delivery", async () => {
    const git = { repository: { url: "https://git.example.net/clusters.git" } };
    const engines = { argocd: { settings: git }, flux: true, sveltos: true };
    const hooksOf = async (delivery: string, type: string) => {
      const configured = { addons: { coredns: true, ...engines, "metrics-server": { delivery } } };
      const registered = await register(planAddons(configOf(configured), factsOf("sol")).addons, {});
      return registered
        .find((each) => each.type.endsWith(type) && each.name.startsWith("sol-metrics-server"))
        ?.updateHooks.filter((hook) => !hook.endsWith("-causes"));
    };
    const checks = ["sol-fixed-claims", "sol-quorum", "sol-used-pools", "sol-retain-volumes", "sol-new-classes"];
    assert.deepEqual(await hooksOf("direct", ":Release"), [
      ...checks.toSpliced(4, 0, "sol-recover"),
      "sol-chart-credentials",
    ]);
    assert.deepEqual(await hooksOf("argocd", ":Application"), [...checks, "sol-await-argocd"]);
    assert.deepEqual(await hooksOf("flux", ":HelmRelease"), checks);
    assert.deepEqual(await hooksOf("sveltos", ":ConfigMap"), checks);
  });
});
