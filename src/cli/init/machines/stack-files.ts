/** Turns the machines and the answers into stack files without a Proxmox VE host. */
import { isIPv4 } from "node:net";
import { stackFileName } from "../../../config/load.ts";
import type { EmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { stableInstallDisk } from "../../../operations/observed/stable-selectors.ts";
import { sharedStack } from "../../../program/names.ts";
import { type Answers, listOf } from "../answers.ts";
import { addressIn } from "../free-addresses.ts";
import type { Files } from "../new-site.ts";
import { block, clusterFile, dnsText, externalNetworkText, inline, sharedFile } from "../templates.ts";
import { chosenExtensions } from "./extensions.ts";
import { chosenDisk } from "./install-disks.ts";
import { rolesOf } from "./roles.ts";

/**
 * The DNS and NTP servers that Talos uses unless DHCP provides others.
 * Source: github.com/siderolabs/talos, pkg/machinery/constants.
 */
const talosDefaults = ["1.1.1.1", "8.8.8.8", "time.cloudflare.com"];

export function filesForMachines(machines: EmptyMachine[], answers: Answers): Files {
  return {
    [stackFileName(sharedStack)]: sharedText(machines, answers),
    [stackFileName(answers.cluster ?? "")]: clusterText(machines, answers),
  };
}

/** A node with a static address no longer gets its DNS and NTP servers from DHCP. */
export function sharedText(machines: EmptyMachine[], answers: Answers): string {
  const first = machines.find(({ link }) => link.addresses[0]?.subnet === answers.network);
  const isOwn = (server: string) => !talosDefaults.includes(server);
  const nameServers = first?.nameServers.some(isOwn) ? first.nameServers.filter((each) => isIPv4(each)) : [];
  const timeServers = first?.timeServers.filter((server) => isOwn(server) && !server.includes(":")) ?? [];
  const ntp = timeServers.length > 0 ? `\n    ntpServers: ${inline(timeServers)}\n` : "";
  const isArm = machines.length > 0 && machines.every(({ architecture }) => architecture === "arm64");
  return sharedFile(answers, dnsText(nameServers) + ntp, isArm ? "\n        architecture: arm64" : "");
}

function clusterText(machines: EmptyMachine[], answers: Answers): string {
  const roles = rolesOf(machines, answers);
  const entries = roles.map(({ machine, role, suffix }, index) => {
    const address = listOf(answers.addresses)[index] ?? "";
    const extensions = chosenExtensions(machine, machines, listOf(answers.extensions));
    const settings = {
      suffix,
      addresses: address === addressIn(answers.network ?? "", suffix) ? undefined : [address],
      maintenanceAddress: address === machine.address ? undefined : machine.address,
      ...machine.link.settings,
      overlay: machine.image.overlay,
      extensions: extensions.length > 0 ? extensions : undefined,
    };
    return `      - role: ${role}${block(settings, 8)}\n        installDisk: ${installDiskOf(machine, machines, answers)}`;
  });
  const mtu = Math.min(...machines.map(({ link }) => link.mtu));
  // A single worker can't be drained without stopping every pod.
  const usesAllNodes = roles.filter(({ role }) => role === "worker").length < 2;
  return clusterFile(
    answers,
    `    # A node's address ends in its suffix, unless it has addresses. DHCP must not give them to other machines.
${externalNetworkText(answers, { mtu: mtu < 1500 ? mtu : undefined })}

    # No VMs. Until a machine is installed, it answers at its maintenanceAddress.
    controlPlanes: { count: 0 }
    workers: {}
    metal:
${entries.join("\n")}`,
    usesAllNodes ? { scheduleOnControlPlanes: true } : {},
  );
}

function installDiskOf(machine: EmptyMachine, all: EmptyMachine[], answers: Answers): string {
  const disk = machine.isContainer ? undefined : chosenDisk(machine, answers.disks);
  // The key is required, although Talos installs nothing in a container.
  if (!disk) return "{ type: ssd }";
  // Cheap and virtual disks share their serial numbers, and `validate` would take two such nodes for one machine.
  const elsewhere = all.flatMap((other) => (other === machine ? [] : other.disks));
  const unique = (key: "serial" | "wwid") =>
    elsewhere.some((each) => each[key] === disk[key]) ? undefined : disk[key];
  const own = { ...disk, serial: unique("serial"), wwid: unique("wwid") };
  return stableInstallDisk(own, machine.disks) ?? disk.dev_path;
}
