/** Compares the charts of a cluster and of its downstream clusters with what runs. A refresh only reads Helm's records. */
import { readFile } from "node:fs/promises";
import type { AddonPlan } from "../../catalogue/addon.ts";
import { engineNamespace } from "../../catalogue/delivery/argocd.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { messageOf } from "../../facts/message.ts";
import { type DriftedObject, driftOfRelease, readApplications } from "../../operations/addons/chart-drift.ts";
import { readRevisions } from "../../operations/addons/revisions.ts";
import { readKubeconfig } from "../../operations/downstream/reach.ts";
import type { EngineStack } from "../engine/engine.ts";
import { clusterFiles, hasClusterFiles, writeClusterFiles } from "../picture/cluster-files.ts";
import { secretsOf } from "./platform.ts";
import type { StackRun } from "./stack-run.ts";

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
  /** The same for downstream clusters, to which this computer needs no route. */
  unseen: string[];
}

export async function readChartDrift(run: StackRun, stack: EngineStack): Promise<ChartDrift> {
  const drift: ChartDrift = { findings: [], failures: [], unseen: [] };
  const { plan } = run;
  const outputs = stack.deployed.outputs?.();
  if (!plan || !outputs) return drift;
  const { folders } = run.fleet.engine;
  if (!hasClusterFiles(folders, run.stack, stack.opened)) writeClusterFiles(folders, run.stack, await stack.outputs());
  const own = (): Promise<string> => readFile(clusterFiles(folders, run.stack).kubeconfig, "utf8");
  let applications: Promise<object[]> | undefined;

  const compare = async (addons: readonly AddonPlan[], cluster?: string): Promise<void> => {
    const problems = cluster ? drift.unseen : drift.failures;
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
      if (byHelm.length === 0) return;
      const kubeconfig = cluster ? await readKubeconfig(await own(), cluster) : await own();
      const revisionOf = await readRevisions(kubeconfig);
      for (const addon of byHelm) {
        const place = { kubeconfig, name: addon.name, namespace: addon.namespace.name };
        const revision = revisionOf(place.name, place.namespace);
        // The plan and the health report releases that are missing, unfinished or failed.
        if (revision?.status !== "deployed") continue;
        const { manifest = "" } = revision.content();
        const { drifted, unchecked } = await driftOfRelease(place, manifest, await secretsOf(stack)).catch(
          (error: unknown) => ({ drifted: [], unchecked: [messageOf(error)] }),
        );
        for (const object of drifted) {
          drift.findings.push({ addon, cluster, object, text: about(addon, `${object.title} ${object.difference}`) });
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
