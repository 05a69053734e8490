/** Compares the charts of a cluster and of its downstream clusters with what runs. A refresh only reads Helm's records. */
import { readFile } from "node:fs/promises";
import type { AddonPlan } from "../../addons/addon.ts";
import { engineNamespace } from "../../addons/argocd.ts";
import { orrery } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { itemId } from "../../features/backups/operations/data/record.ts";
import type { BackupItem } from "../../features/backups/operations/data/types.ts";
import { isOutdated, replacementSteps } from "../../features/downstream/operations/kept-secrets.ts";
import { messageOf } from "../../model/message.ts";
import {
  type DriftedObject,
  driftOfRelease,
  isSuspended,
  readApplications,
} from "../../operations/addons/chart-drift.ts";
import { releasedObstacle } from "../../operations/addons/retained-volumes.ts";
import { readRevisions } from "../../operations/addons/revisions.ts";
import { readKubeconfig } from "../../operations/managed/connect.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { StackRun } from "./stack-run.ts";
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
  let applications: Promise<object[]> | undefined;

  const compare = async (addons: readonly AddonPlan[], cluster?: string): Promise<void> => {
    const problems = cluster ? drift.unseen : drift.failures;
    const backups = (cluster ? plan.downstream?.clusters.find(({ name }) => name === cluster) : plan)?.backups;
    const charts = addons.filter(({ chart }) => chart);
    const byArgo = charts.filter(
      ({ delivery }) => (cluster ? plan.config.downstream?.platform : delivery) === "argocd",
    );
    const byHelm = charts.filter((addon) => !byArgo.includes(addon));
    const about = ({ name }: AddonPlan, text: string): string =>
      `add-on ${cluster ? `${cluster}/` : ""}${name}: ${text}`;
    try {
      for (const addon of byArgo) {
        applications ??= own().then(readApplications);
        const texts = outOfSync(await applications, cluster ? `${cluster}-${addon.name}` : addon.name);
        drift.findings.push(...texts.map((text) => ({ addon, cluster, text: about(addon, text) })));
      }
      for (const { addon: name, secret, source, cluster: keeper } of plan.downstream?.services?.kept ?? []) {
        const addon = addons.find((each) => each.name === name);
        if (keeper !== cluster || !addon) continue;
        const management = await own();
        const downstream = await readKubeconfig(management, keeper);
        if (!(await isOutdated({ management, downstream }, keeper, secret, source))) continue;
        const text = `Secret ${secret.namespace}/${secret.name} does not match orrery:${source.configKey}; ${replacementSteps(keeper, secret)}`;
        drift.findings.push({ addon, cluster, text: about(addon, text) });
      }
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
        const isPaused = drifted.length > 0 && addon.delivery === "flux" && (await isSuspended(place));
        for (const each of drifted) {
          const { object, text } = findingOf(each, { cluster: cluster ?? run.stack, items: backups?.items, isPaused });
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
  const downstream = Object.entries(plan.downstream?.addons ?? {}).filter(([name]) => deployed.includes(name));
  await Promise.all(downstream.map(([name, addons]) => compare(addons, name)));
  return drift;
}

/**
 * Describes a drifted object, and omits `object` if `up` must not restore it. A missing PVC or database with backups is
 * left to `restore`, because its application would otherwise start with an empty one.
 */
export function findingOf(
  object: DriftedObject,
  { cluster, items = [], isPaused }: { cluster: string; items?: readonly BackupItem[]; isPaused: boolean },
): Pick<ChartFinding, "object" | "text"> {
  const { title, difference, data, reservedVolume, releasedVolumes } = object;
  const text = `${title} ${difference}`;
  if (releasedVolumes) return { text: `${text}, and ${releasedObstacle(cluster, releasedVolumes)}` };
  if (data && !reservedVolume && items.some((item) => itemId(item) === itemId(data) && !item.startEmpty)) {
    const option = data.kind === "volume" ? "--volume" : "--database";
    const restore = orrery(`restore ${cluster} ${option} ${data.namespace}/${data.name} --at latest`);
    return { text: `${text}; to get it back with its data, run \`${restore}\`, or add it to backup.startEmpty` };
  }
  const obstacle = isPaused ? "its HelmRelease is suspended; resume that first" : object.obstacle;
  if (obstacle) return { text: `${text}, and is not restored, because ${obstacle}` };
  if (reservedVolume) return { object, text: `${text}, and comes back with the PV ${reservedVolume}` };
  return { object, text: data ? `${text}, and comes back empty` : text };
}

/** Argo CD keeps no record of Helm. It compares the objects itself, and restores them unless it is paused or fails. */
export function outOfSync(applications: readonly object[], application: string): string[] {
  const found = applications.find(
    (each) =>
      valueAt(each, ["metadata", "name"]) === application &&
      valueAt(each, ["metadata", "namespace"]) === engineNamespace,
  );
  const resources = (valueAt(found, ["status", "resources"]) ?? []) as Record<string, unknown>[];
  return resources
    .filter(({ status, hook, requiresPruning }) => status === "OutOfSync" && !hook && !requiresPruning)
    .map(
      ({ kind, namespace, name }) =>
        `${kind} ${namespace ? `${namespace}/` : ""}${name} is out of sync; check the Application ${application} in Argo CD`,
    );
}
