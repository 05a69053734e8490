import { isDeepStrictEqual } from "node:util";
import { messageOf } from "../../model/message.ts";
import type { World } from "../world/world.ts";
import { deletePath, linesOf, PathError, setPath, type Tree, treeAt } from "./config-tree.ts";
import { schemaOf, type VyosVersion } from "./schema.ts";
import { commitParts } from "./verify.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** VyOS routers by their SSH address. */
    routers: Record<string, RouterState>;
  }
}

export interface RouterState {
  version: VyosVersion;
  port: number;
  user: string;
  hostKey: string;
  running: Tree;
  /** Configuration after a reboot. */
  saved: Tree;
}

/** Returns the initial configuration of a router, with its name, its address and a neighbor for Internet access. */
export function factoryRouter(about: Omit<RouterState, "running" | "saved">, asn: number): RouterState {
  const running: Tree = {};
  const schema = schemaOf(about.version);
  for (const line of [
    "interfaces ethernet eth3 address 192.0.2.2/24",
    `protocols bgp system-as ${asn}`,
    "protocols bgp neighbor 192.0.2.1 remote-as 64500",
    `service ssh port ${about.port}`,
    "system host-name router",
  ]) {
    setPath(running, schema, line.split(" "));
  }
  return { ...about, running, saved: structuredClone(running) };
}

export function showCommands({ running, version }: RouterState): string {
  return linesOf(running, schemaOf(version))
    .map((line) => `set ${line}\n`)
    .join("");
}

/**
 * Commits changes. VyOS commits one part at a time, and keeps successful parts if a later one fails.
 * @param changes `set` and `delete` commands, split into words
 * @returns output of the router
 */
export async function commit(world: World, host: string, router: RouterState, changes: string[][]): Promise<string> {
  const schema = schemaOf(router.version);
  const candidate = structuredClone(router.running);
  let printed = "";
  for (const [verb, ...words] of changes) {
    try {
      if (verb === "set") setPath(candidate, schema, words);
      else deletePath(candidate, schema, words);
    } catch (error) {
      if (!(error instanceof PathError)) throw error;
      printed += `\n  ${error.message}\n  ${verb === "set" ? "Set" : "Delete"} failed\n\n`;
    }
  }
  if (isDeepStrictEqual(candidate, router.running)) return `${printed}No configuration changes to commit\n`;
  const before = linesOf(router.running, schema);
  let failed = false;
  for (const { path, verify } of commitParts) {
    if (isDeepStrictEqual(treeAt(candidate, ...path), treeAt(router.running, ...path))) continue;
    const problem = (await injected(world, host, path.join(" "))) ?? verify(candidate, router.version);
    if (problem === undefined) {
      const [last = "", ...groups] = path.toReversed();
      const parent = groups.reduceRight<Tree>((at, word) => (at[word] ??= {}), router.running);
      const part = treeAt(candidate, ...path);
      if (part) parent[last] = structuredClone(part);
      else delete parent[last];
    } else {
      failed = true;
      printed += `[ ${path.join(" ")} ]\n${problem}\n\n[[${path.join(" ")}]] failed\n`;
    }
  }
  const after = linesOf(router.running, schema);
  world.record("router.commit", host, {
    removed: before.filter((line) => !after.includes(line)),
    added: after.filter((line) => !before.includes(line)),
    ...(failed ? { failed } : {}),
  });
  return failed ? `${printed}Commit failed\n` : printed;
}

export function save(world: World, host: string, router: RouterState): void {
  router.saved = structuredClone(router.running);
  world.record("router.save", host);
}

/** Returns the injected fault for a part of the commit. */
async function injected(world: World, host: string, part: string): Promise<string | undefined> {
  try {
    await world.enter({ provider: "vyos", operation: "commit", token: part, subject: host });
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
