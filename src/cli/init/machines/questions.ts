/** The questions for machines in maintenance mode, with the defaults that follow from what they report. */
import type { EmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { addressSearch, inRange, isLeased, rangeQuestions, tooFewAddresses } from "../address-questions.ts";
import { type Answers, listOf, type Question, questions } from "../answers.ts";
import { addressIn, type IsAnswering, isInRange, isPrivate } from "../free-addresses.ts";
import { extensionsFor, worksAlone } from "./extensions.ts";
import { diskQuestion } from "./install-disks.ts";
import { machineQuestions } from "./options.ts";
import { proposedControlPlanes, rolesOf } from "./roles.ts";

/** After so many used addresses, the user must name free ones. Trying more would amount to a scan. */
const mostUsedAddresses = 8;

/** @throws Error if a machine has no disk that Talos can use */
export function questionsFor(
  machines: EmptyMachine[],
  isAnswering: IsAnswering,
): Partial<Record<keyof Answers, Question>> {
  const addresses = machines.map(({ address }) => address);
  const networks = machines.flatMap(({ link }) => link.addresses);
  const [subnet = "", otherSubnet] = new Set(networks.map((each) => each.subnet));
  return {
    cluster: questions.cluster,
    id: { ...questions.id, description: "ID of the cluster, which must be unique in the site" },
    disks: { ...machineQuestions.disks, ...diskQuestion(machines) },
    "control-planes": {
      ...machineQuestions["control-planes"],
      suggest: (earlier) => proposedControlPlanes(machines, earlier).join(","),
      check: (answer) =>
        [1, 3, 5, 7].includes(listOf(answer).length) && listOf(answer).every((each) => addresses.includes(each))
          ? undefined
          : `1, 3, 5 or 7 of ${addresses.join(", ")}`,
    },
    extensions: {
      ...machineQuestions.extensions,
      suggest: () => [...new Set(machines.flatMap(extensionsFor))].sort().join(",") || "none",
      check(answer) {
        const allowed = "none, or names such as siderolabs/intel-ucode";
        if (!listOf(answer).every((name) => /^[a-z0-9-]+\/[a-z0-9.-]+$/.test(name))) return allowed;
        const later = listOf(answer).find((name) => !worksAlone(name));
        return later && `${allowed} (${later} needs further settings, so add it to the stack file afterwards)`;
      },
    },
    network: {
      description: "IPv4 network of the nodes",
      value: "range",
      suggest: () => (otherSubnet === undefined && isPrivate(subnet) ? subnet : ""),
      unknown: "the machines are not in one IPv4 network with private addresses",
      check: (range, earlier) =>
        range === "vlan" || questions.network.check?.(range, earlier)
          ? "an IPv4 range such as 192.168.1.0/24"
          : undefined,
    },
    gateway: {
      ...questions.gateway,
      suggest: ({ network = "" }) => networks.find(({ gateway = "" }) => isInRange(network, gateway))?.gateway ?? "",
      unknown: "no machine has a default route in that network",
      check: (address, { network = "" }) => (isInRange(network, address) ? undefined : `an address in ${network}`),
    },
    ...addressQuestions(machines, limited(isAnswering)),
  };
}

function limited(isAnswering: IsAnswering): IsAnswering {
  let used = 0;
  return async (address) => {
    const isUsed = used >= mostUsedAddresses || (await isAnswering(address));
    used += Number(isUsed);
    return isUsed;
  };
}

/** A node gets a static address, because a lease can change. It may keep the one that it has. */
function addressQuestions(machines: EmptyMachine[], isAnswering: IsAnswering) {
  const users = new Map([
    ...machines.flatMap(({ timeServers }) => timeServers.map((each) => [each, "an NTP server"] as const)),
    ...machines.flatMap(({ nameServers }) => nameServers.map((each) => [each, "a DNS server"] as const)),
    ...machines.map(({ address }) => [address, "another machine"] as const),
  ]);
  const search = addressSearch(users, isAnswering);
  const { dhcp, vip } = rangeQuestions(search);
  const addresses: Question = {
    ...questions.addresses,
    description: "addresses for the nodes, control plane nodes first",
    unknown: tooFewAddresses,
    suggest: inRange(async (network, earlier) => {
      const chosen: string[] = [];
      for (const { machine, suffix } of rolesOf(machines, earlier)) {
        const isInPlace = machine.address === addressIn(network, suffix) && !isLeased(machine.address, earlier);
        const [address] = isInPlace ? [machine.address] : await search.find(earlier, suffix, 1, chosen);
        if (!address) return "";
        chosen.push(address);
      }
      return chosen.join(",");
    }),
    check(answer, earlier) {
      const { network = "" } = earlier;
      const given = listOf(answer);
      const allowed = `one address in ${network} for each of the ${machines.length} machines, either a free one or its own`;
      if (given.length !== machines.length || !given.every((each) => isInRange(network, each))) return allowed;
      const own = rolesOf(machines, earlier).map(({ machine }) => machine.address);
      const used = given.find((address, index) => address !== own[index] && search.userOf(address, earlier));
      return used && `${allowed} (${used} belongs to ${search.userOf(used, earlier)})`;
    },
  };
  return { dhcp: { ...questions.dhcp, ...dhcp }, vip: { ...questions.vip, ...vip }, addresses };
}
