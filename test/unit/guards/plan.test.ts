import assert from "node:assert/strict";
import { CustomResource, ProviderResource } from "@pulumi/pulumi";
import { keepEarlierKeys } from "../../../src/features/backups/guards/earlier-keys.ts";
import { checkRetiredKeys } from "../../../src/features/backups/guards/retired-keys.ts";
import { stepVariable } from "../../../src/model/ci-step.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { rehearsalVariable } from "../../../src/operations/snapshots/rehearsal.ts";
import { lossFinding } from "../../../src/program/guards/charts/release-refusals.ts";
import { checkOfflineNodes } from "../../../src/program/guards/nodes/offline-nodes.ts";
import { checkRepeatedEntries } from "../../../src/program/guards/shared-guards.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { testGuard, toolReplies, withHooks } from "../../support/guards.ts";
import { chartChecksWith, checkUp } from "../../support/plan-guards.ts";
import { stateWithObjects } from "../../support/stored-state.ts";
import { replyTo, restoreNetwork } from "../addons/charts/server.ts";
import { planOf, service, stateOf } from "../program/guards/references/site.ts";
import { check, deploy, machine, sharedWith } from "../program/plan/images/site.ts";

describe("the guards of a cluster's plan", () => {
  const replies = toolReplies();
  const worker = { workers: { wk: { count: 1 } } };
  const rook = urnOf({ project: "orrery", stack: "x" }, [types.platformAddons, types.helmRelease], "x-rook-ceph");
  let started: string[];
  beforeEach(() => {
    started = [];
    replyTo({});
  });
  afterEach(() => {
    restoreNetwork();
    delete process.env[rehearsalVariable];
    delete process.env[stepVariable];
  });

  /** Checks an `up` from the settings `before` to `next`. The plan only has the named add-on. */
  function up({
    before = {},
    next = before,
    release = {},
    state = {},
    nodes = {},
    api = {},
    guests = [],
    removedVm = undefined,
    addon = "",
    hasChart = true,
    isPreview = false,
    updatesChart = false,
    decisions = undefined,
    mode = { kind: "up" },
    chartFindings = [],
  }): Promise<void> {
    const deployed = { ...deploy(before), talosconfig: () => "context: x", ...state };
    for (const [name, changes] of Object.entries(nodes)) Object.assign(deployed.nodes.get(name), changes);
    const { plan } = check(next, release);
    plan.decisions = decisions;
    plan.addons = plan.addons.filter(({ name }) => name === addon);
    const leftovers = { vms: [], start: async ({ name }) => started.push(name) };
    const run = { mode, leftovers, caller: { chartChecks: chartChecksWith(chartFindings) } };
    const owned = removedVm
      ? [{ claim: { name: "xwk01", vmId: 50_021, host: "pve", isStored: true }, ownership: removedVm }]
      : [];
    const guard = () => checkUp(plan, deployed, { api, run, owned, guests, isPreview, hasCharts: hasChart });
    if (!updatesChart) return withHooks(guard);
    const program = async (watch: () => void): Promise<void> => {
      await guard();
      watch();
      new ProviderResource("kubernetes", "x-kubernetes", { kubeconfig: "current-context: x" });
      new CustomResource(types.helmRelease, "x-rook-ceph", {});
      // Kubernetes only answers from now on.
      replies.set(/get namespaces/, {
        kind: "List",
        items: [{ apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } }],
      });
    };
    return withHooks(program, "beforeUpdate", { urn: rook });
  }

  function answerStatus(isForeign: boolean): void {
    replies.set(/--insecure/, new Error("tls: certificate required"));
    replies.set(
      /machinestatus/,
      isForeign ? new Error("x509: certificate signed by unknown authority") : { spec: { stage: "running" } },
    );
  }
  const credentials = { talosconfig: () => "credentials" };
  const hostDown = (host: string) => ({ unavailableHosts: new Map([[host, "is offline"]]) });
  const onSecondHost = { ...worker, overrides: { xwk01: { host: "pve2" } } };
  const unknownVm = { kind: "VM", vmId: 50_021, name: "xwk01", node: "xwk01", host: "pve2" };

  testGuard("state", /belongs to another cluster/, (isHarmful) => {
    answerStatus(isHarmful);
    return up({ state: credentials });
  });

  testGuard("conditions", /resume pve/, (isHarmful) =>
    up({
      before: worker,
      release: isHarmful ? { kubernetes: "1.35.13" } : {},
      nodes: { xwk01: { live: { host: "pve", maintainedHost: "pve" } } },
    }),
  );

  const decisions = [{ risk: "all is open", fix: { set: { "a.b": true } }, accept: { set: { "a.b": false } } }];

  testGuard("open-decisions", /x needs a decision/, (isHarmful) => up({ decisions: isHarmful ? decisions : [] }));

  it("lets a preview and a repair pass with open decisions", async () => {
    await up({ decisions, isPreview: true });
    await up({ decisions, mode: { kind: "replace" } });
  });

  it("asks the cluster whether a namespace with backups is a tenant's", async () => {
    const before = {
      addons: { "talos-backup": { settings: ownBackupSettings }, reloader: true },
      provided: ["crd:capsule.clastix.io", "crd:volsync.backube"],
      backup: { volumes: ["shop/files"] },
    };
    const upWith = (tenant: string) => {
      const labelsOf = (name: string) => (name === tenant ? { "capsule.clastix.io/tenant": "oil" } : undefined);
      replies.clear();
      replies.set(
        /get namespaces|\/namespaces\?/,
        ["shop", "wiki"].map((name) => ({ metadata: { name, labels: labelsOf(name) } })),
      );
      return up({ before, addon: "reloader", state: { kubeconfig: () => "current-context: x" } });
    };
    await assert.rejects(upWith("shop"), /the tenant that owns the namespace shop/);
    await upWith("wiki");
  });

  testGuard("rehearsal", /would disturb production/, (isHarmful) => {
    process.env[rehearsalVariable] = "1";
    const addons = { "external-dns-pihole": { settings: { url: "http://pihole.example.net" } }, reloader: true };
    return up({ before: { addons }, addon: isHarmful ? "external-dns-pihole" : "reloader" });
  });

  testGuard("repository-move", /deletes the PersistentVolumeClaim orders unless the new one has/, (isHarmful) => {
    const settingsWith = (revision: string) => ({
      addons: { argocd: { settings: { repository: { url: "https://git.example.net/a.git", revision } } } },
    });
    const before = settingsWith("main");
    const { objects } = check(before, {}).plan.addons.find(({ name }) => name === "argocd");
    const resources = [{ kind: "PersistentVolumeClaim", namespace: "shop", name: "orders" }];
    const items = objects
      .filter(({ kind }) => kind === "Application")
      .map((each) => ({ ...each, status: { resources } }));
    replies.set(/get applications/, { kind: "List", items });
    const state = {
      kubeconfig: () => "current-context: x",
      resources: stateWithObjects(items),
    };
    return up({ before, next: settingsWith(isHarmful ? "next" : "main"), addon: "argocd", state });
  });

  testGuard("canaries", /cannot return from Talos v1.14.1/, (isHarmful) =>
    up({
      before: worker,
      state: { canaries: { nodes: [isHarmful ? "xcp01" : "xwk01"], release: { talos: "v1.14.1" } } },
    }),
  );

  testGuard("hosts", /cannot create the VM of xwk01/, (isHarmful) =>
    up({ next: onSecondHost, state: hostDown(isHarmful ? "pve2" : "pve") }),
  );

  testGuard("removed-vms", /cannot delete the VM of xwk01/, (isOffline) =>
    up({ before: worker, next: {}, nodes: { xwk01: { live: { host: "pve", isOffline } } } }),
  );

  testGuard("unfit-hosts", /a leftover volume blocks/, (isHarmful) =>
    up({ next: worker, api: { content: [{ volid: `lvm:vm-${isHarmful ? 50_021 : 100}-cloudinit` }] } }),
  );

  testGuard("unfit-hosts", /reject the VM ID of xwk01 \(guest ID 50021 was used before\); remove/, (isHarmful) =>
    up({ next: worker, api: { nextid: isHarmful ? new Error("400 vmid: guest ID 50021 was used before") : "50021" } }),
  );

  it("reports a storage that cannot be checked for leftover volumes, and lets `up` start", async () => {
    const verdicts = [];
    const warn = (_text, meaning) => verdicts.push(...(meaning?.verdict ? [meaning.verdict] : []));
    const options = { api: { content: new Error("forbidden") }, warn };
    await withHooks(() =>
      checkUp({ ...check(worker).plan, addons: [] }, { ...deploy({}), talosconfig: () => "context: x" }, options),
    );
    assert.deepEqual(
      verdicts.filter(({ guard }) => guard === "unfit-hosts"),
      [
        {
          guard: "unfit-hosts",
          kind: "unknown",
          text: "cannot check the storage lvm on pve for leftover volumes: forbidden",
        },
      ],
    );
  });

  function upAfterShared(command: string, changes: object): Promise<void> {
    process.env[stepVariable] = command;
    const { plan } = check({}, {});
    const { release } = plan.config;
    const releases = { other: {}, [release]: { ...plan.shared.releases[release], ...changes } };
    const deployed = { ...deploy({}), talosconfig: () => "context: x" };
    return withHooks(() => checkUp({ ...plan, addons: [] }, deployed, { available: { releases, images: {} } }));
  }

  testGuard("talosctl", /talosctl v1.99.0 is not installed.*put talosctl v1.99.0 on the PATH/, (isHarmful) => {
    const { plan } = check({}, {});
    const facts = { ...plan.facts, release: { ...plan.facts.release, ...(isHarmful && { talos: "v1.99.0" }) } };
    const deployed = { ...deploy({}), talosconfig: () => "context: x" };
    return withHooks(() => checkUp({ ...plan, facts, addons: [] }, deployed));
  });

  testGuard("job-release", /another version of release .* start a new run/, (isHarmful) =>
    upAfterShared("up", isHarmful ? { talos: "v1.13.10" } : {}),
  );

  it("let a user and the review of a pull request plan with any release", async () => {
    for (const command of ["", "preview"]) await upAfterShared(command, { talos: "v1.13.10" });
  });

  testGuard("unpaused-upgrade", /cannot pause the upgrade/, (isHarmful) =>
    up({
      before: { ...worker, rollout: { canaries: isHarmful ? ["xwk01"] : ["xwk01", "xcp01"] } },
      release: { talos: "v1.13.10" },
    }),
  );

  testGuard("offline-nodes", /etcd loses its quorum/, (isHarmful) =>
    up({
      before: { controlPlanes: { count: isHarmful ? 3 : 5 }, overrides: { xcp03: { offline: true } } },
      release: { talos: "v1.13.10" },
    }),
  );

  it("offline-nodes warns if it cannot ask Kubernetes before an upgrade", async () => {
    const settings = { controlPlanes: { count: 5 }, overrides: { xcp03: { offline: true } } };
    const deployed = deploy(settings);
    deployed.release = { ...deployed.release, kubernetes: "v1.30.0" };
    const run = { mode: { kind: "up" }, caller: {} };
    const found = await checkOfflineNodes({ stack: "x", plan: check(settings).plan, deployed, run, isPreview: false });
    assert.match(
      found.map(({ kind, text }) => `${kind}: ${text}`).join("\n"),
      /^warning: cannot check that the kubelets of the offline nodes have stopped: .*$/,
    );
  });

  testGuard("secure-boot", /secureBoot/, (secureBoot) => {
    replies.set(/securitystate/, { metadata: { id: "securitystate" }, spec: { secureBoot } });
    return up({
      before: { metal: [machine] },
      nodes: { box: { image: { extensions: [] } } },
      release: { talos: "v1.13.10" },
      state: credentials,
    });
  });

  testGuard("owners", /a tool that this stack has installed/, (isHarmful) =>
    up({
      next: { provided: ["delivery:flux"] },
      state: { chartOf: (name) => (isHarmful && name === "flux" ? {} : undefined) },
    }),
  );

  const otherPlugin = { provided: ["cni"], addons: { cilium: false } };
  const joining = { before: otherPlugin, next: { ...otherPlugin, controlPlanes: { count: 3 } } };
  function runsPlugin(name: string): void {
    const spec = JSON.stringify({ version: "v1alpha1", machine: {}, cluster: { network: { cni: { name } } } });
    replies.set(/get machineconfig/, { metadata: { id: "v1alpha1" }, spec });
  }

  testGuard("joining-control-planes", /would join with other settings/, (isHarmful) => {
    runsPlugin(isHarmful ? "custom" : "flannel");
    return up({ ...joining, state: credentials });
  });

  function rookFrom(version: string): object {
    const outputs = { name: "rook-ceph", namespace: "rook-ceph", version };
    const { resources, chartOf } = deployedIn(StoredResources.of([{ urn: rook, type: types.helmRelease, outputs }]));
    return {
      next: { addons: { "rook-ceph": { chart: { version: "v1.19.0" } } } },
      addon: "rook-ceph",
      state: { resources, chartOf },
    };
  }
  testGuard("chart-versions", /has rook-ceph v1.17.0/, (isHarmful) => up(rookFrom(isHarmful ? "v1.17.0" : "v1.18.0")));
  testGuard("chart-versions", /again when Kubernetes answers/, (isHarmful) => {
    if (isHarmful) replies.set(/get secrets/, new Error("forbidden"));
    return up({ ...rookFrom("v1.18.0"), updatesChart: true });
  });

  testGuard("disks", /cannot read which disks are deleted/, (isHarmful) =>
    up({
      before: worker,
      next: {},
      nodes: { xwk01: { live: { host: "pve" } } },
      removedVm: isHarmful ? { kind: "unknown", reason: "forbidden" } : { kind: "own", guest: { config: {} } },
    }),
  );

  testGuard("hazards", /cannot check the volumes on control plane nodes/, (isHarmful) => {
    if (isHarmful) replies.set(/persistentvolumes/, new Error("forbidden"));
    return up({ next: worker, state: credentials });
  });

  testGuard("storage", /Longhorn has nodes for only 1 of 2/, (isHarmful) => {
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    const names = ["xwk01", "xwk02"];
    const lists = {
      nodes: names.map((name) => ({ metadata: { name }, spec: {}, status })),
      persistentvolumes: [
        { metadata: { name: "pv" }, spec: { csi: { driver: "driver.longhorn.io", volumeHandle: "pv" } } },
      ],
      persistentvolumeclaims: [{ metadata: { name: "db", namespace: "shop" }, spec: { volumeName: "pv" } }],
      "volumes.longhorn.io": [
        { metadata: { name: "pv" }, spec: { numberOfReplicas: 2 }, status: { robustness: "healthy" } },
      ],
      "nodes.longhorn.io": names.map((name) => ({
        metadata: { name },
        status: { diskStatus: { disk: { diskUUID: name, ...status } } },
      })),
      "replicas.longhorn.io": names.map((name) => ({
        metadata: { namespace: "storage" },
        spec: { volumeName: "pv", nodeID: name, diskID: name, active: true, healthyAt: "1" },
      })),
      daemonsets: [{ metadata: { name: "longhorn-manager" }, spec: { template: { spec: {} } } }],
    };
    for (const [type, items] of Object.entries(lists)) replies.set(new RegExp(`get ${type} `), items);
    const [before, next] = [3, isHarmful ? 1 : 2].map((count) => ({ workers: { wk: { count } } }));
    return up({ before, next, release: { talos: "v1.13.10" }, state: credentials });
  });

  testGuard("disks", /scsi5 .* attached by hand/, (isHarmful) =>
    up({
      before: worker,
      next: {},
      nodes: { xwk01: { live: { host: "pve" } } },
      removedVm: {
        kind: "own",
        guest: { config: { scsi5: `lvm:vm-${isHarmful ? 50_021 : 7}-disk-5,size=10G` } },
      },
    }),
  );

  testGuard(
    "disks",
    /would delete lvm:vm-50021-disk-1, which the VM .?"rescue.?" on host pve has as scsi1/,
    (isHarmful) =>
      up({
        before: worker,
        next: {},
        removedVm: { kind: "lost" },
        api: {
          resources: [{ type: "qemu", vmid: 200, node: "pve" }],
          config: {
            name: "rescue",
            scsi1: `lvm:${isHarmful ? "vm-50021-disk-1" : "base-50021-disk-0/vm-200-disk-0"},size=8G`,
          },
        },
      }),
  );

  testGuard("removed-vms", /VM 50021 cannot be deleted as that of xwk01/, (isHarmful) =>
    up({
      before: worker,
      next: isHarmful ? {} : worker,
      removedVm: { kind: "unproven", reason: "of its MAC address" },
    }),
  );

  testGuard("running-nodes", /do not accept its credentials/, (isHarmful) => {
    if (isHarmful) replies.set(/192\.168\.1\.21 .*machinestatus/, new Error("tls: certificate required"));
    answerStatus(false);
    return up({ next: onSecondHost, guests: [unknownVm], state: credentials, isPreview: true });
  });

  testGuard("charts", /add-on reloader: /, (isHarmful) =>
    up({ next: { addons: { reloader: true } }, addon: "reloader", hasChart: !isHarmful }),
  );

  testGuard("chart-changes", /deletes PersistentVolumeClaim shop\/data/, (isHarmful) => {
    const object = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace: "shop" } };
    const allowDataLoss = [`reloader/persistentvolumeclaim/${isHarmful ? "other" : "data"}`];
    const loss = { object, isDeleted: true, volumes: [], instances: [] };
    const found = lossFinding({ name: "reloader", path: "addons.reloader" }, loss, { stack: "x", allowDataLoss });
    return up({ next: { addons: { reloader: true } }, addon: "reloader", chartFindings: [found] });
  });

  testGuard("used-objects", /Service home\/broker/, (isHarmful) => {
    const [before, next] = ["220", "210"].map((last) => planOf({}, `192.168.7.200-192.168.7.${last}`));
    const pools = before.addons.flatMap(({ objects }) => objects).filter(({ kind }) => kind.endsWith("IPPool"));
    replies.set(/get ciliumloadbalancerippool/, pools);
    replies.set(/get service/, [service("home/broker", isHarmful ? "192.168.7.211" : "192.168.7.210")]);
    const deployed = { ...deploy({}), ...stateOf(before), ...credentials };
    return withHooks(() => checkUp(next, deployed));
  });

  it("name all refusals together, and start no VM after one", async () => {
    runsPlugin("custom");
    const next = { ...joining.next, ...onSecondHost };
    const refusal = up({
      ...joining,
      next,
      state: { ...credentials, ...hostDown("pve2") },
      guests: [{ ...unknownVm, isOff: true }],
    });
    await assert.rejects(refusal, /cannot create the VM of xwk01.*would join with other settings/s);
    assert.deepEqual(started, []);
  });

  testGuard("unfinished-keys", /is getting new keys/, (isHarmful) => {
    const record = { type: types.earlierKeys, outputs: { step: isHarmful ? "deleting" : undefined, passwords: [] } };
    const resources = StoredResources.of([{ ...record, urn: `urn:pulumi:x::orrery::${record.type}::earlier-keys` }]);
    return withHooks(() => keepEarlierKeys("x", { deployed: { resources }, mode: { kind: "up" } }));
  });

  testGuard("retired-key", /has the retired key age1old/, (isHarmful) =>
    withHooks(() =>
      checkRetiredKeys("x", { deployed: [], retired: ["age1old"] }, { publicKey: isHarmful ? "age1old" : "age1new" }),
    ),
  );

  testGuard("extensions", /lists the extension .* again/, (isHarmful) => {
    const config = sharedWith({
      extensions: ["siderolabs/nonfree-kmod-nvidia-lts", "siderolabs/nonfree-kmod-nvidia-lts"],
    });
    return withHooks(() => checkRepeatedEntries(config, isHarmful ? {} : config.releases));
  });
});
