/**
 * The controller of the add-on proxmox-csi with its chart, on a real API server and real Proxmox VE. The VM runs, but
 * boots nothing, so no volume is mounted. The test sends the requests of the Pulumi provider itself.
 * Needs etcd, kube-apiserver, kube-controller-manager, kube-scheduler, kubectl, helm, proxmox-csi-controller,
 * csi-provisioner, csi-attacher and csi-resizer. It also needs the variables of test/real/proxmox/main.ts, and the token of
 * the add-on in `ORRERY_PROXMOX_CSI_TOKEN`. Without it, the test is skipped. Create both tokens with `orrery tokens`.
 * @manual it needs Proxmox VE hosts
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readStackFiles } from "../../../config/load.ts";
import { hardware } from "../../../machines/proxmox/vms/vm-arguments.ts";
import { isPodVolume } from "../../../machines/proxmox/vms/vm-changes.ts";
import { secretPlaceholder } from "../../../model/facts.ts";
import type { Tools } from "../../../operations/clients/cluster-tools.ts";
import { kubectlFor } from "../../../operations/clients/kubectl.ts";
import { KubernetesNodes } from "../../../operations/clients/kubernetes-nodes.ts";
import { DiskGate } from "../../../operations/gate/disk-gate.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { alone } from "../../support/plain-operations.ts";
import { Client, type Open } from "../proxmox/support/client.ts";
import { target as findTarget, type Target } from "../proxmox/support/target.ts";
import { folder, named, replaced, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { render } from "./support/controllers.ts";
import { registerNode, startController, startControlPlane } from "./support/proxmox-csi.ts";

const { PROXMOX_VE_ENDPOINT: endpoint = "", ORRERY_PROXMOX_CSI_TOKEN: token = "" } = process.env;
const skipped = endpoint && token ? "" : " (skipped: set PROXMOX_VE_ENDPOINT and ORRERY_PROXMOX_CSI_TOKEN)";
const [controlPlane, worker] = ["solcp01", "solwk01"];
const gib = 2 ** 30;

const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};

const workload = {
  apiVersion: "apps/v1",
  kind: "ReplicaSet",
  metadata: { name: "app" },
  spec: {
    selector: { matchLabels: { app: "app" } },
    template: {
      metadata: { labels: { app: "app" } },
      spec: {
        // No kubelet confirms the end of a pod.
        terminationGracePeriodSeconds: 0,
        containers: [{ name: "app", image: "app", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
      },
    },
  },
};

/** Gets its kubeconfig from the test instead of Talos. */
class LocalGate extends DiskGate {
  constructor(kubeconfig: string) {
    const cluster = { name: "sol", talos: sol.facts.release.talos, nodes: [], talosconfig: async () => "" };
    super({ ...alone, cluster, healthTimeoutSeconds: 60, drainTimeoutSeconds: 200, log: () => {} });
    this.tools.use = (work) => work({ kubectl: async () => new KubernetesNodes(kubectlFor(kubeconfig)) } as Tools);
  }
}

(skipped ? describe.skip : describe)(`Proxmox CSI, with real controllers and real Proxmox VE${skipped}`, function () {
  this.bail(true);
  const plugin = new Client(endpoint, token);
  const [tokenId, secret] = token.split("=");
  const uuid = randomUUID();
  let servers: Servers;
  let target: Target;
  let vm: string;
  let content: string;
  let volume: string;

  const list = (what: string): Open[] => JSON.parse(servers.kubectl(`get ${what} --output json`)).items;
  const stored = async () => (await plugin.get(content)).find(({ volid }: Open) => volid === volume);

  /** Returns the volumes of the running VM by their interface, once Kubernetes reports the attachment. */
  async function attached(): Promise<Record<string, string>> {
    await eventually(() => {
      const [{ status }] = list("volumeattachments");
      assert.ok(status.attached, JSON.stringify(status));
    });
    const disks = Object.entries<string>(await target.api.get(`${vm}/config?current=1`));
    return Object.fromEntries(
      disks.filter(([, disk]) => isPodVolume(disk)).map(([key, disk]) => [key, disk.split(",")[0]]),
    );
  }

  /** Returns the add-on of the example, for the hosts of the test. */
  async function planned() {
    const files = structuredClone(readStackFiles(folder));
    const certificates: Open[] = await target.api.get(`/nodes/${target.hosts[0]}/certificates/info`);
    Object.assign((files.clusters.sol.addons["proxmox-csi"] as Open).settings, {
      url: new URL("/api2/json", endpoint).href,
      insecure: /^(1|true)$/i.test(process.env.PROXMOX_VE_INSECURE ?? ""),
      authority: certificates.find(({ filename }) => filename === "pve-root-ca.pem").pem,
      tokenId,
    });
    const names = { '"pve01"': `"${target.hosts[0]}"`, '"rbd-vm"': `"${target.diskStorage.name}"` };
    return replaced(named(planCluster("sol", files).addons, "proxmox-csi"), { ...names, [secretPlaceholder]: secret });
  }

  async function deleteVm(): Promise<void> {
    await target.api.change("POST", `${vm}/status/stop`);
    await target.api.change("DELETE", `${vm}?purge=1&destroy-unreferenced-disks=1`);
    vm = "";
  }

  before(async () => {
    target = await findTarget();
    const { api, hosts, pool, firstVmId: vmid, diskStorage } = target;
    const { machine, scsiHardware: scsihw } = hardware(sol.facts.release, diskStorage.name);
    const settings = { machine, scsihw, kvm: 0, memory: 64, scsi0: `${diskStorage.name}:1`, smbios1: `uuid=${uuid}` };
    await api.change("POST", `/nodes/${hosts[0]}/qemu`, { vmid, pool, name: worker, ...settings });
    vm = `/nodes/${hosts[0]}/qemu/${vmid}`;
    content = `/nodes/${hosts[0]}/storage/${diskStorage.name}/content`;
    await api.change("POST", `${vm}/status/start`);
    servers = new Servers();
    await startControlPlane(servers);
  });

  after(async () => {
    await servers?.stop();
    if (vm) await deleteVm();
    if (volume && (await stored())) await plugin.change("DELETE", `${content}/${volume}`);
  });

  it("admits and schedules the pods of the chart, and reports the capacity of the storage", async () => {
    const addon = await planned();
    const { name, podSecurity } = addon.namespace;
    const labelsOf = (node: string) =>
      (addon.machine as Open[]).find(({ nodes }) => nodes.name === node).patch.machine.nodeLabels;
    const role = "node-role.kubernetes.io/control-plane";
    registerNode(servers, controlPlane, { ...labelsOf(controlPlane), [role]: "" }, randomUUID());
    servers.kubectl(`taint node ${controlPlane} ${role}:NoSchedule`);
    registerNode(servers, worker, labelsOf(worker), uuid);
    const labels = { "pod-security.kubernetes.io/enforce": podSecurity };
    servers.apply(
      { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } },
      ...addon.secrets.map(({ name, namespace, keys }) => ({
        ...{ apiVersion: "v1", kind: "Secret" },
        ...{ metadata: { name, namespace }, stringData: keys },
      })),
      ...addon.objectsBefore,
      ...(await render(servers, addon)),
    );
    const [controller] = await eventually(() => {
      const pods = list(`pods --namespace ${name}`);
      const places = pods.map(({ metadata, spec }) => `${metadata.ownerReferences[0].kind} ${spec.nodeName}`);
      assert.deepEqual(places, [`ReplicaSet ${controlPlane}`, `DaemonSet ${worker}`]);
      return pods;
    });
    startController(servers, controller);
    await eventually(() => assert.match(list(`csistoragecapacities --namespace ${name}`)[0].capacity, /^[1-9]/));
  });

  it("creates a volume of the default class, and attaches it to the running VM", async () => {
    servers.apply(claim, workload);
    const { spec } = await eventually(() => list("persistentvolumes")[0] ?? assert.fail(servers.kubectl("events")));
    volume = spec.csi.volumeHandle.replace(/^proxmox\/[^/]*\/([^/]+)\//, "$1:");
    assert.deepEqual(await attached(), { scsi1: volume });
    assert.equal((await stored()).size, gib);
  });

  it("lets Orrery's token read the format of the volume, as the provider does for each disk of a VM", async () => {
    assert.equal((await target.api.get(`${content}/${encodeURIComponent(volume)}`)).format, "raw");
  });

  it("grows the volume", async () => {
    servers.apply(replaced(claim, { "1Gi": "2Gi" }));
    await eventually(() => assert.equal(list("persistentvolumes")[0].spec.capacity.storage, "2Gi"));
    assert.equal((await stored()).size, 2 * gib);
  });

  it("keeps the volume when a new disk of the VM takes its interface", async () => {
    const gate = new LocalGate(`${servers.env.KUBECONFIG}`);
    await gate.before(worker);
    assert.equal(isPodVolume(JSON.stringify(await target.api.get(`${vm}/pending`))), false);
    await target.api.change("PUT", `${vm}/config`, { scsi1: `${target.diskStorage.name}:1` });
    await target.api.change("PUT", `${vm}/resize`, { disk: "scsi0", size: "2G" });
    await gate.after(worker);
    assert.deepEqual(await attached(), { scsi2: volume });
    assert.equal((await stored()).size, 2 * gib);
  });

  it("keeps the volume when its VM is deleted", async () => {
    await deleteVm();
    servers.kubectl(`delete node ${worker}`);
    servers.kubectl("delete replicasets,pods --all");
    await eventually(() => assert.deepEqual(list("volumeattachments"), []));
    assert.ok(await stored());
  });

  it("deletes the volume with its claim", async () => {
    servers.kubectl("delete persistentvolumeclaim data");
    await eventually(() => assert.deepEqual(list("persistentvolumes"), []));
    assert.equal(await stored(), undefined);
  });
});
