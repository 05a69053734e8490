import assert from "node:assert/strict";
import { Provider } from "@pulumi/kubernetes/provider.js";
import * as pulumi from "@pulumi/pulumi";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { platformServiceDefinition } from "../../../../../src/features/downstream/resources/crossplane/platform-service.ts";
import {
  settledMark,
  tenantCluster,
} from "../../../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { removalHooks } from "../../../../../src/features/downstream/resources/deletion-hooks.ts";
import {
  DownstreamClusters,
  type DownstreamClustersArgs,
} from "../../../../../src/features/downstream/resources/downstream-clusters.ts";
import { DeployedStack } from "../../../../../src/operations/guards/deployed-stack.ts";
import { type Registered, runMocked } from "../../../../support/mocks.ts";
import { exampleCluster } from "./example.ts";

/** Pulumi's marker for secrets in its wire format. */
const secretMark = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };

/** Registers the component with mocks, and returns its resources. */
async function register(changes: Partial<DownstreamClustersArgs> = {}): Promise<Registered[]> {
  const media = exampleCluster("media");
  const image = { schematic: "0", installer: media.installer, fileIds: { pve01: "files:iso/talos.iso" } };
  const program = () => {
    const kubernetes = new Provider("kubernetes", {});
    return new DownstreamClusters("sol", {
      clusters: (["media", "dev"] as const).map((name) => planDownstreamCluster(exampleCluster(name))),
      templates: [
        {
          name: "v1.11.5-376567988ad3",
          tags: media.templateTags,
          release: media.release,
          image,
          host: "pve01",
          storage: "rbd-vm",
          pool: "orrery",
        },
      ],
      platform: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "profiles", namespace: "projectsveltos" } }],
      interfaces: [],
      dataOf: () => undefined,
      secrets: {
        downstreamProxmoxToken: pulumi.secret("canary"),
        downstreamHarvesterKubeconfig: pulumi.secret("canary"),
      },
      kubernetes,
      kubeconfig: pulumi.secret("kubeconfig"),
      removal: removalHooks("sol", {
        addons: [],
        kubeconfig: pulumi.secret("kubeconfig"),
        deployed: new DeployedStack(),
        component: kubernetes,
      }),
      after: [kubernetes],
      delivery: "direct",
      wait: true,
      ...changes,
    });
  };
  return (await runMocked(program, {}, "sol")).resources;
}

/** Returns names without the hashes of templates. */
function namesOf(tree: readonly Registered[]): string[] {
  return tree.map(({ name }) => name.replace(/-[0-9a-f]{8}$/, "-*")).sort();
}

describe("DownstreamClusters", () => {
  let tree: Registered[];
  before(async () => {
    tree = await register();
  });

  function get(name: string): Registered {
    const found = tree.find((resource) => resource.name === name);
    assert.ok(found, `${name} is among ${tree.map((resource) => resource.name).join(", ")}`);
    return found;
  }

  it("registers exactly these resources", () => {
    assert.deepEqual(namesOf(tree), [
      "kubernetes",
      "sol",
      "sol-cluster-dev",
      "sol-cluster-media",
      "sol-configmap-profiles",
      "sol-dev",
      "sol-dev-autoscaler",
      "sol-harvestercluster-dev",
      "sol-harvestermachinetemplate-dev-control-plane-*",
      "sol-harvestermachinetemplate-dev-workers-*",
      "sol-machinedeployment-dev-workers",
      "sol-machinedeployment-media-workers",
      "sol-machinehealthcheck-dev-workers",
      "sol-machinehealthcheck-media-workers",
      "sol-machines-finish",
      "sol-machines-start",
      "sol-media",
      "sol-proxmoxcluster-media",
      "sol-proxmoxmachinetemplate-media-control-plane-*",
      "sol-proxmoxmachinetemplate-media-workers-*",
      "sol-secret-dev-dev-harvester",
      "sol-secret-media-media-proxmox",
      "sol-talosconfigtemplate-dev-workers-*",
      "sol-talosconfigtemplate-media-workers-*",
      "sol-taloscontrolplane-dev-control-plane",
      "sol-taloscontrolplane-media-control-plane",
      "sol-template-v1.11.5-376567988ad3",
    ]);
  });

  it("leaves the deletion of a cluster's objects to Cluster API", () => {
    const mine = tree.filter(({ name, type }) => type.includes("x-k8s.io") && name.includes("media"));
    const cluster = mine.find(({ name }) => name === "sol-cluster-media");
    assert.equal(cluster?.deletedWith, "");
    for (const resource of mine) {
      if (resource !== cluster) assert.equal(resource.deletedWith, "sol-cluster-media", resource.name);
      assert.equal(resource.retainOnDelete, resource === cluster, "a hook decides whether the cluster is deleted");
    }
  });

  it("creates control planes after the objects that they refer to, and workers after control planes", () => {
    assert.ok(
      get("sol-machinedeployment-media-workers").dependsOn.includes("sol-taloscontrolplane-media-control-plane"),
    );
    const before = get("sol-taloscontrolplane-media-control-plane").dependsOn.join(" ");
    for (const wanted of ["proxmoxcluster-media", "media-control-plane-", "talosconfigtemplate-media-workers-"]) {
      assert.ok(before.includes(wanted), `${wanted} in ${before}`);
    }
    assert.ok(get("sol-cluster-media").dependsOn.includes("sol-secret-media-media-proxmox"));
  });

  it("waits for an old namespace of the same name before it creates anything in a cluster's namespace", () => {
    for (const { name, type, createHooks } of tree) {
      const expected =
        type === "kubernetes:core/v1:Namespace"
          ? ["sol-downstream-old-namespace"]
          : type.startsWith("kubernetes:")
            ? ["sol-downstream-live-namespace"]
            : [];
      const hooks = createHooks.filter((hook) => /-(old|live)-namespace$/.test(hook));
      assert.deepEqual(hooks, expected, name);
    }
  });

  it("keeps credentials secret", () => {
    const { inputs } = get("sol-secret-media-media-proxmox");
    assert.deepEqual(inputs.stringData, {
      ...secretMark,
      value: { url: "https://pve01.example.net:8006", token: "capmox@pve!capi", secret: "canary" },
    });
    const others = tree.filter(({ name }) => !name.includes("-secret-"));
    assert.doesNotMatch(JSON.stringify(others), /canary/);
  });

  it("creates the VM template for machines", () => {
    const { inputs, deleteBeforeReplace, ignoreChanges } = get("sol-template-v1.11.5-376567988ad3");
    assert.equal(deleteBeforeReplace, true, "Cluster API creates no machines while two templates have the same tags");
    assert.equal(inputs.template, true);
    assert.equal(inputs.started, false);
    assert.equal(inputs.poolId, "orrery", "the API token has no rights outside of the pool");
    assert.ok(ignoreChanges?.includes("poolId"), "existing templates stay unchanged");
    assert.deepEqual(inputs.tags, ["orrery-template", "v1.11.5-376567988ad3"]);
    assert.deepEqual(inputs.cdrom, { fileId: "files:iso/talos.iso", interface: "ide2" });
  });

  it("replaces machines with a separate program, after the objects or in parallel to those that Git applies", async () => {
    const clusters = [planDownstreamCluster(exampleCluster("media", { replace: ["media-workers-x7k2p"] }))];
    for (const [delivery, after] of [
      ["direct", "sol-machinehealthcheck-media-workers"],
      ["git", "sol-media"],
    ] as const) {
      const command = (await register({ clusters, delivery })).find(({ name }) => name === "sol-media-replace");
      assert.equal(command?.inputs.create, "node components/downstream-clusters/lifecycle/replace.ts");
      assert.ok(command.dependsOn.includes(after), command.dependsOn.join(" "));
      const environment = JSON.stringify(command.inputs.environment);
      assert.ok(environment.includes(JSON.stringify(secretMark).slice(1, -1)), "the kubeconfig is a secret");
    }
  });

  it("creates a TenantCluster instead of the objects, after its definition", async () => {
    const clusters = [exampleCluster("media"), exampleCluster("dev")].map((args) => ({
      ...planDownstreamCluster(args),
      tenant: tenantCluster(args),
    }));
    const made = await register({ clusters, interfaces: [platformServiceDefinition()] });
    assert.deepEqual(
      namesOf(made).filter((name) => !namesOf(tree).includes(name)),
      [
        "sol-compositeresourcedefinition-platformservices.platform.orrery",
        "sol-tenantcluster-dev",
        "sol-tenantcluster-media",
      ],
    );
    assert.deepEqual(
      made.filter(({ type }) => type.includes("x-k8s.io")),
      [],
    );
    const media = made.find(({ name }) => name === "sol-tenantcluster-media");
    assert.equal(media?.retainOnDelete, true);
    for (const wanted of ["sol-media", "sol-secret-media-media-proxmox", "sol-compositeresourcedefinition-platform"]) {
      assert.ok(
        media.dependsOn.some((name) => name.startsWith(wanted)),
        `${wanted} in ${media.dependsOn.join(" ")}`,
      );
    }
    const { metadata } = media.inputs as { metadata: { annotations: Record<string, string> } };
    const mark = settledMark(tenantCluster(exampleCluster("media")));
    assert.equal(metadata.annotations["pulumi.com/waitFor"], JSON.stringify([`jsonpath={.status.settled}=${mark}`]));
    assert.ok(
      made.some(({ name, dependsOn }) => name === "sol-dev-autoscaler" && dependsOn.includes("sol-tenantcluster-dev")),
    );
  });

  it("does not create objects that Git applies", async () => {
    assert.deepEqual(namesOf(await register({ delivery: "git" })), [
      "kubernetes",
      "sol",
      "sol-dev",
      "sol-dev-autoscaler",
      "sol-machines-finish",
      "sol-machines-start",
      "sol-media",
      "sol-secret-dev-dev-harvester",
      "sol-secret-media-media-proxmox",
      "sol-template-v1.11.5-376567988ad3",
    ]);
  });
});
