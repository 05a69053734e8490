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
  const { urn, connection, plan, script } = stored;
  const { host } = connection;
  const answer = await ask(connection, "check-remove", () => (plan.deletesPaths ? deletionProbe(stored) : script));
  const removal = `an earlier Orrery version has stored the script that removes the cluster from the router ${host}`;
  if (!plan.deletesPaths) {
    if (answer.code !== 0) return [];
    const notes = notesIn(host, answer);
    const lines = isOutdated(stored) ? await wronglyDeleted(stored, removed) : [];
    if (lines.length === 0) return notes;
    const list = lines.map((line) => `  ${line}\n`).join("");
    return [
      ...notes,
      finding.refusal(
        `${removal}, and it would delete lines that your own settings need:\n${list}to keep them, ${updateScriptHint}`,
      ),
    ];
  }
  if (answer.code === 0) {
    const lines = foreignLines(stored, answer.stdout).map((line) => `  ${line}\n`);
    if (lines.length === 0) return [];
    return refusals(
      `${removal}, and it would also delete these lines:\n${lines.join("")}to keep them, ${updateScriptHint}`,
    );
  }
  const setting = nameOf(urn).endsWith("-downstream-router") ? "downstream.network.router" : "network.router";
  if (isUnreachable(answer) && allowDataLoss.includes(setting)) return [];
  const hint = isUnreachable(answer)
    ? "retry when it responds, or see docs/router.md#a-router-that-no-longer-exists"
    : updateScriptHint;
  return [
    finding.unknown(
      `${removal}, and Orrery cannot check whether it would delete other lines: ${reasonIn(answer)}; ${hint}`,
    ),
  ];
}

/** Returns the lines that the current script would keep, and that the stored one deletes. */
async function wronglyDeleted(stored: StoredRouter, removed: readonly StoredRouter[]): Promise<string[]> {
  const { connection, plan, script } = stored;
  // A cluster and its downstream clusters each have a DHCP network, and either can be the last one.
  const others = removed.filter((each) => each !== stored && each.connection.host === connection.host);
  const keptBy = async (text: string): Promise<string[] | undefined> => {
    const { code, stdout } = await ask(connection, "check-remove", () => withLinesOf(others, text));
    return code === 0 ? (stdout.match(/(?<=^stays, because .*? depend on it: ).*/gm) ?? []) : undefined;
  };
  const needed = (await keptBy(routerScript(plan))) ?? [];
  const kept = (needed.length > 0 && (await keptBy(script))) || needed;
  return needed.filter((line) => !kept.includes(line));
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
