/** Proposes and checks addresses in an existing network. */
import { type Answers, listOf, type Question } from "./answers.ts";
import { freeAddresses, type IsAnswering, isInRange, numberIn, spanIn } from "./free-addresses.ts";

export const tooFewAddresses = "init has found too few free addresses outside the range of DHCP";

/**
 * Wraps a default that needs an existing IPv4 range. It skips the question for a new VLAN, and skips the search if an
 * option has the answer.
 */
export function inRange(suggest: (range: string, earlier: Answers) => string | Promise<string>): Question["suggest"] {
  return (earlier, given) =>
    earlier.network === "vlan" ? undefined : given || suggest(earlier.network ?? "", earlier);
}

/** Returns whether an address is in a range that the user's DHCP server hands out. */
export function isLeased(address: string, { network = "", dhcp }: Answers): boolean {
  const number = numberIn(network, address);
  const spans = listOf(dhcp).map((each) => spanIn(network, each));
  return spans.some((span) => span && span[0] <= number && number <= span[1]);
}

/** @param users of the addresses that are known to be taken */
export function addressSearch(users: Map<string, string>, isAnswering: IsAnswering) {
  function userOf(address: string, earlier: Answers): string | undefined {
    const { gateway, vip } = earlier;
    if (address === gateway) return "the gateway";
    if (address === vip) return "the Kubernetes API";
    return isLeased(address, earlier) ? "DHCP" : users.get(address);
  }
  function find(earlier: Answers, from: number, count: number, taken: string[] = []): Promise<string[]> {
    const isReserved = (address: string) => taken.includes(address) || userOf(address, earlier) !== undefined;
    return freeAddresses({ range: earlier.network ?? "", isReserved, isAnswering }, from, count);
  }
  function check(addresses: string[], count: number, earlier: Answers): string | undefined {
    const { network = "" } = earlier;
    const allowed = `${count === 1 ? "a free address" : `${count} free addresses`} in ${network}`;
    if (addresses.length !== count || !addresses.every((each) => isInRange(network, each))) return allowed;
    const used = addresses.find((address) => userOf(address, earlier));
    return used && `${allowed} (${used} belongs to ${userOf(used, earlier)})`;
  }
  return { userOf, find, check };
}

export function rangeQuestions({
  find,
  check,
}: ReturnType<typeof addressSearch>): Record<"dhcp" | "vip", Partial<Question>> {
  return {
    dhcp: {
      suggest: inRange(() => "unknown"),
      check: (answer, { network = "" }) =>
        answer === "unknown" || listOf(answer).every((each) => spanIn(network, each))
          ? undefined
          : `none, unknown, or <first address>-<last address> in ${network}`,
    },
    vip: {
      unknown: tooFewAddresses,
      suggest: inRange(async (_, earlier) => (await find(earlier, 10, 1)).join()),
      check: (address, earlier) => check([address], 1, earlier),
    },
  };
}
