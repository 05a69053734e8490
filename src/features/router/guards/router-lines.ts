/** Asks the routers before the first change whether a run would overwrite or delete lines that Orrery has not written. */

import * as pulumi from "@pulumi/pulumi";
import { type Finding, finding, refusals, textsOf, warnings } from "../../../model/findings.ts";
import { messageOf } from "../../../model/message.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { nameOf } from "../../../model/urn.ts";
import { deletionLog, hookLog } from "../../../operations/hooks/hooks.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import type { ToolResult } from "../../../util/run-tool.ts";
import { isUnreachable, type RouterConnection, runOnRouter } from "../operations/router-ssh.ts";
import { downstreamRouterOf, routerKey, routerOf } from "../plan/router-access.ts";
import { routerSteps } from "../resources/router.ts";
import {
  deletedLines,
  isOutdated,
  isReplaced,
  nextScript,
  type RouterStep,
  type StoredRouter,
  storedRouters,
} from "../resources/router-record.ts";
import { deletionProbe, foreignLines, updateScriptHint, withLinesOf } from "../resources/router-script.compat.ts";
import { routerCommand, routerScript } from "../resources/router-script.ts";
import { conflictCode } from "../resources/router-target.ts";

/** Runs the check of each script that `up` would apply. Without an answer, `up` starts, because the script checks again. */
export async function checkRouterLines(plan: ClusterPlan, state: StoredResources): Promise<Finding[]> {
  const steps = plannedSteps(plan);
  const privateKey = steps.length > 0 ? new pulumi.Config("orrery").get(routerKey) : undefined;
  // A later check reports a missing key.
  if (privateKey === undefined) return [];
  const stored = storedRouters(state);
  const findings: Finding[] = [];
  for (const step of steps) {
    const { host } = step.config;
    const script = nextScript(step, privateKey, stored.get(step.name));
    if (script === stored.get(step.name)?.script) continue;
    const answer = await ask({ ...step.config, privateKey }, "check-apply", () => script);
    if (answer.code === 0) findings.push(...notesIn(host, answer));
    else if (answer.code === conflictCode)
      findings.push(finding.refusal(`cannot configure the router ${host}: ${answer.stdout.trim()}`));
    else
      findings.push(
        finding.unknown(
          `cannot check the router ${host} for conflicts until \`up\` configures it: ${reasonIn(answer)}`,
        ),
      );
  }
  return findings;
}

/** Checks the stored scripts that `up` would run to remove a configuration. */
export async function checkRemovedRouters(plan: ClusterPlan, state: StoredResources): Promise<Finding[]> {
  const steps = plannedSteps(plan);
  const findings: Finding[] = [];
  const removed: StoredRouter[] = [];
  for (const [name, stored] of storedRouters(state)) {
    const step = steps.find((each) => each.name === name);
    if (step && !isReplaced(step, stored)) continue;
    removed.push(stored);
    if (!step && pulumi.runtime.isDryRun()) deletionLog()({ what: deletionText(stored), impact: "none" }, stored.urn);
    const found = await removalFindings(stored, removed, plan.config.allowDataLoss);
    // The next script decides what stays of a replaced configuration.
    findings.push(...found.filter(({ kind }) => !step || kind !== "warning"));
  }
  return findings;
}

/** Returns a function that returns why the stack must not be destroyed. It asks each router once. */
export function destroyedRoutersCheck(
  state: StoredResources,
  allowDataLoss: readonly string[],
): () => Promise<string | undefined> {
  const check = async (): Promise<string | undefined> => {
    const problems: string[] = [];
    const removed: StoredRouter[] = [];
    for (const stored of storedRouters(state).values()) {
      removed.push(stored);
      if (pulumi.runtime.isDryRun())
        hookLog("info")(`the router ${stored.connection.host} loses ${deletionText(stored)}`);
      const warn = hookLog("warn");
      const found = await removalFindings(stored, removed, allowDataLoss);
      for (const text of textsOf(found, "warning")) warn(text);
      problems.push(...textsOf(found, "refusal", "unknown"));
    }
    return problems.join("\n") || undefined;
  };
  let result: Promise<string | undefined> | undefined;
  return () => (result ??= check());
}

/** @param removed the configurations that the run removes, up to this one */
async function removalFindings(
  stored: StoredRouter,
  removed: readonly StoredRouter[],
  allowDataLoss: readonly string[],
): Promise<Finding[]> {
  const { connection, plan, script } = stored;
  const answer = await ask(connection, "check-remove", () => (plan.deletesPaths ? deletionProbe(stored) : script));
  // A current script checks again when it runs, but an older one would delete the lines.
  if (answer.code !== 0) return plan.deletesPaths || isOutdated(stored) ? unchecked(stored, answer, allowDataLoss) : [];
  const refusal = (what: string, lines: string[]): Finding[] =>
    lines.length === 0
      ? []
      : refusals(
          `${removalOf(stored)}, and it would ${what}:\n${lines.map((line) => `  ${line}\n`).join("")}to keep them, ${updateScriptHint}`,
        );
  if (plan.deletesPaths) return refusal("also delete these lines", foreignLines(stored, answer.stdout));
  const lines = isOutdated(stored) ? await wronglyDeleted(stored, removed) : [];
  return [
    ...notesIn(connection.host, answer),
    ...(Array.isArray(lines)
      ? refusal("delete lines that your own settings need", lines)
      : unchecked(stored, lines, allowDataLoss)),
  ];
}

function removalOf({ connection }: StoredRouter): string {
  return `an earlier Orrery version has stored the script that removes the cluster from the router ${connection.host}`;
}

/** Reports a failed check of an older script, unless the stack file gives up on a router that does not answer. */
function unchecked(stored: StoredRouter, answer: ToolResult, allowDataLoss: readonly string[]): Finding[] {
  const setting = nameOf(stored.urn).endsWith("-downstream-router") ? "downstream.network.router" : "network.router";
  if (isUnreachable(answer) && allowDataLoss.includes(setting)) return [];
  const hint = isUnreachable(answer)
    ? "retry when it responds, or see docs/router.md#a-router-that-no-longer-exists"
    : updateScriptHint;
  return [
    finding.unknown(
      `${removalOf(stored)}, and Orrery cannot check whether it would delete other lines: ${reasonIn(answer)}; ${hint}`,
    ),
  ];
}

/** Returns the lines that the current script would keep and the stored one deletes, or the answer of a failed check. */
async function wronglyDeleted(stored: StoredRouter, removed: readonly StoredRouter[]): Promise<string[] | ToolResult> {
  const { connection, plan, script } = stored;
  // A cluster and its downstream clusters each have a DHCP network, and either can be the last one.
  const others = removed.filter((each) => each !== stored && each.connection.host === connection.host);
  const keptBy = async (text: string): Promise<string[] | ToolResult> => {
    const answer = await ask(connection, "check-remove", () => withLinesOf(others, text));
    return answer.code === 0 ? (answer.stdout.match(/(?<=^stays, because .*? depend on it: ).*/gm) ?? []) : answer;
  };
  const needed = await keptBy(routerScript(plan));
  if (!Array.isArray(needed) || needed.length === 0) return needed;
  const kept = await keptBy(script);
  return Array.isArray(kept) ? needed.filter((line) => !kept.includes(line)) : kept;
}

function plannedSteps({ facts, config, shared, downstream }: ClusterPlan): RouterStep[] {
  const hostAddresses = Object.values(shared.proxmox.hosts).flatMap(({ addresses }) => addresses);
  const gateway = downstreamRouterOf(config, shared);
  const steps = routerSteps(
    facts.name,
    { addresses: facts.addresses, nodes: facts.nodes, site: shared, hostAddresses },
    routerOf(config, shared),
    downstream && gateway && { config: gateway, plan: downstream.routerPlan },
  );
  return Object.values(steps).filter((step) => step !== undefined);
}

async function ask(
  connection: RouterConnection,
  mode: "check-apply" | "check-remove",
  scriptOf: () => string,
): Promise<ToolResult> {
  try {
    return await runOnRouter(connection, routerCommand(mode), scriptOf());
  } catch (error) {
    return { code: -1, stdout: "", stderr: messageOf(error) };
  }
}

function reasonIn({ code, stderr }: ToolResult): string {
  return stderr.trim().split("\n").at(-1) || `its script has failed with exit code ${code}`;
}

function notesIn(host: string, { stdout }: ToolResult): Finding[] {
  return warnings(stdout.trim() && `the router ${host} keeps lines that differ from the plan:\n${stdout.trim()}`);
}

/** A deletion only calls the hooks that an earlier `up` has stored, so the program lists its lines. */
function deletionText({ plan }: StoredRouter): string {
  return ["lines of its configuration", ...deletedLines(plan.set)].join("\n");
}
