/** The commands that enter and end conditions in random days, and the advice of their refusals. */
import { findDrift } from "../../../src/cli/drift/find-drift.ts";
import { abandonMaintenance } from "../../../src/features/hosts/cli/abandon-maintenance.ts";
import { maintainHost, resumeHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import { updateHosts } from "../../../src/features/hosts/cli/update-hosts.ts";
import { type Mishaps, neverStopped, silent, type TestSite } from "../support/site.ts";
import type { Command } from "./steps.ts";

/** Runs a command for hosts. @throws Error if it fails */
export async function runOnHosts(site: TestSite, { run, host = "", migrates, abandon }: Command, mishaps: Mishaps) {
  const terminal = { options: { display: () => silent, stop: neverStopped, ...mishaps }, log() {} };
  const place = { lab: true, folder: site.folder };
  const commands: Record<string, () => Promise<{ error?: string }>> = {
    "orrery maintain": () => maintainHost({ ...place, host, noMigration: !migrates }, terminal),
    "orrery update-hosts": () =>
      updateHosts({ ...place, hosts: [host], startOver: true, optionalReboot: true, command: async () => 0 }, terminal),
    "orrery resume": () =>
      abandon
        ? abandonMaintenance({ ...place, host }, terminal).then(() => ({}))
        : resumeHost({ ...place, host }, terminal),
    "orrery shutdown": () => shutDown(place, terminal),
    "orrery power-on": () => powerOn(place, terminal),
  };
  const { error } = (await commands[run]?.()) ?? { error: `${run} is not a command for hosts` };
  if (error) throw new Error(error);
}

export function driftOf({ folder }: TestSite, stack: string) {
  const request = { stacks: [stack], only: true, lab: true, folder, json: true, parallel: 1 };
  return findDrift(request, { display: () => silent, stop: neverStopped });
}

/** Returns the commands that a refusal of the table of conditions names; none for other results. */
export function adviceIn(failure = ""): Command[] {
  const [, advice = ""] = /; run (`[^`]+`(?: and then `[^`]+`)*) first/.exec(failure) ?? [];
  return [...advice.matchAll(/`([^`]+)`/g)].flatMap(([, line = ""]) => commandOf(line) ?? []);
}

/** Returns the step for a command line that ends a condition. */
export function commandOf(line: string): Command | undefined {
  const [, verb, name] = / (resume|power-on|import|restore|rotate|up) (\w+)/.exec(line) ?? [];
  return verb ? { run: `orrery ${verb}` as Command["run"], ...(verb === "resume" ? { host: name } : {}) } : undefined;
}
