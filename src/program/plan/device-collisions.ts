/** Checks for devices and bare-metal machines that two stacks use. Pure functions. */

import { type MetalNode, type NodeOverride, pathOf } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { canonicalAddress, overlap, parseRange } from "../../model/ranges.ts";
import { additionalAddresses } from "../../talos/nodes/node-addresses.ts";
import { competesWith, type DeviceUse, deviceUses } from "../../talos/nodes/node-devices.ts";
import { virtualNodesOf } from "./host-capacity.ts";
import { identifierCollisions } from "./identifier-collisions.ts";
import { rangesOf, type Side, type Site } from "./site.ts";

/** Returns the machines and devices of a stack that another stack uses; paths are relative to `orrery:cluster`. */
export function deviceProblems(own: Side, other: Side, site: Site): Problem[] {
  return [
    ...machineProblems(own, other),
    ...identifierCollisions(own, other, site),
    // Skip passthrough devices if the existing VMs weren't read, because the hosts of the nodes are then unknown.
    ...(site.guests ? passedThroughProblems(own, other, site) : []),
    ...additionalAddressProblems(own, other, site),
  ];
}

export function sameMachineProblems({ config }: Side): Problem[] {
  return config.metal.flatMap((machine, index): Problem[] => {
    const earlier = config.metal.slice(0, index).map(identityOf);
    return identityOf(machine).flatMap(({ key, value, path }) => {
      const first = earlier.findIndex((marks) => marks.some((mark) => mark.key === key && mark.value === value));
      // Skip duplicates in `addresses`, because the planning of the nodes already reports them.
      if (first < 0 || path[0] === "addresses") return [];
      const message = `is already set for metal[${first}], and one machine cannot be two nodes`;
      return [{ path: pathOf(["metal", index, ...path]), value, message }];
    });
  });
}

function machineProblems(own: Side, other: Side): Problem[] {
  return own.config.metal.flatMap((machine, index): Problem[] => {
    const theirs = other.config.metal.flatMap(identityOf);
    const same = identityOf(machine).find(({ key, value }) =>
      theirs.some((one) => one.key === key && one.value === value),
    );
    return problemIf(same, {
      path: pathOf(["metal", index, ...(same?.path ?? [])]),
      value: same?.value,
      message: `is a machine of stack ${other.stack}; installing it here would erase that node`,
      allowed: "a machine that no other cluster uses",
    });
  });
}

interface Mark {
  key: "mac" | "serial" | "wwid" | "address";
  value: string;
  path: (string | number)[];
}

function identityOf({ macAddress, maintenanceAddress, addresses = [], installDisk, bond }: MetalNode): Mark[] {
  const { serial, wwid } = typeof installDisk === "string" ? {} : installDisk;
  const marks: (Omit<Mark, "value"> & { value?: string })[] = [
    { key: "mac", value: macAddress, path: ["macAddress"] },
    ...(bond?.links ?? []).flatMap((link, index): Mark | [] =>
      link.includes(":") ? { key: "mac", value: link, path: ["bond", "links", index] } : [],
    ),
    { key: "serial", value: serial, path: ["installDisk", "serial"] },
    { key: "wwid", value: wwid, path: ["installDisk", "wwid"] },
    { key: "address", value: maintenanceAddress && canonicalAddress(maintenanceAddress), path: ["maintenanceAddress"] },
    ...addresses.map(
      (ip, index): Mark => ({ key: "address", value: canonicalAddress(ip), path: ["addresses", index] }),
    ),
  ];
  return marks.filter((mark): mark is Mark => mark.value !== undefined);
}

function additionalAddressProblems(own: Side, other: Side, site: Site): Problem[] {
  const [mine, theirs] = [own, other].map((side) =>
    nodesWith(["networkDevices"], side, site).flatMap((node) =>
      additionalAddresses(side.config, node).map((address) => ({ ...address, node: node.name })),
    ),
  );
  return (mine ?? []).flatMap(({ network, address, path, cidr }): Problem[] => {
    const taken = theirs?.find((one) => one.network === network && one.address === address);
    if (!taken) return [];
    const message = `gives a node the address ${address} of ${taken.node} of stack ${other.stack}`;
    return [{ path, value: cidr, message, allowed: "a range that no other cluster uses" }];
  });
}

/** Returns ranges of additional network devices that overlap the cluster's own: nodes would have two routes to them. */
export function additionalRangeProblems(own: Side, site: Site): Problem[] {
  const ranges = rangesOf(own);
  const used = nodesWith(["networkDevices"], own, site).flatMap((node) => additionalAddresses(own.config, node));
  return [...new Map(used.map(({ path, cidr }) => [path, cidr]))].flatMap(([path, cidr]): Problem[] => {
    const taken = ranges.find(({ range }) => overlap(range, parseRange(cidr)));
    if (!taken) return [];
    const message = `overlaps the ${taken.what} ${taken.range.cidr} of the cluster`;
    return [{ path, value: cidr, message, allowed: "the range of another network" }];
  });
}

/**
 * Returns the passthrough devices that two stacks compete for. A mapping can contain several devices of a host, and two
 * mappings can contain the same device.
 */
function passedThroughProblems(own: Side, other: Side, site: Site): Problem[] {
  const theirs = usesOf(other, site);
  const mine = usesOf(own, site);
  return mine.flatMap((use): Problem[] => {
    const { device, host, paths } = use;
    const isWithin = (each: DeviceUse) => competesWith(each, use);
    const users = theirs.filter(isWithin);
    const names = users.map(({ node }) => node).join(" and ");
    return problemIf(users.length > 0 && users.length + mine.filter(isWithin).length > paths.length, {
      path: device.path,
      value: device.mapping,
      message: `${names} of stack ${other.stack} ${users.length === 1 ? "uses" : "use"} the ${device.kind} device ${paths.join(" and ")} on ${host}`,
      allowed: "one node per device",
    });
  });
}

function usesOf(side: Side, site: Site): DeviceUse[] {
  const nodes = nodesWith(["gpu", "pciDevices", "usbDevices"], side, site);
  const placed = nodes.map((member) => ({ member, host: member.vm.host }));
  return deviceUses(placed, side.config, site.shared.proxmox);
}

/**
 * Returns the VMs of a cluster that uses one of these settings. Most clusters use none, and their nodes need no plan.
 */
function nodesWith(keys: readonly (keyof NodeOverride)[], { stack, config }: Side, site: Site) {
  const { overrides, workers, nodes, controlPlanes } = config;
  const all: NodeOverride[] = [nodes, controlPlanes, ...Object.values(workers), ...Object.values(overrides)];
  if (!all.some((settings) => keys.some((key) => settings[key]))) return [];
  return virtualNodesOf(stack, site);
}
