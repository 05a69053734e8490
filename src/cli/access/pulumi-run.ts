/**
 * Checks the Pulumi commands that `exec pulumi` runs with a refresh, as Orrery's own commands do. The program cannot do
 * this, because the refresh runs before the program. A refresh with `--target` is left as it is.
 */

import { cli } from "../../config/command-name.ts";
import { observe } from "../../model/observation.ts";
import { truncateList } from "../../model/truncate-list.ts";
import { nameOf } from "../../model/urn.ts";
import { sharedStack } from "../../program/names.ts";
import { runCli } from "../backend/cli.ts";
import { ConditionReader, RefusedError, requireAllowed } from "../conditions/condition-reader.ts";
import { requireLatestState } from "../conditions/stack-records.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";
import { usableFiles } from "../project/usable-files.ts";
import { findUnreadableImages } from "../run/images/unreadable-images.ts";
import { offlineUrns } from "../run/refresh.ts";
import { storedIn } from "../state/format.ts";
import { requireReadableHosts } from "../state-repair/endpoints.ts";
import type { Operation } from "./pulumi-operation.ts";

/** Additions to the user's command. */
export interface Additions {
  args: string[];
  /** @default false */
  runsProgram?: boolean;
}

/**
 * Checks an operation against the state of its stack.
 * @param named the stack in the arguments. @default the selected one
 * @throws Error if the operation would damage the state
 */
export async function prepareOperation(
  engine: Engine,
  operation: Operation,
  cwd: string,
  named?: string,
): Promise<Additions> {
  const selected = named ?? (await selectedStack(cwd, await engine.connect()));
  const name = selected.trim().replace(/^organization\/([^/]+\/)?/, "");
  const files = usableFiles(engine.folders);
  if (name !== sharedStack && !files.stacks.includes(name)) return { args: [] };
  const stack = await engine.open(name);
  if (!stack || storedIn(stack.opened).isEmpty) return { args: [] };
  // Check this before the refresh, because the program would only see the state's timestamp from that refresh.
  if (operation.verb === "up") await requireLatestState(stack);
  if (!operation.refreshes || operation.selects === "target" || !files.shared) return { args: [] };

  const { proxmox } = files.shared;
  if (!operation.selects) {
    const conditions = await new ConditionReader(engine, proxmox).read(stack);
    requireAllowed(
      "up --refresh",
      conditions.filter(({ kind }) => kind === "shutdown"),
    );
  }
  await requireReadableHosts(stack, proxmox);
  const images = await findUnreadableImages(stack, proxmox, operation.verb === "preview");
  const urns = [...new Set([...(images?.urns ?? []), ...offlineUrns(stack, proxmox, files.planOf(name))])];
  if (urns.length > 0) announceSkipped(stack, operation, urns);
  // The kubeconfig cannot be decrypted if the user only enters the passphrase at Pulumi's prompt.
  const isExpired = await observe(() => stack.hasExpiredKubeconfig());
  return { args: urns.flatMap((urn) => ["--exclude", urn]), runsProgram: isExpired.isKnown && isExpired.value };
}

/**
 * Returns an empty name outside a project, which Pulumi then reports.
 * @throws Error if no stack is selected, because a stack that the user picks at Pulumi's prompt cannot be checked
 */
async function selectedStack(cwd: string, env: Record<string, string>): Promise<string> {
  const selected = await observe(() => runCli(["stack", "--show-name"], cwd, env));
  if (selected.isKnown) return selected.value;
  if (selected.reason.includes("no Pulumi.yaml")) return "";
  if (selected.reason.includes("no stack selected"))
    throw new Error("cannot check the refresh, because no stack is selected; pass --stack");
  throw new Error(`cannot check the refresh, because the selected stack is unknown; pass --stack: ${selected.reason}`);
}

/** @throws RefusedError for an `up`, which would also leave the resources out of its update */
function announceSkipped({ name }: EngineStack, { verb }: Operation, urns: string[]): void {
  const names = truncateList([...new Set(urns.map(nameOf))], 6).join(", ");
  const reason = "a host, a storage or a node is offline";
  if (verb === "up") {
    throw new RefusedError(
      `cannot refresh ${names}, because ${reason}; run \`${cli("pulumi", name)} refresh\`, which skips them, and then \`up\` without a refresh`,
    );
  }
  process.stderr.write(`note: skipping ${names}, because ${reason}\n`);
}
