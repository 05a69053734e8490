/** Checks all new and changed Helm releases of a stack, before the run changes anything. */

import * as pulumi from "@pulumi/pulumi";
import { engineNamespace } from "../../../addons/argocd.ts";
import { leavesOf } from "../../../config/leaf-values.ts";
import { keysIn } from "../../../config/secret-text.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Finding, finding, isRefusal } from "../../../model/findings.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf } from "../../../model/urn.ts";
import { mapConcurrently } from "../../../model/worker-pool.ts";
import { readApis, readAppliedSource, requireAnswer } from "../../../operations/charts/cluster-apis.ts";
import { keepClaims } from "../../../operations/charts/kept-claims.ts";
import { maskOf } from "../../../operations/charts/secrecy.ts";
import { reportChartChanges } from "../../../operations/hooks/chart-report.ts";
import { hookLog, sendReport } from "../../../operations/hooks/hooks.ts";
import { downstreamKubeconfig, NoCredentialsError } from "../../../operations/managed/downstream-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { isMocked } from "../../../operations/sdk-patches/mock-monitor.ts";
import { stoppedBy } from "../../../util/run-tool.ts";
import {
  type ChangedRelease,
  changedReleases,
  type ForcedReleases,
  hasNewOrder,
  keyOf,
  plannedReleases,
} from "../../charts/changed-releases.ts";
import type { ChartsPlan } from "../../charts/planned-charts.ts";
import { writtenConfig } from "../../read/stack-config.ts";
import { checkLater } from "../deferred-check.ts";
import { settled } from "./api-rejections.ts";
import type { CheckMemory } from "./check-memory.ts";
import { checkRelease } from "./check-release.ts";
import { firstInstallationWarnings } from "./first-installation.ts";
import { checkOffline } from "./offline-check.ts";
import type { CheckedRelease, ReleaseCluster, ReleaseContext } from "./release-check.ts";
import { requestedIn } from "./requested-charts.ts";
import { hasTalosManifests, runChanges } from "./run-changes.ts";

const timeoutSeconds = 30;

/** Maximum number of releases that are checked in parallel. Each check keeps its manifests in memory. */
const mostAtOnce = 4;

interface CheckOptions {
  /** @default each release is fully checked */
  memory?: CheckMemory;
  /** Whether the run can restore objects, or has resources of the user's own code. @default false */
  hasUnknownSteps?: boolean;
  /**
   * Whether the user's function `compose`, which creates the components, can still add such resources.
   * @default false
   */
  awaitsCompose?: boolean;
}

/**
 * `check` renders each changed release and compares it with the cluster. Before an update, `protect` then annotates the
 * PVCs of the releases that were refused or not fully checked.
 */
export class ReleaseGuard {
  private readonly plan: ChartsPlan;
  private readonly deployed: Deployed;
  private readonly context: ReleaseContext;
  private readonly clusters = new Map<string | undefined, Promise<ReleaseCluster | undefined>>();
  private checked: CheckedRelease[] = [];

  /** Set if the findings depend on whether `compose` adds resources, because they could fix an error of the dry run. */
  postponed?: (hasOwnResources: boolean) => Promise<Finding[]>;

  /** @param folder of the project */
  constructor(stack: string, plan: ChartsPlan, deployed: Deployed, folder: string) {
    this.plan = plan;
    this.deployed = deployed;
    const { allowDataLoss } = plan.config;
    const secrets = stackSecrets(writtenConfig(folder, stack));
    this.context = {
      stack,
      folder,
      allowDataLoss,
      secrets,
      hasTalosManifests: hasTalosManifests(plan),
      reach: (name) => this.reach(name),
    };
  }

  /** Reports what the changed Helm releases would do, and returns the findings. Changes nothing in a cluster. */
  async check(forced?: ForcedReleases, options: CheckOptions = {}): Promise<Finding[]> {
    const { memory, hasUnknownSteps = false, awaitsCompose = false } = options;
    // A site's unit tests must download neither charts nor Helm.
    if (isMocked()) return [];
    const { secrets } = this.context;
    // Skip releases with a missing secret. A later check fails the run, and prints the command that sets the secret.
    const releases = changedReleases(this.plan, this.deployed, secrets, forced).filter(({ values }) =>
      keysIn(JSON.stringify(values)).every((key) => key in secrets),
    );
    const checked = await checkAll(releases, this.context, memory);
    if (!pulumi.runtime.isDryRun()) memory?.clear();
    if (hasUnknownSteps || !awaitsCompose || !checked.some(({ objections }) => objections?.length))
      return this.decide(checked, hasUnknownSteps);
    this.postponed = (hasOwnResources) => this.decide(checked, hasOwnResources);
    return [];
  }

  private async decide(checked: CheckedRelease[], hasUnknownSteps: boolean): Promise<Finding[]> {
    this.checked = settled(checked, () => runChanges(this.plan, this.deployed, this.context.secrets, hasUnknownSteps));
    for (const each of this.checked) each.findings.push(...(await this.findingsWithoutAnswer(each)));
    const changes = this.checked.flatMap((each) => each.changes ?? []);
    if (changes.length > 0) reportChartChanges(changes);
    if (hasNewOrder(this.plan, this.deployed)) await this.checkOrder(checked.map(({ release }) => keyOf(release)));
    // A chart from Git changes no Pulumi resource. Make `orrery up` run its update anyway, to store that the chart was
    // checked.
    if (this.checked.some((each) => each.changes && each.release.source === "git"))
      sendReport({ kind: "outdated-records" });
    // Tell the CLI which releases need their PVCs protected. `up --push` does that itself, because its commit reaches
    // the cluster before the update.
    for (const { release } of this.checked.filter(needsProtection)) {
      const { name, namespace, application, cluster, source } = release;
      if (source !== "release")
        sendReport({ kind: "unchecked-release", release: { name, namespace, application, cluster } });
    }
    return this.checked.flatMap(({ release: { cluster, name }, findings }) =>
      findings.map((each) => (cluster ? each : { ...each, prefixes: [`${this.plan.facts.name}-${name}`] })),
    );
  }

  /**
   * Warns about unchanged releases that could not be installed in the new order of add-ons.
   * @param changed keys of those that are already checked
   */
  private async checkOrder(changed: readonly string[]): Promise<void> {
    // Make `orrery up` store the new order, because Pulumi deletes resources in the order that the state has.
    sendReport({ kind: "outdated-records" });
    const mask = maskOf(Object.values(this.context.secrets));
    for (const release of plannedReleases(this.plan)) {
      if (release.cluster || changed.includes(keyOf(release))) continue;
      for (const warning of await firstInstallationWarnings(release, this.context)) hookLog("warn")(mask(warning));
    }
  }

  /**
   * Marks PVCs so that an upgrade cannot delete them, for each release that was not fully checked or was refused.
   * Refused releases need this too, because an update with `--target` continues despite a refusal.
   */
  async protect(warn: (text: string) => void): Promise<void> {
    const open = this.checked.filter(needsProtection);
    const attempts = [...Map.groupBy(open, ({ release }) => release.cluster)].map(async ([name, group]) => {
      const releases = group.map(({ release }) => release);
      const done = await observe(async () => {
        const cluster = await this.reach(name);
        if (cluster) await keepClaims(cluster.kubeconfig, releases);
      });
      if (done.isKnown) return;
      if (name === undefined) this.checkBeforeUpdate(releases);
      else if (group.some(({ changes }) => changes))
        warn(`the claims of ${releases.map(keyOf).join(", ")} are not protected during the upgrade: ${done.reason}`);
    });
    await Promise.all(attempts);
  }

  /**
   * Checks a release offline if its downstream cluster is unreachable. The check cannot be postponed: Sveltos applies
   * the upgrade as soon as the cluster is back, without another `up`.
   */
  private async findingsWithoutAnswer({ release, changes, isComplete }: CheckedRelease): Promise<Finding[]> {
    if (!release.cluster || release.isFresh || !changes || isComplete) return [];
    if ((await observe(() => this.reach(release.cluster))).isKnown) return [];
    const before = requestedIn(this.deployed.resources.objects(), release, this.plan);
    const offline = before && (await observe(() => checkOffline(release, before, this.context)));
    // Ignore a failure of the offline check, because the release is already reported as not checked.
    return offline?.isKnown ? (offline.value ?? []) : [];
  }

  /**
   * Repeats the check just before the add-ons are updated. An unreachable cluster must not stop the run earlier,
   * because this run may be the one that repairs it.
   */
  private checkBeforeUpdate(releases: readonly ChangedRelease[]): void {
    checkLater(this.plan.facts.name, {
      name: "chart-changes",
      event: "beforeUpdate",
      appliesTo: (urn) => isPartOf(urn, types.platformAddons),
      check: async (kubeconfig) => {
        const checked = await checkAll(releases, { ...this.context, reach: async () => clusterWith(kubeconfig) });
        const refused = checked.flatMap(({ findings }) => findings.filter(isRefusal));
        if (refused.length > 0) return refused;
        const open = checked.flatMap(({ release, isComplete }) => (isComplete ? [] : release));
        return keepClaims(kubeconfig, open).then(
          () => [],
          (error: unknown) => [finding.unknown(`${messageOf(error)}; run \`up\` again when Kubernetes answers`)],
        );
      },
    });
  }

  private reach(name: string | undefined): Promise<ReleaseCluster | undefined> {
    const cluster = this.clusters.get(name) ?? this.connect(name);
    this.clusters.set(name, cluster);
    return cluster;
  }

  private async connect(name: string | undefined): Promise<ReleaseCluster | undefined> {
    const own = this.deployed.kubeconfig?.();
    if (own === undefined) return undefined;
    const kubeconfig = name === undefined ? own : await this.downstreamAccess(name);
    if (kubeconfig === undefined) return undefined;
    await stoppedBy(AbortSignal.timeout(timeoutSeconds * 1000), () => requireAnswer(kubeconfig));
    return clusterWith(kubeconfig, own);
  }

  private async downstreamAccess(name: string): Promise<string | undefined> {
    const isStored = this.deployed.downstream?.has(name);
    if (!isStored && this.plan.config.downstream?.delivery !== "git") return undefined;
    return downstreamKubeconfig(clusterInState(this.deployed, this.plan.facts.name), name, timeoutSeconds).catch(
      (error: unknown) => (!isStored && error instanceof NoCredentialsError ? undefined : Promise.reject(error)),
    );
  }
}

function needsProtection({ release, isComplete, findings }: CheckedRelease): boolean {
  return !release.isFresh && (!isComplete || findings.some(isRefusal));
}

/** @param management access to the cluster in which Argo CD runs */
function clusterWith(kubeconfig: KubeconfigText, management = kubeconfig): ReleaseCluster {
  let apis: Promise<string[]> | undefined;
  return {
    kubeconfig,
    apis: () => (apis ??= readApis(kubeconfig)),
    appliedSource: (application) => readAppliedSource(management, application, engineNamespace),
  };
}

async function checkAll(
  releases: readonly ChangedRelease[],
  context: ReleaseContext,
  memory?: CheckMemory,
): Promise<CheckedRelease[]> {
  return mapConcurrently(releases, mostAtOnce, async (release) => {
    const check = await (memory?.checked(release, context, checkRelease) ?? checkRelease(release, context));
    // Drop `renew`, whose closure would keep the manifests in memory.
    return { ...check, renew: undefined, release };
  });
}

/**
 * Returns the secrets of the stack: all `orrery:` keys other than `orrery:cluster` and `orrery:shared`.
 * @param written `config` of the stack file, whose plain keys are the user's own
 */
function stackSecrets(written: Record<string, unknown>): Record<string, string> {
  const entries = Object.entries(pulumi.runtime.allConfig()).flatMap(([key, value]) => {
    const [, name] = /^orrery:(?!(?:cluster|shared)$)(.+)/.exec(key) ?? [];
    const isPlain = key in written && !leavesOf(written[key]).some(({ path }) => path.includes("secure"));
    return name && !isPlain ? [[name, value]] : [];
  });
  return Object.fromEntries(entries);
}
