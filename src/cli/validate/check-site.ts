/** Runs those checks of `preview` that only need the files of a site. */

import { runtimeProblems } from "../../../tools/language-host/runtime-options.js";
import { unencryptedSecrets } from "../../config/ciphertexts.ts";
import { clusterSchema } from "../../config/cluster.ts";
import { orrery } from "../../config/command-name.ts";
import { aboutStack } from "../../config/hint-context.ts";
import { isObject } from "../../config/is-object.ts";
import { clusterKey, sharedKey, stackFileName, stackFilesIn } from "../../config/load.ts";
import { ConfigError, locate, type Problem } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { stackContent } from "../../config/stack-yaml.ts";
import { describeFix } from "../../model/decisions.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { keptDefaults, needsState, siteDefaults } from "../../program/charts/kept-defaults.ts";
import { chartKey, plannedCharts } from "../../program/charts/planned-charts.ts";
import { clusterWarnings, versionWarnings } from "../../program/cluster/warnings.ts";
import { ignoredSettings } from "../../program/guards/settings/ignored-settings.ts";
import { misspelledKeys } from "../../program/guards/settings/misspelled-keys.ts";
import { extensionHazards, repeatedDevices } from "../../program/guards/shared/repeated-entries.ts";
import { sharedStack } from "../../program/names.ts";
import { unacceptedHazards } from "../../program/plan/guards/hazards.ts";
import { type ClusterPlan, checkCluster } from "../../program/plan/plan.ts";
import { vnetRangeProblems } from "../../program/plan/vnet-collisions.ts";
import { deployedIn } from "../../program/read/deployed.ts";
import { digestWarnings } from "../../program/read/existing-images.ts";
import { writtenConfig } from "../../program/read/stack-config.ts";
import { evpnPeers, zoneWarnings } from "../../program/shared/evpn-routing.ts";
import { skippedPatchCheck } from "../../talos/config/checks/index.ts";
import { checkSelection, type Selection } from "../cluster-state/stack-selection.ts";
import { secretProblems, usesEsc } from "../engine/stack-secrets.ts";
import { projectSettings } from "../project/project-settings.ts";

export interface Skipped {
  /** Stable name of the check. */
  check: string;
  /** @default all */
  stack?: string;
  /** Skipped checks, with their reasons. */
  reason: string;
}

export interface SiteFindings {
  files: string[];
  errors: Problem[];
  warnings: Problem[];
  skipped: Skipped[];
}

export const alwaysSkipped: readonly Skipped[] = [
  { check: "credentials", reason: "credentials, and the values of secrets" },
  { check: "state", reason: "the state: upgrade paths, and changes that a deployed cluster refuses" },
  { check: "hosts", reason: "hosts and nodes: storages, free VM IDs and addresses" },
  { check: "charts", reason: "charts: their versions, values and rendered objects" },
  { check: "program", reason: "your program and its transforms" },
];

export function checkSite(project: string): SiteFindings {
  // As in the lab, credentials and secrets are not required.
  const { selection, problems } = checkSelection(project, {
    verb: "preview",
    stacks: [],
    lab: true,
    readsStates: true,
  });
  const found: SiteFindings = { files: stackFilesIn(project), errors: problems, warnings: [], skipped: [] };
  const settings = settingsOf(project, found);
  found.warnings.push(...misspelledKeys(project, settings.name), ...runtimeWarnings(project, settings));
  if (!selection) return found;
  const { files, plans, texts, withoutCluster } = selection;
  if (problems.length === 0) found.errors.push(...vnetRangeProblems(files));
  found.warnings.push(...sharedWarnings(files.shared));
  for (const [stack, plan] of Object.entries(plans)) {
    const isValid = !problems.some(({ file }) => file === stackFileName(stack) || file === stackFileName(sharedStack));
    // The plan of an invalid file has defaults in place of the mistakes.
    if (isValid) aboutStack({ name: stack }, () => checkPlan(project, stack, plan, selection, found));
  }
  for (const [stack, text] of Object.entries(texts)) found.errors.push(...unencryptedSecrets(stack, text));
  for (const stack of Object.keys(texts)) {
    aboutStack({ name: stack }, () => {
      found.warnings.push(...ignoredKeyWarnings(project, stack, [...found.errors, ...found.warnings]));
    });
  }
  for (const stack of withoutCluster.keys()) {
    const reason = `its file has no ${clusterKey}, and your program provides no arguments of Cluster without a backend`;
    found.skipped.push({ check: "cluster", stack, reason });
  }
  return found;
}

function sharedWarnings(shared: Selection["files"]["shared"]): Problem[] {
  // Only the state shows whether these are new, in which case `up` refuses them.
  const hazards = extensionHazards(shared.releases, {}).map(({ problem }) => problem);
  const problems = [
    ...hazards,
    ...repeatedDevices(shared),
    ...digestWarnings(shared).map((message) => ({ path: "releases", message })),
    ...zoneWarnings(shared, evpnPeers(shared)).map((message) => ({ path: "sdn", message })),
  ];
  return locate(problems, stackFileName(sharedStack), sharedKey);
}

function settingsOf(project: string, { errors }: SiteFindings): { name?: unknown } {
  try {
    return projectSettings(project);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    errors.push(...error.problems);
    return {};
  }
}

/** Only plain Pulumi uses these options, so `preview` accepts the mistakes. */
function runtimeWarnings(project: string, settings: object): Problem[] {
  const options = valueAt(settings, ["runtime", "options"]);
  return (isObject(options) ? runtimeProblems(options, project) : []).map((problem) => ({ ...problem, path: "" }));
}

/** Returns whether a site is set up for real hosts. One that only runs in the lab has no encrypted values and no key. */
function hasSecrets(texts: Selection["texts"]): boolean {
  return Object.values(texts).some((text) => {
    const { config, encryptionsalt, secretsprovider } = stackContent(text) ?? {};
    return encryptionsalt || secretsprovider || Object.values(config ?? {}).some((each) => valueAt(each, ["secure"]));
  });
}

function checkPlan(
  project: string,
  stack: string,
  plan: ClusterPlan,
  { texts, files }: Selection,
  found: SiteFindings,
): void {
  const text = texts[stack] ?? "";
  // A preview in the lab creates missing secrets, so they are not errors.
  const secrets = secretProblems(stack, text, plan, project);
  const missing = secrets.filter(({ isCommand }) => isCommand);
  found.errors.push(...secrets.filter(({ isCommand }) => !isCommand));
  const isOnlyInLab = missing.length > 0 && !hasSecrets(texts);
  if (isOnlyInLab) {
    const reason = `secrets, because the site has none yet; real hosts need ${missing.map(({ path }) => path).join(", ")}`;
    found.skipped.push({ check: "secrets", stack, reason });
  } else found.warnings.push(...missing);
  if (usesEsc(text)) found.skipped.push({ check: "secrets", stack, reason: "secrets, which Pulumi ESC can provide" });
  // A preview on real hosts needs credentials, even if no add-on has a secret.
  const preview = orrery(`preview ${stack}`, hasSecrets(texts) || usesEsc(text) ? {} : { lab: true });
  const risks = (plan.decisions ?? []).map(({ risk, fix }) => ({
    path: "",
    message: risk,
    hint: `to fix it, ${describeFix(fix)}; \`${preview}\` prints the lines to ${typeof fix === "string" ? "" : "fix or "}accept this`,
  }));
  // Only the state shows whether `up` refuses these, or asks for a decision.
  const hazards = unacceptedHazards(plan);
  found.warnings.push(...locate([...risks, ...hazards], stackFileName(stack), clusterKey));
  const deployed = { ...deployedIn(StoredResources.none), unavailableHosts: new Map(), offlineHosts: [] };
  const nothing = { guests: [], deployed, unfinished: [], heldBecause: undefined };
  const published = { releases: plan.shared.releases, images: {} };
  const ofVersions = checkVersions(stack, firstPlan(stack, plan, files), found);
  for (const warning of [...clusterWarnings(stack, plan, { ...nothing, published }), ...ofVersions]) {
    const message = typeof warning === "string" ? warning : warning.text;
    if (message.includes(skippedPatchCheck)) found.skipped.push({ check: "patches", stack, reason: message });
    else found.warnings.push(...locate([withPath(message)], stackFileName(stack), clusterKey));
  }
}

/** Returns the plan with the defaults that a new site gets if its releases name none. */
function firstPlan(stack: string, plan: ClusterPlan, files: Selection["files"]): ClusterPlan {
  if (!Object.values(files.shared.releases).some(needsState)) return plan;
  const kept = keptDefaults(files.clusters[stack], undefined, siteDefaults());
  return checkCluster(stack, files, { kept }).plan ?? plan;
}

/** Returns the warnings that stay after an `up`. The others are only notes, because no edit can resolve them. */
function checkVersions(stack: string, plan: ClusterPlan, { skipped }: SiteFindings): string[] {
  const planned = new Map(plannedCharts(plan).map((each) => [chartKey(each), each.chart.version]));
  const lasting = versionWarnings(plan, (chart) => planned.get(chartKey(chart)));
  for (const text of versionWarnings(plan, () => undefined).filter((each) => !lasting.includes(each))) {
    skipped.push({ check: "new-versions", stack, reason: `whether this version is new; if so, ${text}` });
  }
  return lasting;
}

/** @param reported findings, whose keys get no second one */
function ignoredKeyWarnings(project: string, stack: string, reported: readonly Problem[]): Problem[] {
  const file = stackFileName(stack);
  return Object.entries(writtenConfig(project, stack))
    .filter(([key]) => key !== clusterKey && key !== sharedKey)
    .filter(([key]) => !reported.some((each) => each.file === file && each.path === key))
    .flatMap(([key, value]) => {
      // Pulumi gives a program objects as JSON.
      const config = { [key]: typeof value === "string" ? value : JSON.stringify(value) };
      return ignoredSettings(stack, config, () => ({})).map((text) => ({
        file,
        path: key,
        message: text.replace(`${key} `, ""),
      }));
    });
}

/**
 * Extracts the path of a setting from a warning's text. Most warnings begin with that path or an add-on's name, or name
 * the path in their hint.
 */
function withPath(text: string): Problem {
  const [, addon, rest = text] = /^add-on ([\w-]+): (.*)$/s.exec(text) ?? [];
  const [, path, message = rest] = /^([a-z]\w*(?:\.[\w-]+|\[[^\]]+\])*): (.*)$/s.exec(rest) ?? [];
  const hinted = [...text.matchAll(/(?:\bset |`)(([a-z]\w*)(?:\.[\w-]+)+)/g)].find(([, , key = ""]) =>
    Object.hasOwn(clusterSchema.shape, key),
  );
  return { path: [addon && `addons.${addon}`, path].filter(Boolean).join(".") || (hinted?.[1] ?? ""), message };
}
