import assert from "node:assert/strict";
import type { HostedCluster } from "../../../../src/features/hosts/operations/hosted-cluster.ts";
import { DataCenter } from "../../../../src/lab/proxmox/datacenter.ts";
import { openProxmox } from "../../../../src/lab/proxmox/open.ts";
import { openRest } from "../../../../src/lab/proxmox/rest.ts";
import { macAddress } from "../../../../src/model/addressing.ts";
import { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { VmControl } from "../../../../src/proxmox/vms/vm-control.ts";
import { site } from "../proxmox/data-center.ts";
import { openRig } from "./operations-rig.ts";

export type HostsRig = Awaited<ReturnType<typeof openHostsRig>>;

/** Hosts by the suffixes of the nodes. */
const places = { 11: "pve01", 12: "pve02", 13: "pve03", 21: "pve01", 22: "pve02" };

/** Opens a new rig before each test of the current suite, and closes it afterwards. */
export function eachWithHostsRig(receive: (rig: HostsRig) => void): void {
  let rig: HostsRig;
  beforeEach(async () => {
    rig = await openHostsRig();
    receive(rig);
  });
  afterEach(() => rig.close());
}

/** A running cluster whose machines are VMs on a shared storage. */
export async function openHostsRig() {
  const rig = await openRig("v1.13.9", Object.keys(places).map(Number));
  const hosts = ["pve01", "pve02", "pve03"];
  const dataCenter = new DataCenter(rig.lab.world);
  const hardware = Object.fromEntries(hosts.map((name) => [name, { threads: 16, memoryMiB: 32_768, devices: {} }]));
  const proxmox = openProxmox(dataCenter, { ...site, hosts: hardware }, rig.lab.talos.power);
  const { state } = dataCenter;
  const idOf = (node: string) => 102_000 + Number(node.slice("node".length));
  for (const [suffix, host] of Object.entries(places)) {
    const name = `node${suffix}`;
    const config = {
      ...{ name, tags: ["luna"], onBoot: true, agent: { enabled: true } },
      networkDevices: [{ bridge: "vmbr0", macAddress: macAddress(102, Number(suffix)).toUpperCase() }],
      ...{ cpu: { cores: 2, type: "host" }, memory: { dedicated: 4096 }, disks: [{ interface: "scsi0", size: 40 }] },
    };
    state.vms[idOf(name)] = { vmId: idOf(name), host, status: "running", config, volumes: {} };
  }
  const rest = await openRest(dataCenter, proxmox.vms);
  const env = { ORRERY_PROXMOX_MIRROR: rest.url, PROXMOX_VE_API_TOKEN: state.apiToken };
  const vms = new VmControl(new ProxmoxApi({ insecure: false }, env));
  const nodes = rig.options.cluster.nodes.map((node) => ({ ...node, vmId: idOf(node.name), hosts }));
  const hosted: HostedCluster = {
    ...{ ...rig.options, healthTimeoutSeconds: 200, tag: "luna", podsOnControlPlanes: false, vms },
    cluster: { ...rig.options.cluster, nodes },
  };
  const vmOf = (node: string) => state.vms[idOf(node)] ?? assert.fail(node);
  /** Returns the VMs as `<node> <host> <status> <tags>`, with a note if they do not start at boot. */
  const vmStates = () =>
    Object.values(state.vms).map(({ config, host, status }) =>
      [config.name, host, status, ...config.tags, ...(config.onBoot ? [] : ["(no start at boot)"])].join(" "),
    );
  return {
    ...{ ...rig, state, vms, hosted, vmOf, vmStates, initial: vmStates() },
    cordoned: () => Object.values(rig.lab.world.state.parts.kubernetes?.clusters ?? {})[0]?.unschedulable ?? [],
    close(): void {
      rest.close();
      rig.close();
    },
  };
}
