/** Checks the addresses of nodes from this machine, with one connection to the port of Talos' API. */
import { connect } from "node:net";
import type { NodePlan } from "../../model/facts.ts";
import { onlineNodes } from "../../model/offline.ts";
import { failedWith } from "../../operations/clients/errors.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { run } from "../../util/run-tool.ts";
import { type Diagnosis, error, warning } from "./findings.ts";
import { inStep } from "./steps.ts";

/** Result of a probe. `refused` comes from a machine without Talos, or from a firewall. A free address is `silent`. */
export type Answer = "open" | "refused" | "silent" | "no route";
type Probe = (address: string) => Promise<Answer>;

const answers: Record<string, Answer> = {
  ECONNREFUSED: "refused",
  ENETUNREACH: "no route",
  EADDRNOTAVAIL: "no route",
  EAFNOSUPPORT: "no route",
};

export function probePort(host: string, port = 50_000): Promise<Answer> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: 3_000 });
    const end = (answer: Answer) => {
      socket.destroy();
      resolve(answer);
    };
    socket.on("connect", () => end("open"));
    socket.on("timeout", () => end("silent"));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => end(answers[code] ?? "silent"));
  });
}

/** The lab's machines have no sockets: only its `talosctl` reaches them. */
export async function probeInLab(address: string): Promise<Answer> {
  const { code, stderr } = await run("talosctl", ["-e", address, "-n", address, "get", "machinestatus", "--insecure"]);
  return code === 0 || failedWith(stderr, "tls") ? "open" : "silent";
}

/** @param guests on the hosts; undefined if they are unknown, so that any address can belong to an existing node */
export async function checkAddresses({ facts }: ClusterPlan, guests: Guest[] | undefined, probe: Probe) {
  const isNewVm = ({ name, vm }: NodePlan) =>
    vm !== undefined && guests?.some((guest) => guest.vmId === vm.vmId && guest.name === name) === false;
  const noRoute = error(
    `this machine has no route to the nodes of cluster ${facts.name} in ${facts.addresses.nodeSubnets[0]?.cidr}`,
    "add a route or connect to their network; docs/networks.md shows how to use IPv4 only",
  );
  const free = async (address: string, user: string, isPrimary: boolean): Promise<Diagnosis[]> => {
    const answer = await probe(address);
    const fix = "free the address, or choose other suffixes or another network in the stack file";
    if (answer === "no route") return isPrimary ? [inStep("machine", noRoute)] : [];
    if (answer === "open")
      return [error(`${address} of ${user} is used by a machine that listens on Talos' port`, fix)];
    if (answer === "silent") return [];
    return [warning(`${address} of ${user} is used by another machine, or a firewall rejects its port 50000`, fix)];
  };
  const booted = async ({ name, metal, addresses: [address = ""] }: NodePlan): Promise<Diagnosis[]> => {
    if (!metal) return [];
    const found = await Promise.all([...new Set([metal.maintenanceAddress, address])].map((each) => probe(each)));
    if (found.includes("open")) return [];
    if (metal.netboot) {
      const fix = `power it on once the Tinkerbell of stack ${metal.netboot} knows it; see docs/bare-metal.md`;
      return [warning(`Talos does not answer at ${metal.maintenanceAddress} of ${name} yet`, fix)];
    }
    const fix = "boot the machine from its Talos image, and set maintenanceAddress to the address on its console";
    return [error(`Talos does not answer at ${metal.maintenanceAddress} of ${name}`, fix)];
  };
  const { vip } = facts.addresses;
  const nodes = onlineNodes(facts.nodes);
  const isNew = nodes.filter(({ role }) => role === "controlplane").every(isNewVm);
  const findings = await Promise.all([
    ...(isNew && vip ? [free(vip, `the endpoint of ${facts.name}`, true)] : []),
    ...nodes
      .filter(isNewVm)
      .flatMap(({ name, addresses }) => addresses.map((address, index) => free(address, name, index === 0))),
    ...nodes.map(booted),
  ]);
  return findings.flat();
}
