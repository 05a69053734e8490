/** A cluster in the lab that was built without Orrery: with plain `talosctl`, on a VM with Proxmox' default hardware. */
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { stringify } from "yaml";
import { readStackFiles } from "../../../src/config/load.ts";
import { openLab, siteOf } from "../../../src/lab/lab.ts";
import { talosctlPath } from "../../../src/util/required-tools.ts";
import type { TestSite } from "./site.ts";

export const foreign = {
  password: "registry-password-of-home",
  manifest:
    "apiVersion: v1\nkind: Secret\nmetadata: { name: git, namespace: default }\ndata: { known: aGlkZGVuLXZhbHVl }\n",
  vmId: 800,
};

const link = (address: string) => ({
  deviceSelector: { physical: true },
  addresses: [`${address}/24`],
  routes: [{ network: "0.0.0.0/0", gateway: "192.168.1.1" }],
});

const hostname = (name: string) => ({ apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "off", hostname: name });

const patches = {
  "": [
    {
      machine: {
        sysctls: { "vm.max_map_count": "262144" },
        registries: { config: { "registry.example.net": { auth: { username: "home", password: foreign.password } } } },
      },
    },
  ],
  "-control-plane": [
    hostname("ctrl-00"),
    {
      machine: {
        network: { interfaces: [{ ...link("192.168.1.50"), vip: { ip: "192.168.1.49" } }] },
        install: { disk: "/dev/vda" },
      },
      cluster: {
        apiServer: { admissionControl: { $patch: "delete" } },
        inlineManifests: [{ name: "git", contents: foreign.manifest }],
      },
    },
  ],
  "-worker": [
    hostname("nuc"),
    { machine: { network: { interfaces: [link("192.168.1.60")] }, install: { disk: "/dev/nvme0n1" } } },
  ],
};

/**
 * Starts the VM `ctrl-00` and the bare-metal worker `nuc`, with configurations in the form of Talos 1.13.
 * The stack `shared` must be deployed, for its boot image.
 * @returns path of the talosconfig
 */
export async function startForeignCluster(site: TestSite, vmPatches: object[] = []): Promise<string> {
  const files = readStackFiles(site.folder);
  const { talos = "", kubernetes = "" } = files.shared.releases.stable ?? {};
  const cwd = join(site.folder, "talos");
  mkdirSync(cwd);
  const run = async (program: string, line: string, env = {}) =>
    promisify(execFile)(program, line.split(" "), { cwd, env: { ...process.env, ...env } });
  const flags = Object.entries(patches).map(([role, documents]) => {
    writeFileSync(join(cwd, `patch${role}.yaml`), documents.map((each) => stringify(each)).join("---\n"));
    return `--config-patch${role} @patch${role}.yaml`;
  });
  flags.push(...vmPatches.map((patch) => `--config-patch-control-plane ${JSON.stringify(patch)}`));
  // Later versions have an RSA key, which takes seconds.
  await run(talosctlPath(talos), "gen secrets --talos-version v1.6");
  await run(
    talosctlPath(talos),
    `gen config home https://192.168.1.49:6443 --with-secrets secrets.yaml --talos-version v1.13 --kubernetes-version ${kubernetes} --install-image ghcr.io/siderolabs/installer:${talos} ${flags.join(" ")}`,
  );

  const bootImage = { talosVersion: talos, schematic: "0", platform: "metal" } as const;
  const disks = [{ name: "nvme0n1", sizeGiB: 500 }];
  const nuc = {
    key: "metal/1c:69:7a:00:00:01",
    cores: 4,
    memoryMiB: 16_384,
    disks,
    addresses: ["192.168.1.60"],
    bootImage,
  };
  const lab = await openLab({ folder: join(site.folder, ".orrery/lab"), site: { ...siteOf(files), metal: [nuc] } });
  try {
    const vms = lab.providers[0]?.resources["proxmoxve:index/vmLegacy:VmLegacy"];
    const [fileId] = JSON.stringify(lab.world.state.parts.proxmox).match(/resources:iso\/[^"]+/) ?? [];
    const vm = vms?.check({
      ...{ nodeName: "pve02", vmId: foreign.vmId, name: "talos-1", description: "my notes", tags: ["mine"] },
      cpu: { cores: 2, type: "x86-64-v2-AES" },
      memory: { dedicated: 4096 },
      disks: [{ interface: "virtio0", datastoreId: "rbd-vm", size: 20 }],
      cdrom: { interface: "ide3", fileId },
      initialization: {
        datastoreId: "rbd-vm",
        ipConfigs: [{ ipv4: { address: "192.168.1.50/24", gateway: "192.168.1.1" } }],
      },
      networkDevices: [{ bridge: "vmbr0", macAddress: "BC:24:11:AA:BB:01", firewall: true }],
    });
    await vms?.create(vm?.inputs ?? {}, { urn: "", timeoutSeconds: 0 });
    const talosctl = (line: string) => run("talosctl", `--talosconfig talosconfig ${line}`, lab.env);
    await lab.world.clock.sleep(60_000);
    await talosctl("apply-config --insecure -n 192.168.1.50 --file controlplane.yaml");
    await talosctl("apply-config --insecure -n 192.168.1.60 --file worker.yaml");
    await lab.world.clock.sleep(180_000);
    await talosctl("bootstrap -n 192.168.1.50 -e 192.168.1.50");
    await lab.world.clock.sleep(180_000);
  } finally {
    await lab.close();
  }
  return join(cwd, "talosconfig");
}
