/**
 * Tinkerbell's objects for the bare-metal machines of the stack files. They only boot Talos into maintenance mode: there is
 * no Workflow that writes a disk, and no user data, which Tinkerbell would serve without authentication.
 * Source: github.com/tinkerbell/tinkerbell, v0.25.0: smee/internal/dhcp/conv.go and smee/internal/ipxe/script/.
 */
import type { KubernetesObject } from "../../addons/addon.ts";

export interface NetbootMachine {
  cluster: string;
  node: string;
  macAddress: string;
  /** URL of the Image Factory's iPXE script, without the architecture at its end. */
  scriptUrl: string;
  /** Only if Tinkerbell assigns addresses. */
  lease?: { address: string; netmask: string; gateway: string; nameServers: string[] };
}

/** Without a lease time, Smee offers leases of 0 seconds. */
const leaseSeconds = 86_400;
/**
 * Retries for the download of the iPXE script. The Image Factory only serves it once the machine's stack has registered
 * its schematic.
 */
const retries = { count: 40, pauseSeconds: 15 };

export function hardwareOf(machine: NetbootMachine, namespace: string): KubernetesObject {
  const { cluster, node, macAddress: mac, scriptUrl, lease } = machine;
  const { nameServers, ...ip } = lease ?? {};
  const leased = lease && { ip: { ...ip, family: 4 }, name_servers: nameServers, lease_time: leaseSeconds };
  return {
    apiVersion: "tinkerbell.org/v1alpha1",
    kind: "Hardware",
    metadata: {
      name: `${node}.${cluster}`,
      namespace,
      // This label keeps Cluster API's provider from taking the machine, as it would any Hardware without an owner.
      // Source: github.com/tinkerbell/cluster-api-provider-tinkerbell, v0.7.0: controller/machine/hardware.go.
      labels: { "v1alpha1.tinkerbell.org/ownerName": node },
    },
    spec: {
      interfaces: [
        {
          dhcp: { mac, ...leased },
          netboot: { allowPXE: true, allowWorkflow: false, ipxe: { contents: bootScript(scriptUrl) } },
        },
      ],
    },
  };
}

/**
 * Returns the iPXE script, to which Smee adds the first line. It tries the disks first, so that an installed machine runs
 * its own system even if its firmware prefers the network.
 *
 * With UEFI, all timers of Smee's iPXE stop once `sanboot` has searched a disk, so it could never repeat a download
 * (github.com/ipxe/ipxe, commit 94138656d). The script therefore only searches the disks, as drive 0, if Talos' volume
 * `EFI` has a boot loader. The attempt with drive 0xff, which does not exist, makes the firmware connect all disks.
 */
function bootScript(scriptUrl: string): string {
  return `iseq \${buildarch} arm64 && set arch arm64 || set arch amd64
prompt --key 0x69 --timeout 3000 Press i to skip the disks and boot Talos from the network && goto talos ||
iseq \${platform} efi && goto uefi ||
sanboot --no-describe --drive 0x80 || goto talos
:uefi
sanboot --no-describe --drive 0xff ||
iseq \${arch} arm64 && set loader BOOTAA64.EFI || set loader BOOTX64.EFI
imgfetch --name loader file://EFI/EFI/BOOT/\${loader} || goto talos
imgfree loader
sanboot --no-describe --drive 0 || exit 1
:talos
set attempt:int32 0
:retry
chain --autofree ${scriptUrl}\${arch} ||
inc attempt
iseq \${attempt} ${retries.count} && exit 1 ||
sleep ${retries.pauseSeconds}
goto retry`;
}
