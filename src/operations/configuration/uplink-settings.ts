/**
 * Compares and copies the uplink settings of a machine configuration: those with which a node reaches servers outside
 * its network, such as gateways and nameservers. Talos applies all of them without a reboot.
 */
import { isDeepStrictEqual } from "node:util";
import {
  changedPathsOf,
  foldedDocumentsOf,
  mainDocumentOf,
  parseDocuments,
} from "../../talos/config/configuration-diff.ts";
import { listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import { configurationText } from "./configuration-text.ts";

interface Document {
  kind?: string;
  machine?: { time?: unknown; network?: Record<string, unknown>; features?: Record<string, unknown> };
}

const uplinkKinds =
  /^((Dummy)?Link|LinkAlias|Bond|Bridge|VLAN|DHCPv[46]|Layer2VIP|Resolver|StaticHost|TimeSync)Config$/;

/** Returns the keys of the stack file for the gateways, nameservers and NTP servers that differ. */
export function changedUplinkKeys(running: string, next: string): string[] {
  const [before, after] = [uplinkOf(running), uplinkOf(next)];
  return Object.keys(after).filter((key) => !isDeepStrictEqual(before[key], after[key]));
}

/**
 * Returns whether a node gets other mirrors or another proxy, so that it may no longer need the servers that it pulls
 * from.
 */
export function changesRegistryAccess(running: string, next: string): boolean {
  const proxiesOf = (text: string) =>
    foldedDocumentsOf(text)
      .flatMap((each) =>
        Object.entries(settingAt(each, each.kind === "EnvironmentConfig" ? "variables" : "machine.env") ?? {}),
      )
      .filter(([name]) => /^https?_proxy$/i.test(name));
  return (
    changedPathsOf(running, next).some((path) =>
      /^(machine\.registries($|\.mirrors)|RegistryMirrorConfig)/.test(path),
    ) || !isDeepStrictEqual(proxiesOf(running), proxiesOf(next))
  );
}

export function synchronizesTime(configuration: string): boolean {
  return settingAt(mainDocumentOf(configuration), "machine.time.disabled") !== true;
}

/** Returns the running configuration with the links, host entries, nameservers and NTP servers of the next one. */
export function withUplinkOf(running: string, next: string): string {
  const [before = [], after = []]: Document[][] = [running, next].map(parseDocuments);
  const [old = {}, wanted = {}] = [before, after].map((all) => all.find(({ kind }) => kind === undefined)?.machine);
  const { interfaces, nameservers, searchDomains, disableSearchDomain, extraHostEntries } = wanted.network ?? {};
  old.time = wanted.time;
  old.network = { ...old.network, interfaces, nameservers, searchDomains, disableSearchDomain, extraHostEntries };
  // Copy `hostDNS` too: it may move to or from a ResolverConfig, and Talos rejects a configuration that sets both.
  if (old.features) old.features.hostDNS = wanted.features?.hostDNS;
  const isUplink = ({ kind = "" }: Document): boolean => uplinkKinds.test(kind);
  return configurationText([...before.filter((each) => !isUplink(each)), ...after.filter(isUplink)]);
}

function uplinkOf(configuration: string): Record<string, unknown> {
  const main = mainDocumentOf(configuration);
  const interfaces = listAt(main, "machine.network.interfaces").flatMap((link) => [link, ...listAt(link, "vlans")]);
  const routes = [...interfaces, ...foldedDocumentsOf(configuration)].flatMap((link) => listAt(link, "routes"));
  return {
    "network.gateways": new Set(routes.flatMap(({ gateway }) => gateway ?? [])),
    dnsServers: settingAt(main, "machine.network.nameservers"),
    ntpServers: synchronizesTime(configuration) && settingAt(main, "machine.time.servers"),
  };
}
