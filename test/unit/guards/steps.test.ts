import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { SdnResources } from "../../../components/network/sdn-resources.ts";
import { ImageFiles } from "../../../components/talos-image/image-files.ts";
import { backupSecretKey } from "../../../src/addons/backup-store.ts";
import { keepHook } from "../../../src/addons/delivery/deletion-hook.ts";
import { keepNetworkHook } from "../../../src/addons/delivery/network-hook.ts";
import { recreatedNamespaceHook } from "../../../src/addons/delivery/recreated-namespace.ts";
import { fixedClaimsHook, quorumHook } from "../../../src/addons/delivery/stateful-sets.ts";
import { usedPoolsHook } from "../../../src/addons/delivery/storage-classes.ts";
import { guardEmptyData } from "../../../src/features/backups/guards/empty-data.ts";
import { storeSecretName } from "../../../src/features/backups/plan/store-settings.ts";
import { removalHooks } from "../../../src/features/downstream/resources/deletion-hooks.ts";
import { gitHooks } from "../../../src/features/gitops/delivery/left-in-git.ts";
import { serveHttp } from "../../../src/lab/loopback.ts";
import { engineCommandOf } from "../../../src/model/engine-command.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { stopsRun } from "../../../src/model/verdict.ts";
import { fixedSecretsHook } from "../../../src/operations/addons/fixed-secrets.ts";
import { DeletionGuard } from "../../../src/operations/guards/deletion-guard.ts";
import { DeployedStack } from "../../../src/operations/guards/deployed-stack.ts";
import { keepConfigurations, keepSecrets, machineGuard } from "../../../src/operations/guards/replacement-hooks.ts";
import { preflightGuardsOf } from "../../../src/operations/hooks/guard-hooks.ts";
import { ConfigurationPreview } from "../../../src/operations/nodes/configuration-preview.ts";
import { addNodeGuards } from "../../../src/operations/nodes/node-preflight.ts";
import { Removal } from "../../../src/operations/nodes/removal.ts";
import { UpgradeHooks } from "../../../src/operations/nodes/upgrade-hooks.ts";
import { vmHooks } from "../../../src/operations/nodes/vms/update-hooks.ts";
import { checkFlags } from "../../../src/program/guards/flags/check-flags.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { apiWith, callHook, testGuard, toolReplies, withHooks } from "../../support/guards.ts";
import { resolved, runMocked } from "../../support/mocks.ts";
import { alone } from "../../support/plain-operations.ts";
import { stateOf } from "../../support/stored-state.ts";
import { vmGates } from "../../support/vm-gates.ts";
import { wiredNetwork } from "../../support/wired.ts";
import { check, deploy } from "../program/plan/images/site.ts";
import { managementSite } from "./management-site.ts";

describe("the guards of single steps", () => {
  const replies = toolReplies();
  const kubeconfig = pulumi.output("kubeconfig");
  const urn = (name: string, ...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, name);
  const stackWith = (...urns: string[]) => new DeployedStack([urn("deletion-guard", types.deletionGuard), ...urns]);
  const release = (name: string, before: object, values: object) => ({
    oldInputs: { name, values: before },
    newInputs: { name, values },
  });
  const inGit = (...resources: object[]) =>
    replies.set(/get applications/, [
      {
        apiVersion: "argoproj.io/v1alpha1",
        kind: "Application",
        metadata: { name: "apps", namespace: "argocd" },
        status: { resources },
      },
    ]);
  function bindVolume(namespace: string, spec: object = {}): void {
    replies.set(/persistentvolumes /, [{ metadata: { name: "pv" }, spec }]);
    replies.set(/persistentvolumeclaims/, [
      { metadata: { name: "data", namespace }, spec: { volumeName: "pv" }, status: { phase: "Bound" } },
    ]);
  }

  describe("of a cluster", () => {
    testGuard("destroy", /is protected/, async (isHarmful) => {
      const deployed = stackWith();
      const args = {
        problem: async () => (isHarmful ? "x is protected" : undefined),
        before: Promise.resolve({ resources: [], hasSkipped: false }),
        deployed,
        isIndivisible: true,
      };
      await withHooks(() => new DeletionGuard(args), "beforeDelete").finally(() =>
        assert.equal(deployed.isDestroyed, !isHarmful),
      );
    });

    testGuard("secrets", /cannot be replaced/, (isHarmful) =>
      callHook(() => keepSecrets("x", isHarmful ? deploy({}) : deployedIn(StoredResources.none))),
    );
    testGuard("secrets", /missing from the state/, (isHarmful) =>
      callHook(() => keepSecrets("x", { nodes: new Map([["xcp01", isHarmful ? { address: "192.168.1.11" } : {}]]) })),
    );

    const deleteVm = (name: string, { isRegistered = true, isProtected = false, stack = new DeployedStack() }) =>
      callHook(
        () => {
          const { hook, registered } = machineGuard("x", [{ name: "xcp01" }, { name: "xcp02" }], isProtected, stack);
          if (isRegistered) registered.add(name);
          return hook;
        },
        { name },
      );
    testGuard("machines", /cannot be replaced in place/, (isHarmful) =>
      deleteVm(isHarmful ? "xcp01" : "xwk01", { isRegistered: false }),
    );
    testGuard("machines", /is protected/, (isProtected) => deleteVm("xcp01", { isProtected }));
    testGuard("machines", /only deleted with its whole cluster/, (isHarmful) =>
      deleteVm("xcp01", { stack: Object.assign(stackWith(), { isDestroyed: !isHarmful }) }),
    );

    testGuard("configuration-replacement", /configuration of xcp01 cannot be replaced/, (isHarmful) => {
      const of = (name: string) => urn(name, types.talosCluster, types.configurationApply);
      const name = isHarmful ? "xcp01" : "xwk01";
      return callHook(() => keepConfigurations("x", stackWith(of("xcp01"))), { name, urn: of(name) });
    });

    testGuard("partial-creation", /cannot be created in part/, (isHarmful) =>
      runMocked(() =>
        checkFlags("x", stateOf(), {}, engineCommandOf(["up", ...(isHarmful ? ["--target", "**::xcp01"] : [])])),
      ),
    );

    testGuard("vm-changes", /cannot add a TPM/, (isHarmful) =>
      runMocked(() => {
        const { beforeUpdate } = vmHooks("x", vmGates());
        const oldOutputs = { vmId: 50_011, nodeName: "pve", memory: { dedicated: 4096 } };
        const newInputs = { ...oldOutputs, memory: { dedicated: 8192 }, ...(isHarmful && { tpmState: {} }) };
        return preflightGuardsOf(beforeUpdate)[0]({ name: "xcp01", oldOutputs, newInputs });
      }),
    );

    const cluster = {
      name: "x",
      talos: "v1.13.9",
      nodes: [{ name: "xcp01", role: "controlplane", address: "192.168.1.11" }],
      talosconfig: async () => "",
    };
    function nodeGuards(next = "") {
      const [hooks, ofDeletions] = [{ before: {}, rename: {} }, []];
      const preflight = { needs() {}, beforeDeletions: (guard) => ofDeletions.push(guard) };
      const nodes = {
        deployed: deploy({}),
        configurations: new Map([["xcp01", pulumi.output(next)]]),
        deployedStack: { preflight },
      };
      const preview = new ConfigurationPreview({ ...alone, cluster, machineConfiguration: async () => next });
      const operations = async () => ({ created: { machines: new Set() }, configurations: { preview } });
      addNodeGuards(hooks, nodes, operations, (node) => new Removal({ cluster }).verdict(node));
      return { change: preflightGuardsOf([hooks.before])[0], remove: ofDeletions[0] };
    }

    testGuard("node-configuration", /encrypts only empty partitions/, (isHarmful) => {
      replies.set(/get machineconfig/, { metadata: { id: "v1alpha1" }, spec: "machine: {}" });
      replies.set(/--dry-run/, "Applied configuration without a reboot");
      const setting = isHarmful ? "systemDiskEncryption: {state: {provider: luks2}}" : "sysctls: {a: b}";
      return nodeGuards(`machine: {${setting}}`).change({ name: "xcp01" });
    });

    testGuard("partial-upgrade", /leaves out x-upgrade; .*`rollout.canaries`/, (isHarmful) =>
      runMocked(async () => {
        const deployed = deploy({});
        const facts = { name: "x", nodes: cluster.nodes, release: deployed.release };
        const systems = { nodes: new Map([["xcp01", { installer: "installer:v1.14.5", isDeployed: !isHarmful }]]) };
        const configurations = new Map([["xcp01", pulumi.output("another configuration")]]);
        const component = new pulumi.ComponentResource(types.talosCluster, "x");
        const upgrade = new UpgradeHooks(component, "x", { facts, deployed, systems, configurations });
        // Mocks call no hooks, like the engine for a resource that it skips.
        await resolved(upgrade.attach(Promise.resolve("xcp01"), () => component).urn);
        await upgrade.requireWhole();
      }),
    );

    testGuard("node-removal", /only copy/, (isHarmful) => {
      const matchExpressions = [
        { key: "kubernetes.io/hostname", operator: "In", values: [isHarmful ? "xwk01" : "xcp01"] },
      ];
      bindVolume("shop", { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } });
      return nodeGuards().remove({ name: "xwk01", urn: urn("xwk01", types.talosCluster, types.configurationApply) });
    });
  });

  describe("in Proxmox VE", () => {
    const context = (api: object, deployed = stackWith()) => ({ api: apiWith(api), state: stateOf(), deployed });
    const vnet = { kind: "vnet", id: "vnet50", values: { zone: "evpn", tag: "10050" } };

    testGuard("record-replacement", /sdn cannot be replaced/, (isHarmful) => {
      const stored = urn("vnet", types.localCommand);
      return callHook(() => new SdnResources(context({}, stackWith(stored)), []).objects.hooks.beforeCreate[0], {
        urn: isHarmful ? stored : `${stored}2`,
      });
    });

    testGuard("proxmox-objects", /Orrery did not create it/, (isHarmful) =>
      withHooks(() =>
        new SdnResources(
          context({ vnets: [{ vnet: isHarmful ? "vnet50" : "office", zone: "other" }] }),
          [],
        ).objects.add("vnet", vnet),
      ),
    );

    testGuard("proxmox-objects", /VNet vnet50, because it is used by VM 50011/, (isHarmful) => {
      const settings = (value: object) => ({ environment: { ORRERY_SETTINGS: JSON.stringify(value) } });
      // Another guest has the ID of a node that this destroy has passed.
      const state = stateOf({
        [urn("vnet", types.localCommand)]: { type: types.localCommand, outputs: settings(vnet) },
        [urn("xcp01", types.talosCluster, types.vm)]: { type: types.vm, outputs: { vmId: 50_011 } },
      });
      const api = {
        vnets: [{ vnet: "vnet50", ...vnet.values }],
        resources: [{ type: "qemu", vmid: 50_011, node: "pve" }],
        permissions: { "/vms": { "VM.Audit": 1 } },
        config: { net0: `virtio,bridge=${isHarmful ? "vnet50" : "vmbr0"}` },
      };
      const hook = () => new SdnResources({ ...context(api), state }, []).bridges.hooks.beforeDelete[0];
      return callHook(hook, { oldOutputs: settings({ zone: "evpn", vnet: "vnet50" }) });
    });

    testGuard("pending-sdn", /pending changes that Orrery did not make/, (isHarmful) => {
      const api = { zones: [{ zone: isHarmful ? "office" : "evpn", state: "new" }], all: { fabrics: [], nodes: [] } };
      return callHook(() => new SdnResources(context(api), ["evpn"]).guards[0]);
    });

    testGuard("boot-images", /is in a drive of VM 200/, (isHarmful) => {
      const file = urn("image", types.talosImage, types.downloadedFile);
      const outputs = { nodeName: "pve", datastoreId: "local", fileName: "talos.iso" };
      const state = stateOf({ [file]: { type: types.downloadedFile, outputs } });
      const api = {
        content: [{ volid: "local:iso/talos.iso" }],
        resources: [{ type: "qemu", vmid: 200, node: "pve" }],
        permissions: { "/vms": { "VM.Audit": 1 }, "/storage/local": { "Datastore.Allocate": 1 } },
        config: { ide2: `local:iso/${isHarmful ? "talos" : "debian"}.iso,media=cdrom` },
      };
      const files = () =>
        new ImageFiles({ ...context(api), state }, { retiredImages: "remove", proxmox: { storages: {} } }, () => ({
          ...apiWith(api),
          run: async () => {},
        }));
      return callHook(() => files().hooks.beforeDelete[0], { urn: file, oldOutputs: outputs });
    });

    testGuard("security-group", /security group .* already exists/, async (isHarmful) => {
      const { addresses, nodes } = check({}).plan.facts;
      const groups: object[] = [];
      await withHooks(() => {
        const network = wiredNetwork("x", {
          addresses,
          nodes,
          shared: {},
          managementRanges: [],
          firewall: true,
          proxmox: context({ groups }),
        });
        groups.push({ group: isHarmful ? network.securityGroup : "office" });
      });
    });
  });

  describe("of add-ons", () => {
    const platform = (more: object = {}) => ({
      cluster: "x",
      addons: [],
      allowDataLoss: [],
      kubeconfig,
      deployed: stackWith(),
      stored: { outputs: [], addons: [] },
      ...more,
    });
    const namespace = {
      name: "x-namespace-minio",
      oldInputs: { apiVersion: "v1", kind: "Namespace", metadata: { name: "minio" } },
    };

    testGuard("addon-deletion", /cannot delete .*minio: 1 claim/, (isHarmful) => {
      bindVolume("minio");
      replies.set(/get namespaces/, { kind: "List", items: [namespace.oldInputs] });
      replies.set(/api-resources/, "secrets");
      return callHook(() => keepHook("keep", platform({ allowDataLoss: isHarmful ? [] : ["minio"] })), namespace);
    });

    testGuard("recreated-namespace", /cannot change namespace minio: kubectl-create has created/, (isHarmful) => {
      const managers = ["kubectl-create", ...(isHarmful ? [] : ["pulumi-kubernetes-1a2b"])];
      const metadata = { name: "minio", managedFields: managers.map((manager) => ({ manager })) };
      replies.set(/get namespaces/, { kind: "List", items: [{ ...namespace.oldInputs, metadata }] });
      replies.set(/api-resources/, "secrets");
      return callHook(() => recreatedNamespaceHook("x", kubeconfig), { ...namespace, newInputs: namespace.oldInputs });
    });

    // Harmless: the first label for a namespace in `manifests`, which Flux applies too.
    testGuard("recreated-namespace", /namespace shop: .*; remove it from its add-on, .* state delete/, (isHarmful) => {
      const shop = (metadata: object) => ({ ...namespace.oldInputs, metadata: { name: "shop", ...metadata } });
      const live = shop({ managedFields: [{ manager: "kustomize-controller" }] });
      replies.set(/get namespaces/, { kind: "List", items: [live] });
      replies.set(/api-resources/, "secrets");
      return callHook(() => recreatedNamespaceHook("x", kubeconfig), {
        name: "x-apps-namespace-shop",
        oldInputs: shop(isHarmful ? { labels: { team: "a" } } : {}),
        newInputs: shop({ labels: { team: "b" } }),
      });
    });

    it("delete no namespace whose volumes are unknown, even with allowDataLoss", async () => {
      replies.set(/persistentvolumes/, new Error("forbidden"));
      for (const allowDataLoss of [[], ["minio"]])
        await assert.rejects(
          callHook(() => keepHook("keep", platform({ allowDataLoss })), namespace),
          /forbidden/,
        );
    });

    testGuard("network-replacement", /running network plugin/, (isHarmful) =>
      callHook(
        () => keepNetworkHook("keep", new Set(["old", "new"]), stackWith(urn("old", "kubernetes:apps/v1:DaemonSet"))),
        { name: isHarmful ? "old" : "new" },
      ),
    );

    testGuard("claim-changes", /does not change the claims of a StatefulSet/, (isHarmful) => {
      replies.set(/statefulset/, isHarmful ? "statefulset.apps/openbao" : "");
      const values = (size: string) => ({ injector: {}, server: { dataStorage: { size } } });
      return callHook(() => fixedClaimsHook("claims", kubeconfig), release("openbao", values("1Gi"), values("2Gi")));
    });

    testGuard("addon-quorum", /would wait for the votes/, (isHarmful) => {
      replies.set(/statefulset/, { spec: { replicas: isHarmful ? 3 : 1 } });
      const values = (replicas: number) => ({ server: { ha: { replicas } } });
      return callHook(() => quorumHook("quorum", kubeconfig), release("openbao", values(3), values(1)));
    });

    testGuard("used-pools", /cannot remove fast/, (isHarmful) => {
      bindVolume("shop", { storageClassName: isHarmful ? "fast" : "slow" });
      const before = { cephBlockPools: [{ name: "fast", storageClass: { enabled: true, name: "fast" } }] };
      return callHook(() => usedPoolsHook("pools", kubeconfig), release("rook-ceph-cluster", before, {}));
    });

    testGuard("encryption-keys", /because it encrypts users/, (isHarmful) => {
      const metadata = { name: "key", namespace: "login" };
      const secret = { ...metadata, configKey: "key", keys: { key: "" }, encrypts: { lengths: [3], data: "users" } };
      const step = {
        oldInputs: { stringData: { key: "old" } },
        newInputs: { metadata, stringData: { key: isHarmful ? "new" : "old" } },
      };
      return callHook(() => fixedSecretsHook("secrets", [secret], kubeconfig), step);
    });

    testGuard("empty-data", /would start empty, although generation 1 has its backups/, async (isHarmful) => {
      const [folder, wal] = ["postgres/x/shop/db-1", "0".repeat(24)];
      const files = ["base/one/backup.info", `wals/${wal.slice(8)}/${wal}`].map(
        (key) => `<Contents><Key>${folder}/${key}</Key></Contents>`,
      );
      const list = `<ListBucketResult><CommonPrefixes><Prefix>${folder}/</Prefix></CommonPrefixes>${files.join("")}</ListBucketResult>`;
      const info = `status=DONE\nbegin_wal=${wal}\nend_wal=${wal}\nend_time=2026-01-01 00:00:00`;
      const bucket = await serveHttp(({ url }, response) => response.end(url.includes("?") ? list : info));
      const databases = isHarmful ? { generation: 1 } : { generation: 2, restoreFrom: 1 };
      const { plan } = check({
        addons: { "talos-backup": { settings: { ...ownBackupSettings, endpoint: bucket.url, databases } } },
      });
      const backup = { barmanObjectStore: { s3Credentials: { region: { name: storeSecretName } } } };
      const database = { kind: "Cluster", metadata: { name: "db", namespace: "shop" }, spec: { backup } };
      plan.addons.push({ name: "shop", namespace: { name: "shop" }, objectsBefore: [], objects: [database] });
      await withHooks((watch) => {
        const secrets = { [backupSecretKey]: pulumi.output("secret") };
        guardEmptyData(
          { ...plan, mode: { kind: "up" }, secrets, deployed: { resources: stateOf() }, deployedStack: stackWith() },
          kubeconfig,
        );
        watch();
        new pulumi.CustomResource("kubernetes:postgresql.cnpg.io/v1:Cluster", "db", database);
      }).finally(bucket.close);
    });

    testGuard("left-in-git", /Application argocd\/apps/, (isHarmful) => {
      inGit({ kind: "Namespace", name: isHarmful ? "minio" : "shop" });
      return callHook(() => gitHooks("x", platform(), ["delivery:argocd"]).remove, namespace);
    });
  });

  describe("of downstream clusters", () => {
    const metadata = { name: "media", namespace: "media" };
    const cluster = { apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Cluster", metadata };
    const place = { group: "cluster.x-k8s.io", kind: "Cluster", ...metadata };
    const namespace = { oldInputs: { kind: "Namespace", metadata: { name: "media" } } };
    const planWith = (changes = {}) => checkCluster("sol", managementSite(changes)).plan;
    /** Calls the hook with this name. */
    const hookOf = (name: string, args: object) =>
      Object.values(
        removalHooks("sol", {
          ...planWith(),
          addons: [{ provides: ["delivery:argocd"], objects: [] }],
          kubeconfig,
          deployed: stackWith(),
          ...args,
        }),
      )
        .flatMap((binding) => Object.values(binding).flat())
        .find((hook) => hook.name === `sol-${name}`);
    const call = (name: string, step: object, args: object = {}) => callHook(() => hookOf(name, args), step);
    const objectOf = (kind: string) =>
      planWith()
        .downstream.clusters[0].steps.flat()
        .find((each) => each.kind === kind);

    testGuard("object-replacement", /all machines of cluster media would be deleted/, (isHarmful) => {
      const stored = urn("sol-cluster-media", types.clusterApiCluster);
      return call(
        "keep-downstream",
        { urn: stored, newInputs: cluster },
        { deployed: isHarmful ? stackWith(stored) : stackWith() },
      );
    });

    testGuard("taken-back", /would delete it when its file is removed/, (isHarmful) => {
      inGit(place);
      const annotations = isHarmful ? {} : { "argocd.argoproj.io/sync-options": "Prune=false" };
      replies.set(/get Cluster\./, [{ ...cluster, metadata: { ...metadata, annotations } }]);
      return call("still-in-git", { newInputs: cluster });
    });

    testGuard("second-cluster", /does not know its VMs media-a/, (isHarmful) => {
      const vmid = objectOf("ProxmoxMachineTemplate").spec.template.spec.vmIDRange.start;
      const resources = [
        { type: "qemu", vmid, node: "pve", name: "media-a", tags: "media;orrery-template;talos;workers" },
      ];
      replies.set(/proxmoxmachines/, isHarmful ? [] : [{ metadata: { name: "media-a" } }]);
      return call("second-cluster", { newInputs: cluster }, { proxmox: apiWith({ resources }) });
    });

    testGuard("downstream-machines", /only copy/, (isHarmful) => {
      const { downstream } = checkCluster("sol", managementSite({}, { replace: ["media-workers-a"] })).plan;
      const labels = { "cluster.x-k8s.io/cluster-name": "media" };
      replies.set(/get machines/, [
        {
          metadata: { name: "media-workers-a", namespace: "media", labels },
          spec: { clusterName: "media" },
          status: { nodeRef: { name: "media-workers-a" } },
        },
      ]);
      replies.set(/get secret/, { data: { value: btoa("kubeconfig") } });
      const matchExpressions = [
        { key: "kubernetes.io/hostname", operator: "In", values: [`media-workers-${isHarmful ? "a" : "b"}`] },
      ];
      bindVolume("shop", { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } });
      return call(
        "new-machines",
        { name: "sol-media-replace", early: { storedKubeconfig: "kubeconfig" } },
        { downstream },
      );
    });

    testGuard("downstream-outage", /start its VMs.*allowDataLoss/, async (isHarmful) => {
      const { downstream } = checkCluster("sol", managementSite({}, { replace: ["a"] })).plan;
      replies.set(/get machines/, [{ metadata: { name: "a" }, spec: {}, status: { nodeRef: { name: "a" } } }]);
      replies.set(/get secret/, { data: isHarmful ? {} : { value: btoa("kubeconfig") } });
      const step = { name: "sol-media-replace", early: { storedKubeconfig: "kubeconfig" } };
      // Without this guard, the verdict is unknown, which lets the run start.
      const { result } = await runMocked(() => preflightGuardsOf([hookOf("new-machines", { downstream })])[0](step));
      return stopsRun(result) && result;
    });

    testGuard("downstream-deletion", /Application argocd\/apps/, (isHarmful) => {
      if (isHarmful) inGit(place);
      return call(
        "cluster-api-goes",
        { oldInputs: cluster, early: { storedKubeconfig: "kubeconfig" } },
        { downstream: undefined },
      );
    });

    testGuard("downstream-namespace", /cannot delete namespace media: 1 claim/, (isHarmful) => {
      bindVolume(isHarmful ? "media" : "shop");
      return call("refuse-full", namespace, { downstream: undefined });
    });

    testGuard("downstream-namespace", /the cluster media still exists/, (isHarmful) => {
      if (isHarmful) replies.set(/get clusters/, cluster);
      return call("refuse-full", namespace, { downstream: undefined });
    });

    testGuard("downstream-objects", /it is still planned/, (isHarmful) =>
      call("keep-wanted", { oldInputs: objectOf("MachineDeployment") }, isHarmful ? {} : { downstream: undefined }),
    );
    testGuard("downstream-objects", /before Git has created it/, (isHarmful) =>
      call(
        "keep-wanted",
        { urn: urn("sol-cluster-media", types.clusterApiCluster), oldInputs: cluster },
        planWith({ delivery: isHarmful ? "git" : "direct" }),
      ),
    );
  });
});
