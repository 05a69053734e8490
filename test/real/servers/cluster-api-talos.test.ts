/**
 * A downstream cluster whose VMs boot real Talos, from Orrery's template and with the configuration of Cluster API.
 * kubectl replaces Pulumi, and Helm replaces Sveltos.
 * Needs everything that cluster-api.test.ts needs, helm, and the network of docs/downstream-clusters.md with a router
 * that connects it to this machine and the Internet. The machines use 10.10.40.224 to 10.10.40.239 in VLAN 40.
 * - `ORRERY_TEST_TALOS_ISO`: path of `nocloud-amd64.iso` with the Talos version of the release. Without it, the test is
 *   skipped.
 * - `ORRERY_TEST_DOWNSTREAM_SETTINGS` names a YAML file with other settings. Each key is optional:
 *
 *       shared: { releases: { stable: { talos: v1.13.9 } } } # added to orrery:shared
 *       downstream: { network: { vlanId: 41 }, clusters: { dev: { workers: 2 } } }
 *
 * @manual it needs Proxmox VE hosts
 */
import assert from "node:assert/strict";
import { openAsBlob, readFileSync } from "node:fs";
import { parse } from "yaml";
import { z } from "zod";
import { mergeValues } from "../../../catalogue/merge.ts";
import { readStackFiles } from "../../../config/load.ts";
import { talosctlPath } from "../../../machines/tools/required-tools.ts";
import { run } from "../../../machines/tools/run-tool.ts";
import { requireWithin } from "../../../machines/wait.ts";
import { secretPlaceholder } from "../../../model/facts.ts";
import { type Kubectl, kubectlFor, listObjects } from "../../../operations/clients/kubectl.ts";
import { deleteCluster } from "../../../operations/downstream/delete-cluster.ts";
import { describeMachines, machinesOf } from "../../../operations/downstream/machines.ts";
import { planDownstreamAddresses } from "../../../stacks/plan/network/downstream.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { certificate } from "../../unit/machines/proxmox/test-certificate.ts";
import { Client, type Open } from "../proxmox/support/client.ts";
import { openRelay, type Relay } from "../proxmox/support/relay.ts";
import { RealSite } from "../proxmox/support/site.ts";
import { target as findTarget, type Target } from "../proxmox/support/target.ts";
import { applyAll, named, objectOf, replaced } from "./example.ts";
import { Servers } from "./servers.ts";
import { startProviders } from "./support/cluster-api-providers.ts";
import { chartFolder } from "./support/controllers.ts";
import { assertReady, credentialsOf, filledTemplate } from "./support/downstream-objects.ts";
import { clonesOf, createTemplate, deleteClones } from "./support/proxmox-clones.ts";

const { ORRERY_TEST_TALOS_ISO: iso = "", ORRERY_PROXMOX_CLUSTER_API_TOKEN: token = "" } = process.env;
const [tokenId, secret] = token.split("=");
const skipped = iso && token ? "" : " (skipped: set ORRERY_TEST_TALOS_ISO and ORRERY_PROXMOX_CLUSTER_API_TOKEN)";
const name = "dev";
const values = z.record(z.string(), z.unknown()).default({});

/** @param url of Proxmox VE, for Cluster API */
function planFor(target: Target, url: string) {
  const { ORRERY_TEST_DOWNSTREAM_SETTINGS: file, ORRERY_PROXMOX_MACHINE_POOL: pool } = process.env;
  const written = (file && parse(readFileSync(file, "utf8"))) || {};
  const settings = z.strictObject({ shared: values, downstream: values }).parse(written);
  const defaults = {
    network: { bridge: target.bridge },
    proxmox: { url, authority: certificate, tokenId, pool: pool || "downstream", hosts: target.hosts.slice(0, 1) },
    clusters: { [name]: { id: 14, workers: 1, cores: 2, memoryMiB: 4096 } },
  };
  const site = new RealSite(target, ["shared", "luna"]);
  try {
    site.edit("shared", (config) => {
      // The Image Factory only serves installers of schematics that it has seen.
      config.releases.stable.kernelArguments = [];
      Object.assign(config, mergeValues(config, settings.shared));
    });
    site.edit("luna", (config) => {
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };
      config.downstream = mergeValues(defaults, settings.downstream);
    });
    const { config, downstream = assert.fail() } = planCluster("luna", readStackFiles(site.files.folder));
    const all = config.downstream ?? assert.fail();
    const addresses = planDownstreamAddresses(all).plans[name];
    return { ...named(downstream.clusters, name), downstream, addresses, config: all.clusters[name] };
  } finally {
    site.files.remove();
  }
}

(skipped ? describe.skip : describe)(`Cluster API, with real Talos in its VMs${skipped}`, function () {
  this.timeout(0).bail(true);
  let servers: Servers;
  let target: Target;
  let relay: Relay;
  let plan: ReturnType<typeof planFor>;
  let management: Kubectl;
  let inside: Kubectl;
  let talosconfig: string;
  let deleteTemplate = async () => {};

  before(async () => {
    target = await findTarget();
    servers = new Servers();
    relay = await openRelay(target, async () => {});
    plan = planFor(target, relay.url);
    deleteTemplate = await createTemplate(target, plan.downstream.templates[0], servers.folder, await openAsBlob(iso));
    await servers.startKubernetes();
    management = kubectlFor(`${servers.env.KUBECONFIG}`);
    await startProviders(servers);
  });

  after(async () => {
    relay?.close();
    try {
      if (target) await deleteClones(target, token);
      await deleteTemplate();
    } finally {
      await servers?.stop();
    }
  });

  function eventually(check: () => Promise<void>): Promise<void> {
    return requireWithin(plan.config.startTimeoutSeconds, check);
  }

  /** Returns the path of a file with credentials that the providers have created. */
  async function saved(kind: string, key: string): Promise<string> {
    const text = await management("get", "secret", `${name}-${kind}`, "-n", name, "-o", `jsonpath={.data.${key}}`);
    return servers.file(kind, Buffer.from(text, "base64").toString());
  }

  /** Calls the first control plane. */
  async function talosctl(...args: string[]): Promise<string> {
    const { first } = plan.addresses.nodeRange;
    const program = talosctlPath(plan.downstream.templates[0].release.talos);
    const place = ["--talosconfig", talosconfig, "-n", first, "-e", first];
    const { code, stdout, stderr } = await run(program, [...place, ...args], { timeoutSeconds: 60 });
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function specOf(type: string): Promise<Open> {
    return JSON.parse(await talosctl("get", type, "--output", "json")).spec;
  }

  async function assertMachinesReady(count: number): Promise<void> {
    const machines = await machinesOf(management, name);
    assert.equal(machines.filter(({ ready }) => ready).length, count, describeMachines(machines));
  }

  it("boots a clone with its address and the name of its VM", async () => {
    const [referenced, controlPlanes] = plan.steps;
    const credentials = replaced(credentialsOf(plan), { [secretPlaceholder]: secret });
    applyAll(servers, [...credentials, plan.cluster, ...referenced, ...controlPlanes]);
    await eventually(async () => {
      talosconfig = await saved("talosconfig", "talosconfig");
      assert.equal((await specOf("hostname")).hostname, (await clonesOf(target))[0].name);
    });
  });

  it("installs Talos, and starts it from the disk", () =>
    eventually(async () => {
      assert.equal((await specOf("systemdisk")).devPath, "/dev/sda");
      // Only the boot image has this argument.
      assert.doesNotMatch(await talosctl("read", "/proc/cmdline"), /halt_if_installed/);
    }));

  it("bootstraps etcd, and takes the virtual address", () =>
    eventually(async () => {
      assert.ok((await talosctl("get", "addresses")).includes(`${plan.addresses.vip}/32`));
      assert.ok((await talosctl("etcd", "members")).includes((await clonesOf(target))[0].name));
    }));

  it("reports the control plane as initialized, which Sveltos waits for, while its node has no network", async () => {
    await eventually(async () => {
      const [{ status }] = await listObjects<Open>(management, "clusters", "-n", name);
      assert.equal(status.initialization?.controlPlaneInitialized, true);
      inside = kubectlFor(await saved("kubeconfig", "value"));
      const [{ spec }] = await listObjects<Open>(inside, "nodes");
      assert.match(JSON.stringify(spec.taints), /uninitialized/);
    });
    await assertMachinesReady(0);
  });

  it("becomes ready with the network plugin and Talos' cloud controller manager", async () => {
    const { addons, platform } = plan.downstream;
    const { chart = assert.fail(), namespace } = named(addons[name], "cilium");
    const [filled] = filledTemplate(servers, objectOf(platform, "ConfigMap", "downstream-cilium-values"), plan.cluster);
    servers.run(
      ["helm", "install", "cilium", await chartFolder(chart), "--namespace", namespace.name, "--values", "-"],
      { KUBECONFIG: await saved("kubeconfig", "value") },
      JSON.stringify(filled),
    );
    await eventually(() => assertReady(management, plan.steps[1][0]));
    await eventually(() => assertMachinesReady(plan.config.controlPlanes));
  });

  it("gives the kubelet a serving certificate", () =>
    eventually(async () => {
      const [vm] = await clonesOf(target);
      assert.equal(await inside("get", "--raw", `/api/v1/nodes/${vm.name}/proxy/healthz`), "ok");
    }));

  it("passes the health checks of the control plane provider", () =>
    eventually(async () => {
      for (const condition of ["EtcdClusterHealthyCondition", "ControlPlaneComponentsHealthy"]) {
        await management("wait", "taloscontrolplanes", "--all", "-n", name, `--for=condition=${condition}`);
      }
    }));

  it("adds the workers", async () => {
    for (const object of plan.steps.slice(2).flat()) {
      servers.apply(object);
      await eventually(() => assertReady(management, object));
    }
    const { controlPlanes, workers } = plan.config;
    await eventually(() => assertMachinesReady(controlPlanes + (typeof workers === "number" ? workers : workers.min)));
  });

  it("returns after a reset of its VM, although the provider has removed the drive with its address", async () => {
    const api = new Client(target.api.endpoint, token);
    const [{ node, vmid, name: hostname }] = await clonesOf(target);
    const vm = `/nodes/${node}/qemu/${vmid}`;
    await eventually(async () => assert.doesNotMatch((await api.get(`${vm}/config`)).ide0 ?? "", /user-data/));
    const statusOf = async () => JSON.parse(await inside("get", "node", hostname, "--output", "json")).status;
    const { bootID } = (await statusOf()).nodeInfo;
    await api.change("POST", `${vm}/status/reset`);
    await eventually(async () => {
      const { nodeInfo, conditions } = await statusOf();
      assert.notEqual(nodeInfo.bootID, bootID);
      assert.equal(conditions.find(({ type }: Open) => type === "Ready").status, "True");
    });
  });

  it("deletes the cluster with its VMs", async () => {
    await deleteCluster(management, { name, timeoutSeconds: plan.config.startTimeoutSeconds, report: () => {} });
    await eventually(async () => assert.deepEqual(await clonesOf(target), []));
  });
});
