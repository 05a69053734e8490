import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../../../src/addons/addon.ts";
import {
  type DownstreamPlan,
  planDownstreamCluster,
} from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { tenantCluster } from "../../../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { type RemovalHooks, removalHooks } from "../../../../../src/features/downstream/resources/deletion-hooks.ts";
import { DeployedStack, ifLost } from "../../../../../src/operations/guards/deployed-stack.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { exampleCluster } from "./example.ts";

type Delivery = "direct" | "git";
type Inputs = { kind: string; metadata: object };

describe("hooks before downstream clusters are deleted", () => {
  const kubectl = fakeKubectl();
  const plan = planDownstreamCluster(exampleCluster("media"));
  const profiles = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "profiles", namespace: "projectsveltos" } };

  async function hooks(
    delivery: Delivery,
    clusters: DownstreamPlan[] = [plan],
    addons: AddonPlan[] = [],
    deployed = new DeployedStack(),
  ): Promise<RemovalHooks> {
    const program = () =>
      removalHooks("sol", {
        downstream: { clusters, platform: [profiles], interfaces: [], delivery },
        addons,
        kubeconfig: pulumi.secret("kubeconfig"),
        deployed,
        component: new pulumi.ComponentResource("orrery:index:PlatformAddons", "sol"),
      });
    return (await runMocked(program, {}, "sol")).result;
  }

  const urnOf = ({ kind, metadata }: Inputs) =>
    `urn:pulumi:sol::orrery::orrery:index:DownstreamClusters$kubernetes:group/v1:${kind}::sol-${kind.toLowerCase()}-${(metadata as { name: string }).name}`;

  /** Runs the hooks of an object in order. */
  async function run(bindings: pulumi.ResourceHookBinding, inputs: Inputs): Promise<void> {
    for (const hook of bindings.beforeDelete ?? []) {
      assert.ok(hook instanceof pulumi.ResourceHook);
      await hook.callback({ urn: urnOf(inputs), oldInputs: inputs } as unknown as pulumi.ResourceHookArgs);
    }
  }

  const workers = plan.steps.flat().find(({ kind }) => kind === "MachineDeployment") as unknown as Inputs;

  it("refuse to delete objects that Git applies, and explain how to remove them from the state", async () => {
    const { object, cluster } = await hooks("git");
    const head = "kubernetes:cluster.x-k8s.io/v1beta2:Cluster::sol-cluster-media";
    const forget = (urn: string) =>
      `remove it from the state instead: pulumi state delete '${urn}' --target-dependents`;
    const loss = "would be deleted before Git has created it, and with a cluster all of its machines";
    await assert.rejects(run(object, workers), {
      message: `the MachineDeployment media-workers ${loss}; ${forget(`urn:pulumi:sol::orrery::orrery:index:DownstreamClusters$${head}`)}`,
    });
    await assert.rejects(run(object, profiles), {
      message: `the ConfigMap profiles ${loss}; ${forget(urnOf(profiles))}`,
    });
    await assert.rejects(run(cluster, plan.cluster as unknown as Inputs), {
      message: /^the Cluster media would be deleted before Git has created it/,
    });
  });

  it("delete objects that were removed from Git and the stack file, and those that Pulumi applies", async () => {
    const old = { kind: "MachineDeployment", metadata: { name: "old-workers", namespace: "old" } };
    await run((await hooks("git")).object, old);
    await run((await hooks("direct")).object, workers);
  });

  describe("when an object is replaced", () => {
    const cluster = plan.cluster as unknown as Inputs;
    const namespace = { kind: "Namespace", metadata: { name: "media" } };
    const guard = "urn:pulumi:sol::orrery::orrery:index:DeletionGuard::sol";
    const deployed = () => new DeployedStack([guard, ...[cluster, workers, namespace, profiles].map(urnOf)]);
    const created = async (binding: pulumi.ResourceHookBinding, newInputs: Inputs) => {
      const [hook] = binding.beforeCreate ?? [];
      assert.ok(hook instanceof pulumi.ResourceHook);
      await hook.callback({ urn: urnOf(newInputs), newInputs } as unknown as pulumi.ResourceHookArgs);
    };

    it("refuse the replacement before anything changes", async () => {
      const made = await hooks("direct", [plan], [], deployed());
      const loss =
        "all machines of cluster media would be deleted, but it is still in the stack file; to replace its machines, change downstream.clusters.media.renewal";
      for (const [binding, inputs, message] of [
        [made.cluster, cluster, `cannot replace the Cluster media: ${loss}`],
        [made.machines, workers, `cannot replace the MachineDeployment media-workers: ${loss}`],
        [made.namespace, namespace, `cannot replace the Namespace media: ${loss}`],
        [made.object, profiles, "cannot replace the ConfigMap profiles: downstream clusters need it"],
      ] as const) {
        await assert.rejects(created(binding, inputs), { message: `${message}; ${ifLost}` });
      }
    });

    it("keep a cluster if only the API version changes, and refuse to delete the objects that its machines depend on", async () => {
      kubectl.respond = () => new Error("");
      const made = await hooks("direct", [plan], [], deployed());
      await run(made.cluster, cluster);
      await assert.rejects(run(made.machines, workers), {
        message: `cannot delete the MachineDeployment media-workers: it is still planned, and machines of a running cluster may depend on it; remove it from the state instead: pulumi state delete '${urnOf(workers)}'`,
      });
    });

    it("delete everything if the stack is destroyed", async () => {
      kubectl.respond = () => new Error("");
      const stack = deployed();
      const made = await hooks("direct", [plan], [], stack);
      stack.isDestroyed = true;
      await run(made.machines, workers);
      await assert.rejects(run(made.cluster, cluster), /^Error: cluster media was not deleted/);
    });
  });

  const tenant = tenantCluster(exampleCluster("media")) as unknown as Inputs;
  const asTenant = { ...plan, tenant: tenantCluster(exampleCluster("media")) };

  /** Sets the responses of `kubectl` by a part of the command. */
  function answering(answers: Record<string, string>): void {
    kubectl.commands = [];
    kubectl.respond = (command) => Object.entries(answers).find(([words]) => command.includes(words))?.[1] ?? "";
  }

  /** Returns an object with Pulumi and other tools as field managers, in the format of kubectl. */
  function owned(...others: string[]): string {
    const managers = ["pulumi-kubernetes-1a2b3c4d", ...others].map((manager) => ({ manager, operation: "Apply" }));
    const managedFields = [...managers, { manager: "manager", operation: "Update" }];
    return JSON.stringify({
      items: [
        {
          apiVersion: "cluster.x-k8s.io/v1beta2",
          kind: "X",
          metadata: { name: "m", namespace: "media", managedFields },
        },
      ],
    });
  }

  it("keep a cluster that moves between Cluster API objects and a TenantCluster", async () => {
    answering({
      "get clusters": owned("provider-kubernetes/cluster-media"),
      "get machinedeployments": owned(),
    });
    await run((await hooks("direct", [asTenant])).cluster, plan.cluster as unknown as Inputs);
    assert.deepEqual(
      kubectl.commands.map((line) => line.replace(/--(patch-file|filename) .*/, "")),
      [
        "patch tenantclusters.platform.orrery media --namespace media --type merge ",
        "get clusters.cluster.x-k8s.io --namespace media --show-managed-fields --output json",
        "apply --server-side --field-manager=pulumi-kubernetes-1a2b3c4d ",
        "get machinedeployments.cluster.x-k8s.io --namespace media --show-managed-fields --output json",
      ],
      "does not change fields if no other tool has applied the object",
    );
  });

  it("delete a TenantCluster only after Crossplane has released the cluster", async () => {
    const wrapper = (managementPolicies: string[]) =>
      JSON.stringify({
        items: [
          {
            metadata: { name: "cluster", labels: { "crossplane.io/composite": "media" } },
            spec: { managementPolicies },
          },
        ],
      });
    answering({
      "get objects": wrapper(["Observe"]),
      "get clusters": owned("provider-kubernetes/cluster-media"),
      "get machinedeployments": owned(),
    });
    await run((await hooks("direct")).tenant, tenant);
    assert.deepEqual(
      kubectl.commands.map((line) => line.split(" ").slice(0, 3).join(" ")),
      [
        "patch tenantclusters.platform.orrery media",
        "get objects.kubernetes.m.crossplane.io --namespace",
        "delete tenantclusters.platform.orrery media",
        "get clusters.cluster.x-k8s.io --namespace",
        "apply --server-side --field-manager=provider-kubernetes/cluster-media",
        "get machinedeployments.cluster.x-k8s.io --namespace",
      ],
    );
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
    answering({ "get objects": wrapper(["*"]) });
    await assert.rejects(run((await hooks("direct")).tenant, tenant), {
      message: /Crossplane still manages the cluster after 300 seconds; nothing was deleted$/,
    });
    delete process.env.ORRERY_POLL_INTERVAL_MS;
    assert.ok(kubectl.commands.every((line) => !line.startsWith("delete")));
  });

  it("delete the TenantCluster of a removed cluster, and wait for its machines", async () => {
    answering({
      "get tenantclusters": "tenantcluster.platform.orrery/media",
      "get clusters": '{"items":[]}',
      "get taloscontrolplanes": '{"items":[]}',
      "wait tenantclusters": "met",
    });
    await run((await hooks("direct", [])).tenant, tenant);
    assert.ok(
      kubectl.commands.includes(
        "delete tenantclusters.platform.orrery media --namespace media --ignore-not-found --cascade=foreground --wait=false",
      ),
    );
  });

  it("refuse to delete a cluster that Git still contains, because its engine would recreate it", async () => {
    const engines = [{ name: "argocd", provides: ["delivery:argocd"], objects: [] }] as unknown as AddonPlan[];
    const resource = { group: "cluster.x-k8s.io", kind: "Cluster", namespace: "media", name: "media" };
    const application = (resources: object[]) =>
      JSON.stringify({
        items: [
          {
            apiVersion: "argoproj.io/v1alpha1",
            kind: "Application",
            metadata: { name: "apps", namespace: "argocd" },
            status: { resources },
          },
        ],
      });
    answering({ "get applications": application([resource]), "get clusters": "cluster/media" });
    const { cluster } = await hooks("direct", [], engines);
    await assert.rejects(run(cluster, plan.cluster as unknown as Inputs), {
      message:
        "the Cluster media/media is still in Git, and Argo CD would recreate it, because the Application argocd/apps applies it: delete it from the repository with `npx orrery up sol --push`. Or run `npx orrery render sol --to <folder> --taken-back`, commit and push, and retry after Argo CD has synchronized",
    });
    assert.ok(!kubectl.commands.some((line) => line.startsWith("delete")));
    answering({
      "get applications": application([{ ...resource, requiresPruning: true }]),
      "get clusters": '{"items":[]}',
      "get taloscontrolplanes": '{"items":[]}',
      "wait clusters": "met",
    });
    await run((await hooks("direct", [], engines)).cluster, plan.cluster as unknown as Inputs);
    // In the foreground, the ProxmoxCluster can stay indefinitely.
    assert.ok(kubectl.commands.some((line) => /^delete clusters\S+ media .* --cascade=background /.test(line)));
  });

  it("refuse to delete a definition that is in use", async () => {
    const definition = { kind: "CompositeResourceDefinition", metadata: { name: "tenantclusters.platform.orrery" } };
    answering({ "get tenantclusters": JSON.stringify({ items: [{ metadata: { name: "lab", namespace: "lab" } }] }) });
    await assert.rejects(run((await hooks("direct")).definition, definition), {
      message:
        /^the definition tenantclusters\.platform\.orrery was not deleted: lab\/lab would also be deleted; delete them first/,
    });
    answering({ "get tenantclusters": JSON.stringify({ items: [] }) });
    await run((await hooks("direct")).definition, definition);
    assert.ok(
      kubectl.commands.some((line) =>
        line.startsWith("delete compositeresourcedefinitions.apiextensions.crossplane.io"),
      ),
    );
  });

  it("delete a definition whose kind Crossplane has never registered", async () => {
    const definition = { kind: "CompositeResourceDefinition", metadata: { name: "tenantclusters.platform.orrery" } };
    const unknown = new Error(`error: the server doesn't have a resource type "tenantclusters"`);
    answering({});
    kubectl.respond = (command) => (command.startsWith("get tenantclusters") ? unknown : "");
    await run((await hooks("direct")).definition, definition);
    assert.ok(kubectl.commands.some((line) => line.startsWith("delete compositeresourcedefinitions")));
  });

  it("suggest a solution if the management cluster is lost", async () => {
    kubectl.respond = () => new Error("Unable to connect to the server: dial tcp: no route to host");
    const { cluster } = await hooks("direct");
    await assert.rejects(run(cluster, plan.cluster as unknown as Inputs), {
      message: `cluster media was not deleted: Unable to connect to the server: dial tcp: no route to host; if the management cluster is lost, delete the VMs of media manually, then remove the cluster from the state: pulumi state delete '${urnOf(plan.cluster as unknown as Inputs)}' --target-dependents`,
    });
  });

  it("keep a namespace and its credentials if it contains a cluster of another user", async () => {
    const { namespace } = await hooks("git");
    const objects = [
      { kind: "Namespace", metadata: { name: "media" } },
      { kind: "Secret", metadata: { name: "media-proxmox", namespace: "media" } },
    ];
    const get = "get clusters.cluster.x-k8s.io media --namespace media";
    kubectl.respond = (command) => (command.startsWith(get) ? "cluster.cluster.x-k8s.io/media" : new Error(""));
    for (const inputs of objects) {
      const message = /^nothing in the namespace media was deleted: the cluster media still exists, /;
      await assert.rejects(run(namespace, inputs), { message });
    }
    kubectl.respond = () => "";
    for (const inputs of objects) await run(namespace, inputs);
    kubectl.respond = () => new Error(`error: the server doesn't have a resource type "clusters"`);
    for (const inputs of objects) await run(namespace, inputs);
  });

  it("keep the namespace of a removed cluster while it contains volumes of another user", async () => {
    const claim = {
      metadata: { name: "data", namespace: "media" },
      spec: { volumeName: "pvc-1" },
      status: { phase: "Bound" },
    };
    const volume = { metadata: { name: "pvc-1" }, spec: { csi: { driver: "x" }, claimRef: claim.metadata } };
    answering({
      "get persistentvolumes": JSON.stringify({ items: [volume] }),
      "get persistentvolumeclaims": JSON.stringify({ items: [claim] }),
    });
    const namespace = { kind: "Namespace", metadata: { name: "media" } };
    await assert.rejects(run((await hooks("direct", [])).namespace, namespace), {
      message:
        "cannot delete namespace media: 1 claim would lose its volume: media/data; revert the change to keep the data, or back up what you need, delete the claims with kubectl, then run `up` again",
    });
  });
});
