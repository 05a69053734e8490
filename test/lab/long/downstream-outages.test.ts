import assert from "node:assert/strict";
import { maintainHost, resumeHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { World } from "../../../src/lab/world/world.ts";
import { driftOf } from "../days/conditions.ts";
import { startVms, stopVms, withLab } from "../support/outside-pulumi.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a downstream cluster that loses a host or a machine", () => {
  const site = new TestSite(["shared", "sol"]);
  const request = { lab: true, folder: site.folder, host: "pve03" };
  const terminal = { options: { display: () => silent, stop: neverStopped }, log: () => {} };
  const setWorkers = (workers: number, media: object = {}): void =>
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {}, labels: {}, after: undefined });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        domain: "example.net",
        clusters: { media: { id: 1, controlPlanes: 3, workers, ...media } },
      };
    });
  /** Returns the names of the changed resources. */
  async function up(): Promise<unknown[]> {
    const { ok, stacks } = await site.run("up sol", silent, { skipUpToDate: true, previewFirst: false });
    assert.ok(ok, JSON.stringify(stacks.map(({ failure }) => failure)));
    return stacks.flatMap(({ changes }) => changes.map(({ urn }) => urn.split("::").at(-1)));
  }
  before(async () => {
    site.withoutBackups();
    setWorkers(2);
    await up();
  });
  after(() => site.remove());

  it("gets no machine on a host in maintenance, and keeps those that it has", async () => {
    const mark = site.mark();
    assert.equal((await maintainHost(request, terminal)).error, undefined);
    assert.deepEqual(await up(), ["sol-proxmoxcluster-media"]);
    setWorkers(3);
    await up();
    const hosts = site.recordsSince(mark, "vm.clone").map(({ details }) => details?.host);
    assert.match(hosts.join(), /^pve0[12]$/);
    assert.equal((await resumeHost(request, terminal)).error, undefined);
    assert.deepEqual(await up(), ["sol-proxmoxcluster-media"]);
    assert.deepEqual(site.recordsSince(mark, "machine.delete"), []);
  });

  const vms = (prefix: string) =>
    Object.values(site.world().parts.proxmox?.vms ?? {}).filter(({ config }) => config.name.startsWith(prefix));
  const namesOf = (prefix: string) => vms(prefix).map(({ config }) => config.name);
  /** Gives a node a pod whose budget allows no eviction. */
  const addDatabase = (name: string, nodeName = ""): void =>
    site.changeWorld((state) => {
      const [, media] = Object.entries(state.parts.kubernetes.clusters).find(([key]) => key.endsWith("media"));
      const api = new ClusterApi(new World(state, () => undefined), media);
      const metadata = { name, namespace: "default", labels: { app: name } };
      const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name, uid: "1", controller: true }];
      api.apply({
        ...{ apiVersion: "v1", kind: "Pod", metadata: { ...metadata, ownerReferences } },
        spec: { nodeName, containers: [{ name: "db", image: "example.net/db:1" }] },
        status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
      });
      const spec = { minAvailable: 1, selector: { matchLabels: metadata.labels } };
      api.apply({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata, spec });
    });
  const renewed = { renewal: 1, rollout: { overrideBudgets: ["default/*"] } };

  it("keeps its machines and their templates while it is off, even after a failed wait", async () => {
    await withLab(site, ({ env }) => stopVms(env, namesOf("media-workers")));
    await site.pass(120);
    setWorkers(4);
    const failed = await site.run("up sol --only", silent, { previewFirst: false });
    assert.equal(failed.ok, false);
    assert.match(
      String(failed.stacks[0]?.warnings),
      /can wait up to an hour for media-workers-.*`wait: false` under `downstream`/,
    );
    await withLab(site, ({ env }) => stopVms(env, namesOf("media-")));
    setWorkers(3, { renewal: 1 });
    const { sol } = await site.succeed("up sol --only");
    await withLab(site, ({ env }) => startVms(env, namesOf("media-")));
    await site.pass(300);
    assert.match(String(sol?.warnings), /media are off, .* start its VMs/);
    assert.deepEqual(
      sol?.changes.filter(({ urn }) => urn.includes("media")).map(({ urn }) => urn.split("::").at(-1)),
      ["sol-machinedeployment-media-workers"],
    );
  });

  it("names the budgets that block its drains, and overrides them as the hint says", async () => {
    const old = namesOf("media-");
    addDatabase("orders", namesOf("media-workers")[0]);
    addDatabase("users", namesOf("media-control")[0]);
    const warnings = String((await site.succeed("preview sol --only")).sol?.warnings);
    for (const name of ["orders", "users"])
      assert.match(warnings, new RegExp(`default/${name}[^;]* to .downstream.clusters.media.rollout.overrideBudgets`));
    setWorkers(3, renewed);
    await up();
    assert.deepEqual(
      namesOf("media-").filter((name) => old.includes(name)),
      [],
    );
  });

  it("keeps a control plane on a dead host in etcd, and replaces it once its VM has moved", async () => {
    const { vmId, config } = vms("media-control").find(({ host }) => host === "pve03") ?? assert.fail();
    const worker = vms("media-workers").find(({ host }) => host !== "pve03")?.config.name;
    addDatabase("orders", worker);
    await withLab(site, ({ env }) => stopVms(env, [config.name]));
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox, { offlineHosts: ["pve03"] }));
    await site.pass(120);
    const members = () =>
      Object.values(site.world().parts.talos?.etcd ?? {})
        .flatMap((etcd) => etcd.members.map(({ name }) => name))
        .filter((name) => name.startsWith("media"));
    const replace = [config.name, worker];
    setWorkers(3, { ...renewed, replace });
    await assert.rejects(up(), new RegExp(`${config.name} on pve03; start the host; .* move these VMs`));
    assert.ok(members().includes(config.name));
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox.vms[vmId], { host: "pve02" }));
    await up();
    assert.equal(members().length, 3);
    assert.deepEqual(
      [...members(), ...namesOf("media-")].filter((name) => replace.includes(name)),
      [],
    );
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox, { offlineHosts: [] }));
    await up();
  });

  it("is drift without its control plane", async () => {
    const names = Object.values(site.world().parts.proxmox?.vms ?? {}).map(({ config }) => config.name);
    const lost = names.filter((name) => name.startsWith("media-control"));
    await withLab(site, ({ env }) => stopVms(env, lost, "delete"));
    const { drift, failures } = await driftOf(site, "sol");
    assert.match(
      [...failures, ...drift].join("\n"),
      /^sol: the downstream cluster media has no ready control plane.*$/,
    );
  });
});
