/** Compares the charts of a cluster and of its downstream clusters with what runs. A refresh only reads Helm's records. */
import { readFile } from "node:fs/promises";
import type { AddonPlan } from "../../addons/addon.ts";
import { deliveryNamed } from "../../addons/delivery/delivery.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { messageOf } from "../../model/message.ts";
import { type DriftedObject, driftOfRelease } from "../../operations/addons/chart-drift.ts";
import { releasedObstacle } from "../../operations/addons/retained-volumes.ts";
import { readRevisions } from "../../operations/addons/revisions.ts";
import { readKubeconfig } from "../../operations/managed/connect.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { StackRun } from "./stack-run.ts";
import type { MissingData } from "./status/chart-check.ts";
import { statusOfFeatures } from "./status/feature-status.ts";
import { secretsOf } from "./status/platform.ts";

export interface ChartFinding {
  addon: AddonPlan;
  /** @default the stack's own cluster */
  cluster?: string;
  /** `add-on coredns: Deployment kube-system/coredns is missing`. */
  text: string;
  /** Absent if Orrery cannot restore the object. */
  object?: DriftedObject;
}

export interface ChartDrift {
  findings: ChartFinding[];
  /** Why charts of the stack's own cluster were not compared. */
  failures: string[];
  /** Why charts of downstream clusters were not compared. No failure, because a route to those clusters is optional. */
  unseen: string[];
}

export async function readChartDrift(run: StackRun, stack: EngineStack): Promise<ChartDrift> {
  const drift: ChartDrift = { findings: [], failures: [], unseen: [] };
  const { plan } = run;
  const outputs = stack.deployed.outputs?.();
  if (!plan || !outputs) return drift;
  const { folders } = run.context.engine;
  await (await ClusterState.read(stack)).saveCredentials();
  const own = (): Promise<string> => readFile(clusterFiles(folders, run.stack).kubeconfig, "utf8");
  const checks = statusOfFeatures().flatMap((part) => part.chartCheck?.(run, plan, own) ?? []);

  const compare = async (addons: readonly AddonPlan[], cluster?: string): Promise<void> => {
    const problems = cluster ? drift.unseen : drift.failures;
    const restoreStep = (data: MissingData): string | undefined =>
      checks.map((check) => check.restoreStep?.(data, cluster)).find((step) => step);
    const about = ({ name }: AddonPlan, text: string): string =>
      `add-on ${cluster ? `${cluster}/` : ""}${name}: ${text}`;
    try {
      const report = (addon: AddonPlan, text: string): void =>
        void drift.findings.push({ addon, cluster, text: about(addon, text) });
      const withoutRecord: AddonPlan[] = [];
      for (const check of checks) withoutRecord.push(...((await check.compare?.(addons, cluster, report)) ?? []));
      const byHelm = addons.filter((addon) => addon.chart && !withoutRecord.includes(addon));
      if (byHelm.length === 0) return;
      const kubeconfig = cluster ? await readKubeconfig(await own(), cluster) : await own();
      const revisionOf = await readRevisions(kubeconfig);
      for (const addon of byHelm) {
        const place = { kubeconfig, name: addon.name, namespace: addon.namespace.name };
        const revision = revisionOf(place.name, place.namespace);
        // Skip missing, unfinished and failed releases, which the preview and the health check already report.
        if (revision?.status !== "deployed") continue;
        // A HelmRelease of the user has taken it over, and has its own rules for drift.
        if (revision.isByFlux && addon.delivery !== "flux") continue;
        const { manifest = "" } = revision.content();
        const { drifted, unchecked } = await driftOfRelease(place, manifest, await secretsOf(stack)).catch(
          (error: unknown) => ({ drifted: [], unchecked: [messageOf(error)] }),
        );
        const isPaused = drifted.length > 0 && (await deliveryNamed(addon.delivery).isPaused?.(place)) === true;
        for (const each of drifted) {
          const { object, text } = findingOf(each, { cluster: cluster ?? run.stack, isPaused, restoreStep });
          drift.findings.push({ addon, cluster, object, text: about(addon, text) });
        }
        problems.push(...unchecked.map((text) => about(addon, text)));
      }
    } catch (error) {
      problems.push(`the charts of ${cluster ?? run.stack} were not compared: ${messageOf(error)}`);
    }
  };

  await compare(plan.addons);
  const deployed = (valueAt(outputs, ["downstream", "clusters"]) ?? []) as string[];
  const managed = (plan.managed ?? []).filter(({ name }) => deployed.includes(name));
  await Promise.all(managed.map(({ name, addons }) => compare(addons, name)));
  return drift;
}

interface Surroundings {
  cluster: string;
  isPaused: boolean;
  /** @default no data has backups */
  restoreStep?: (data: MissingData) => string | undefined;
}

/**
 * Describes a drifted object, and omits `object` if `up` must not restore it. A missing PVC or database with backups is
 * left to `restore`, because its application would otherwise start with an empty one.
 */
export function findingOf(
  object: DriftedObject,
  { cluster, isPaused, restoreStep }: Surroundings,
): Pick<ChartFinding, "object" | "text"> {
  const { title, difference, data, reservedVolume, releasedVolumes } = object;
  const text = `${title} ${difference}`;
  if (releasedVolumes) return { text: `${text}, and ${releasedObstacle(cluster, releasedVolumes)}` };
  const step = data && !reservedVolume && restoreStep?.(data);
  if (step) return { text: `${text}; ${step}` };
  const obstacle = isPaused ? "its HelmRelease is suspended; resume that first" : object.obstacle;
  if (obstacle) return { text: `${text}, and is not restored, because ${obstacle}` };
  if (reservedVolume) return { object, text: `${text}, and comes back with the PV ${reservedVolume}` };
  return { object, text: data ? `${text}, and comes back empty` : text };
}
