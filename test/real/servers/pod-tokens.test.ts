/**
 * The tokens of `orrery tokens` for proxmox-csi and Cluster API, with both controllers and real Proxmox VE. The test
 * does the work of the CSI sidecars and of Cluster API's other providers. The VMs run without KVM, and boot nothing.
 * Needs etcd, kube-apiserver, kubectl, proxmox-csi-controller and capmox, and these variables:
 * - `PROXMOX_VE_ENDPOINT`, `PROXMOX_VE_INSECURE=true` and `ORRERY_PROXMOX_ADMIN_TOKEN`, as in test/real/proxmox/main.ts.
 * - `ORRERY_PROXMOX_SHELL`: a command that runs its input as root on that host, such as `ssh root@pve01 sh`.
 *
 * It needs the bridge vmbr0. It creates and deletes storages, pools and users whose names begin with `test-`, and VMs from the ID 250000 on.
 * The token script also leaves the empty VM 9999.
 * @manual it needs Proxmox VE hosts
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { tokensOf } from "../../../cli/doctor/pod-tokens.ts";
import { checkTokens } from "../../../cli/doctor/tokens.ts";
import { narrowingScript, tokenScript } from "../../../cli/tokens/script.ts";
import { readStackFiles } from "../../../config/load.ts";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { filterTemplate } from "../../../machines/proxmox/template-firewall.ts";
import { secretPlaceholder } from "../../../model/facts.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { Client, type Open } from "../proxmox/support/client.ts";
import { folder, named, replaced } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { csiController } from "./support/csi-client.ts";
import { registerNode } from "./support/proxmox-csi.ts";
import { createMachine, deleteMachine, startMachineProvider } from "./support/proxmox-machines.ts";

const { PROXMOX_VE_ENDPOINT: endpoint = "", ORRERY_PROXMOX_ADMIN_TOKEN: adminToken = "" } = process.env;
const { ORRERY_PROXMOX_SHELL: shell = "" } = process.env;
const skipped = endpoint && adminToken && shell ? "" : " (skipped: set the variables in the header of the file)";

const [own, ofNodes, ofMachines, ofClusterApi] = ["orrery", "csi", "downstream", "capi"].map(
  (it) => `test-${it}@pve!test`,
);
const storages = { disks: "images", volumes: "images", iso: "iso", backups: "backup" };
const [controlPlane, template, foreign] = [250011, 250000, 250400];
const backup = `test-backups:backup/vzdump-qemu-${foreign}-2026_01_01-00_00_00.vma`;
const gib = 2 ** 30;

/** The example, with the names of the test. */
function plannedOn(host: string) {
  const files = replaced(readStackFiles(folder), {
    ...{ '"rbd-vm"': '"test-disks"', '"rbd-downstream"': '"test-volumes"', '"resources":{"s': '"test-iso":{"s' },
    ...{ '"imageStorage":"resources"': '"imageStorage":"test-iso"', "10.101.": "10.250." },
    ...{
      '"pool":"': '"pool":"test-',
      '"templatePool":"': '"templatePool":"test-',
      "downstream-csi@pve!csi": ofMachines,
    },
  });
  const { sol }: Open = files.clusters;
  sol.id = 250;
  sol.downstream.firewall = true;
  Object.assign(files.shared.firewall, { enabled: true, managementRanges: ["10.0.10.0/24"] });
  sol.addons["proxmox-csi"].settings.tokenId = ofNodes;
  Object.assign(sol.downstream.proxmox, { url: endpoint, insecure: true, tokenId: ofClusterApi, hosts: ["pve01"] });
  const { downstream, ...plan } = planCluster("sol", files);
  return { files, plans: { sol: { ...plan, downstream: replaced(downstream, { '"pve01"': `"${host}"` }) } } };
}

async function onHost(script: string) {
  const child = spawn(shell, { shell: true });
  child.stdin.end(script);
  const [stdout, stderr, [status]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
  return { status, stdout, stderr };
}

async function succeed(script: string): Promise<string> {
  const { status, stdout, stderr } = await onHost(`set -e\n${script}`);
  assert.equal(status, 0, stderr);
  return stdout;
}

(skipped ? describe.skip : describe)(`the tokens of pods, on real Proxmox VE${skipped}`, function () {
  this.timeout(900_000).bail(true);
  const admin = new Client(endpoint, adminToken);
  const secrets: Record<string, string> = {};
  const controllers: Record<string, ReturnType<typeof csiController>> = {};
  const as = (account: string) => new Client(endpoint, `${account}=${secrets[account]}`);
  const media = () =>
    replaced(named(planned.plans.sol.downstream?.clusters, "media"), { [secretPlaceholder]: secrets[ofClusterApi] });
  let planned: ReturnType<typeof plannedOn>;
  let servers: Servers;
  let host: string;
  let node: string;
  let machine: number;

  async function doctor(): Promise<string[]> {
    const accounts = new Map(tokensOf(planned.plans.sol).map(({ key, account }) => [key, account]));
    const guests = (await admin.get("/cluster/resources?type=vm")).map((guest: Open) => ({
      ...{ kind: "VM", vmId: guest.vmid, name: guest.name, host: guest.node },
      ...{ tags: guest.tags?.split(";"), isTemplate: guest.template === 1 },
    }));
    const login = (token: string) => (path: string) => new Client(endpoint, token).get(path);
    const found = await checkTokens(planned, "sol", async (key) => secrets[`${accounts.get(key)}`], { login, guests });
    return found.map(({ severity, message, fix }) => `${severity}: ${message}; ${fix}`);
  }

  async function startController(account: string): Promise<void> {
    const { addons, downstream } = planned.plans.sol;
    const [{ keys }] = named(account === ofNodes ? addons : downstream?.addons.media, "proxmox-csi").secrets;
    const config = JSON.parse(keys["config.yaml"].replace(secretPlaceholder, secrets[account]));
    Object.assign(config.clusters[0], { url: new URL("/api2/json", endpoint).href, insecure: true });
    const file = servers.file(`${Object.keys(controllers).length}.yaml`, JSON.stringify(config));
    const flags = [`--cloud-config=${file}`, `--csi-address=unix://${file}.sock`];
    servers.start(["proxmox-csi-controller", ...flags, `--kubeconfig=${servers.env.KUBECONFIG}`]);
    controllers[account] = csiController(`${file}.sock`, host);
    await eventually(() => controllers[account].capacity(account === ofNodes ? "test-disks" : "test-volumes"));
  }

  /** @param whileAttached runs before the volume grows */
  async function useVolume(account: string, storage: string, vmId: number, whileAttached?: () => Promise<void>) {
    const csi = controllers[account];
    const vm = () => admin.get(`${node}/qemu/${vmId}/config?current=1`);
    const sizes = async () =>
      (await admin.get(`${node}/storage/${storage}/content?vmid=9999`)).map(({ size }: Open) => size);
    const { name, smbios1 } = await vm();
    registerNode(servers, name, {}, smbios1.replace("uuid=", ""));
    const id = await csi.create(`pvc-${randomUUID()}`, storage, gib);
    await csi.attach(id, name);
    assert.match((await vm()).scsi1, /vm-9999-pvc-/);
    await whileAttached?.();
    await csi.enlarge(id, 2 * gib);
    await eventually(async () => assert.deepEqual(await sizes(), [2 * gib]));
    await csi.detach(id, name);
    assert.doesNotMatch(JSON.stringify(await vm()), /vm-9999/);
    await csi.delete(id);
    assert.deepEqual(await sizes(), []);
  }

  async function assertRefused(account: string, requests: [method: string, path: string, values?: Open][]) {
    for (const request of requests) assert.equal((await as(account).send(...request)).status, 403, request.join(" "));
  }

  const onBackups = (): [string, string, Open?][] => [
    ["GET", `${node}/storage/test-backups/content`],
    ["DELETE", `${node}/storage/test-backups/content/${encodeURIComponent(backup)}`],
    ["DELETE", `${node}/storage/test-backups/prunebackups?prune-backups=keep-last%3D1`],
    ["DELETE", "/storage/test-backups"],
    ["PUT", "/storage/test-disks", { content: "images" }],
    ["PUT", `${node}/qemu/${foreign}/config`, { delete: "scsi0" }],
  ];
  const onControlPlane = (): [string, string, Open?][] => [
    ["POST", `${node}/qemu/${controlPlane}/clone`, { newid: 250600, pool: "test-downstream" }],
    ["PUT", `${node}/qemu/${controlPlane}/config`, { delete: "scsi0" }],
    ["PUT", `${node}/qemu/${machine}/config`, { scsi5: `test-disks:${controlPlane}/vm-${controlPlane}-disk-0.raw` }],
    ["DELETE", `${node}/storage/test-disks/content/${controlPlane}%2Fvm-${controlPlane}-disk-0.raw`],
  ];

  before(async () => {
    host = (await succeed("hostname")).trim();
    node = `/nodes/${host}`;
    planned = plannedOn(host);
    const used = (await admin.get("/cluster/resources?type=vm")).filter(({ vmid }: Open) => /^250...$/.test(vmid));
    assert.deepEqual(used, []);
    servers = new Servers();
    for (const [name, content] of Object.entries(storages)) {
      const path = `/var/tmp/orrery-test/${name}`;
      await admin.change("POST", "/storage", { storage: `test-${name}`, type: "dir", path, content, nodes: host });
    }
    const printed = await succeed(tokenScript(planned, own));
    for (const [, account, secret] of printed.matchAll(/full-tokenid\W+(\S+!test).*?value\W+([\da-f-]{36})/gs)) {
      secrets[account] = secret;
    }
    await succeed(`mkdir -p /var/tmp/orrery-test/backups/dump; touch "$(pvesm path ${backup})"`);
    const hardware = { kvm: 0, memory: 64, machine: "q35", scsihw: "virtio-scsi-pci", scsi0: "test-disks:1" };
    const { tags, firewall = assert.fail() } = planned.plans.sol.downstream?.templates.at(-1) ?? assert.fail();
    await admin.change("POST", `${node}/qemu`, { ...hardware, vmid: foreign });
    await as(own).change("POST", `${node}/qemu`, {
      ...hardware,
      vmid: controlPlane,
      name: "solcp01",
      pool: "test-orrery",
    });
    await as(own).change("POST", `${node}/qemu/${controlPlane}/status/start`);
    await as(own).change("POST", `${node}/qemu`, {
      ...{ ...hardware, vmid: template, pool: "test-templates", template: 1, tags: tags.join(";") },
      net0: `virtio,bridge=${firewall.device.bridge},firewall=1,mtu=${firewall.device.mtu},tag=${firewall.device.vlanId}`,
    });
    const api = new ProxmoxApi({ endpoint, insecure: true }, { PROXMOX_VE_API_TOKEN: as(own).token });
    for (const _ of ["first", "repeated"]) await filterTemplate(api, host, `${template}`, firewall);
    await servers.startKubernetes();
  });

  after(async () => {
    for (const controller of Object.values(controllers)) controller.close();
    if (!servers) return;
    await servers.stop();
    for (const { vmid } of await admin.get("/cluster/resources?type=vm")) {
      if (!/^250...$/.test(vmid)) continue;
      if (vmid !== template) await admin.change("POST", `${node}/qemu/${vmid}/status/stop`);
      await admin.change("DELETE", `${node}/qemu/${vmid}`);
    }
    const paths = [
      ...[own, ofNodes, ofMachines, ofClusterApi].map((account) => `/access/users/${account.split("!")[0]}`),
      ...["orrery", "downstream", "templates"].map((pool) => `/pools?poolid=test-${pool}`),
      ...Object.keys(storages).map((name) => `/storage/test-${name}`),
    ];
    for (const path of paths) await admin.send("DELETE", path);
    await succeed("rm -rf /var/tmp/orrery-test");
  });

  describe("when they are new", () => {
    it("lets the driver create, attach, enlarge and delete a volume of an own node", async () => {
      await startController(ofNodes);
      await useVolume(ofNodes, "test-disks", controlPlane);
    });

    it("lets Cluster API create a machine, and delete its configuration", async () => {
      await startMachineProvider(servers, media());
      machine = await createMachine(servers, media(), "first");
      assert.equal((await admin.get(`${node}/qemu/${machine}/status/current`)).status, "running");
      await eventually(async () => assert.deepEqual(await admin.get(`${node}/storage/test-iso/content`), []));
    });

    it("gives the machine the firewall of its template", async () => {
      const vm = `${node}/qemu/${machine}`;
      const { rules } = planned.plans.sol.downstream?.templates.at(-1)?.firewall ?? assert.fail();
      assert.match((await admin.get(`${vm}/config`)).net0, /,firewall=1,/);
      assert.partialDeepStrictEqual(await admin.get(`${vm}/firewall/options`), { enable: 1, policy_in: "DROP" });
      const copied = await admin.get(`${vm}/firewall/rules`);
      assert.equal(copied.length, rules.length);
      assert.partialDeepStrictEqual(
        copied,
        rules.map((rule) => ({ ...rule, action: "ACCEPT", enable: 1 })),
      );
    });

    it("lets Cluster API count the memory of own nodes", async () => {
      const visible = (await as(ofClusterApi).get(`${node}/qemu`)).map(({ vmid }: Open) => vmid);
      assert.deepEqual(visible.sort(), [template, controlPlane, machine]);
    });

    it("lets the driver of a downstream cluster use a volume", async () => {
      await startController(ofMachines);
      await useVolume(ofMachines, "test-volumes", machine);
    });

    it("refuses backups, storages and other guests", async () => {
      for (const account of [ofNodes, ofMachines, ofClusterApi]) await assertRefused(account, onBackups());
      assert.equal((await admin.get(`${node}/storage/test-backups/content`))[0].volid, backup);
    });

    it("keeps downstream clusters and Cluster API away from a control plane and its disk", async () => {
      for (const account of [ofMachines, ofClusterApi]) await assertRefused(account, onControlPlane());
    });

    it("gives doctor nothing to report", async () => assert.deepEqual(await doctor(), []));

    it("lets Cluster API delete the machine", async () => {
      await deleteMachine(servers, "first");
      assert.doesNotMatch(JSON.stringify(await admin.get("/cluster/resources?type=vm")), RegExp(`qemu/${machine}`));
    });
  });

  describe("when they have the roles of Orrery 1.5", () => {
    const narrow = (account: string) => onHost(narrowingScript(planned, account));

    before(async () => {
      const grant = (path: string, roles: string, account: string, remove = 0) =>
        admin.change("PUT", "/access/acl", {
          path,
          roles,
          users: account.split("!")[0],
          tokens: account,
          delete: remove,
        });
      await grant("/", "CSI", ofNodes);
      await grant("/pool/test-orrery", "OrreryVolumes", ofNodes, 1);
      await grant("/storage/test-disks", "CSI", ofNodes, 1);
      // The guide of the driver creates a token that has the roles of its user.
      await grant("/", "CSI", ofMachines);
      await grant("/pool/test-downstream", "OrreryVolumes", ofMachines, 1);
      await grant("/storage/test-volumes", "CSI", ofMachines, 1);
      await admin.change("PUT", `/access/users/${ofMachines.replace("!", "/token/")}`, { privsep: 0 });
      await grant("/pool/test-orrery", "PVETemplateUser", ofClusterApi);
      await grant("/pool/test-orrery", "OrreryReader", ofClusterApi, 1);
      await grant("/pool/test-templates", "PVETemplateUser", ofClusterApi, 1);
      await admin.change("PUT", "/pools", { poolid: "test-orrery", vms: template, "allow-move": 1 });
    });

    it("keeps them in the usual script, and names them in doctor", async () => {
      await succeed(tokenScript(planned, own));
      const findings = await doctor();
      assert.deepEqual(
        findings.map((line) => /^warning: .* (on \S+); .*--narrow '(\S+)'/.exec(line)?.slice(1).join(" ")).sort(),
        [`on / ${ofNodes}`, `on / ${ofMachines}`, `on /pool/test-orrery ${ofClusterApi}`],
        findings.join("\n"),
      );
      assert.equal((await as(ofNodes).get(`${node}/storage/test-backups/content`))[0].volid, backup);
    });

    it("does not narrow a token that would lose a volume", () =>
      useVolume(ofNodes, "test-volumes", controlPlane, async () => {
        assert.match((await narrow(ofNodes)).stderr, /would lose a volume of VM 250011 on test-volumes/);
      }));

    it("narrows the token of the driver, which keeps its privileges at every moment", () =>
      useVolume(ofNodes, "test-disks", controlPlane, async () => {
        let result: Open;
        void narrow(ofNodes).then((done) => {
          result = done;
        });
        while (!result) {
          await as(ofNodes).get(`${node}/qemu/${controlPlane}/config`);
          await as(ofNodes).get("/storage/test-disks");
        }
        assert.deepEqual([result.status, result.stdout], [0, `removed from ${ofNodes}: /=CSI\n`], result.stderr);
      }));

    it("narrows the token of Cluster API once the template has moved with the command of the refusal", async () => {
      const { status, stderr } = await narrow(ofClusterApi);
      assert.equal(status, 1);
      await succeed(
        /run "(pveum pool modify test-templates --vms 250000 .*?)"/.exec(stderr)?.[1] ?? assert.fail(stderr),
      );
      await succeed(narrowingScript(planned, ofClusterApi));
      machine = await createMachine(servers, media(), "second");
    });

    it("narrows a token that has the roles of its user", () =>
      useVolume(ofMachines, "test-volumes", machine, async () => {
        await succeed(narrowingScript(planned, ofMachines));
      }));

    it("then refuses the same as for new tokens", async () => {
      for (const account of [ofNodes, ofMachines, ofClusterApi]) await assertRefused(account, onBackups());
      for (const account of [ofMachines, ofClusterApi]) await assertRefused(account, onControlPlane());
      assert.deepEqual(await doctor(), []);
      await deleteMachine(servers, "second");
    });
  });
});
