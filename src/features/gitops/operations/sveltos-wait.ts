import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { bestEffort } from "../../../model/observation.ts";
import { readObject, watch } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { pause, waitUntil } from "../../../util/wait.ts";
import { deployed, hasFailed, hasStarted, type ProfileChart, stateOf, summaryType } from "./sveltos-status.ts";

/**
 * Waits until Sveltos has deployed a profile's chart in a cluster.
 * @param cluster its `SveltosCluster`
 * @param chart as in the profile; the status of earlier versions is ignored
 * @param isNew true if the profile did not exist before, so its status cannot be outdated
 * @throws Error with the status from Sveltos if it fails or times out
 */
export async function waitForProfile(
  kubeconfig: KubeconfigText,
  cluster: { name: string; namespace: string },
  profile: string,
  chart: ProfileChart,
  { timeoutSeconds, isNew }: { timeoutSeconds: number; isNew: boolean },
): Promise<void> {
  const name = `${profile}-sveltos-${cluster.name}`;
  const place = [summaryType, name, "--namespace", cluster.namespace];
  const { kubectl } = LiveCluster.at(kubeconfig);
  const read = async () => stateOf((await readObject(kubectl, ...place)) ?? {}, chart);
  // Two polls in a row, at least a second apart, must find the chart deployed, because the status can be out of date.
  const wanted = isNew ? 1 : 2;
  let seen = 0;
  const poll = async () => {
    if (seen > 0) await pause(1);
    let state = await read();
    if (state === hasStarted) {
      // The next read shows the result.
      await bestEffort(watch(kubectl, place, "jsonpath={.status.featureSummaries[0].status}=Provisioned"));
      state = await read();
    }
    if (state.startsWith(hasFailed)) throw new Error(state);
    seen = state === deployed ? seen + 1 : 0;
    return seen === wanted ? [] : [state];
  };
  const purpose = `ClusterProfile ${profile}`;
  const [state] = await explained(purpose, waitUntil(poll, Math.max(timeoutSeconds, 10)));
  if (state) throw new Error(`${purpose}: not deployed after ${timeoutSeconds} seconds: ${state}`);
}
