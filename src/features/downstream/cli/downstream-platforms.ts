/** The part of `status` that checks the health of the add-ons in downstream clusters. */

import type { AddonPlan } from "../../../addons/addon.ts";
import { expectedAddon } from "../../../addons/delivery/expected-addons.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import { fullName } from "../../../cli/project/downstream-names.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { readyAmong, secretsOf, silent, withFailed } from "../../../cli/run/status/platform.ts";
import { strandedObjects } from "../../../cli/run/status/stranded-objects.ts";
import type { ClusterSummary } from "../../../cli/summary/stack-summary.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { downstreamRollout } from "../../../config/rollout.ts";
import { requireCredential } from "../../../model/credentials.ts";
import { messageOf } from "../../../model/message.ts";
import { expiringCertificates } from "../../../operations/certificates/expiring-certificates.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import { SharedAnswers } from "../../../operations/clients/shared-answers.ts";
import { checkCauses } from "../../../operations/health/check-causes.ts";
import { readDownstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import { observePlatform, unknownPlatform } from "../../../operations/observed/platform/read.ts";
import { readTalosCauses, withTalosCauses } from "../../../operations/observed/platform/talos-causes.ts";
import type { ExpectedAddon, PlatformHealth } from "../../../operations/observed/platform/types.ts";
import { readVolumeCauses } from "../../../operations/observed/platform/volume-causes.ts";
import { withPrivateFolder } from "../../../util/private-folder.ts";
import { readLostCauses } from "../../backups/operations/data/lost-causes.ts";
import { quickManagement } from "../operations/quick-access.ts";

const unread = { state: "unknown", reason: "its status in the management cluster cannot be read" } as const;

/**
 * Sets `platform` of each downstream cluster that has machines, and warns of its expiring certificates. Must be called
 * after `reportDownstreamAddons`.
 */
export async function addDownstreamPlatforms(
  run: StackRun,
  stack: EngineStack,
  summary: ClusterSummary,
): Promise<void> {
  const { downstream, config } = run.plan ?? {};
  // Downstream machines only get volumes from patches.
  const hasVolumes = /"(User|Existing)VolumeConfig"/.test(JSON.stringify(config ?? {}));
  const read = async ({
    name,
    nodes = [],
    addons = [],
  }: ClusterSummary["downstream"][number]): Promise<PlatformHealth> => {
    const planned = (downstream?.addons[name] ?? []).map((plan) => ({
      ...expectedDownstreamAddon(plan, config?.downstream?.platform ?? "sveltos"),
      progress: addons.find((each) => each.name === plan.name) ?? unread,
    }));
    const expected = { downstream: name, addons: planned, withControlPlane: true, withCharts: true };
    if (nodes.every(({ state }) => state === "unknown")) return unknownPlatform(expected, silent);
    if (!run.plan) return unknownPlatform(expected, "they are unknown without a valid stack file");
    return withPrivateFolder(async ({ write }) => {
      const cluster = await readDownstreamCluster(quickManagement(summary.release.talos, summary.kubeconfig), name);
      const file = await write("kubeconfig", requireCredential(await cluster.storedKubeconfig?.(), "kubeconfig"));
      const answers = new SharedAnswers(LiveCluster.atFile(file, quick).kubectl);
      const backups = {
        cluster: fullName({ stack: run.stack, cluster: name }),
        items: downstream?.clusters.find((each) => each.name === name)?.backups?.items,
      };
      const warn = (text: string): void => void run.outcome.warnings.push(`downstream cluster ${name}: ${text}`);
      const [platform, ofTalos, ofVolumes, failed, expiring, lost, stranded] = await Promise.all([
        observePlatform(answers.kubectl, { ...expected, hasSharedLists: true }, () => secretsOf(stack)),
        readTalosCauses(cluster, readyAmong(nodes), warn),
        readVolumeCauses(cluster, hasVolumes ? nodes.map((node) => node.name).filter(readyAmong(nodes)) : []),
        checkCauses(file, downstreamRollout(config, name).healthChecks, () => secretsOf(stack)),
        expiringCertificates(file, downstream?.addons[name] ?? [], Date.now(), warn),
        readLostCauses(cluster, answers.kubectl, backups),
        strandedObjects(answers, downstream?.addons[name] ?? []),
      ]);
      for (const text of [...expiring, ...stranded]) warn(text);
      return withTalosCauses(withFailed(platform, [...ofVolumes, ...failed], lost), ofTalos);
    }).catch((error: unknown) => unknownPlatform(expected, messageOf(error)));
  };
  const readings = summary.downstream
    .filter(({ machines }) => machines?.total)
    .map(async (entry) => {
      const name = fullName({ stack: run.stack, cluster: entry.name });
      entry.platform = await aboutStack({ name, hasArguments: false }, () => read(entry));
    });
  await Promise.all(readings);
}

/**
 * Like {@link expectedAddon}, but all objects are optional. Sveltos or Argo CD runs in the management cluster, and
 * reports there whether it has applied them.
 */
export function expectedDownstreamAddon(plan: AddonPlan, engine: string): ExpectedAddon {
  const optional = [...plan.objectsBefore, ...plan.objects];
  return { ...expectedAddon(plan), delivery: engine, fromGit: false, objects: [], optional };
}
