/** Adds Talos' diagnosis to the waits for nodes, which only see the consequences, such as "is booting". */
import { optionalDetail } from "../../model/observation.ts";
import { describeUnmet, LastingError, pollClock, type Unmet } from "../../util/wait.ts";
import type { LiveCluster } from "../clients/live-cluster.ts";
import { type Progress, reporting, unmetBy } from "../clients/progress.ts";
import { type NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { describeCause, diagnoseNodes, isFault, type NodeCause, summarizeCause } from "../observed/node-causes.ts";

/** Seconds before the first diagnosis, and between two of them. A short wait needs none. */
const diagnosisSeconds = 20;

/** Time after which the progress display also shows causes that are normal while a node starts. */
export const startMs = 45_000;

/** Returns the causes of a wait's unmet conditions. */
type Diagnosis = (unmet: Unmet[]) => Promise<NodeCause[]>;

/** Returns a poll that also returns the causes of its unmet conditions, and treats an error as such a condition. */
export function withCauses(diagnose: Diagnosis, poll: () => Promise<Unmet[]>): () => Promise<Unmet[]> {
  const [startedMs, clock] = [Date.now(), pollClock()];
  let last: { seconds: number; causes: NodeCause[] } = { seconds: 0, causes: [] };
  return async () => {
    const unmet = await poll().catch((error: unknown) => {
      if (error instanceof LastingError) throw error;
      return [unmetBy(error)];
    });
    const seconds = clock();
    if (unmet.length === 0) return [];
    if (seconds - last.seconds >= diagnosisSeconds)
      last = { seconds, causes: (await optionalDetail(diagnose(unmet))) ?? [] };
    const causes = last.causes.map((cause) => ({
      text: `${cause.node}: ${describeCause(cause)}`,
      summary: `${cause.node}: ${summarizeCause(cause)}`,
      phase: isFault(cause) || Date.now() - startedMs >= startMs ? undefined : "",
    }));
    return [...unmet, ...causes];
  };
}

/** Returns a poll for one node that reports its unmet conditions with their causes. */
export function waitingFor(
  node: NodeAddress,
  access: Talosctl | LiveCluster,
  progress: Progress | undefined,
  poll: () => Promise<Unmet[]>,
): () => Promise<string[]> {
  return reporting(`waiting for ${node.name}`, progress, withCauses(ofNodes([node], access), poll));
}

/**
 * Diagnoses the nodes that the unmet conditions name.
 * @param otherwise the nodes to diagnose if they name none, for example because Kubernetes does not answer.
 * @default all
 */
export function ofNodes(
  nodes: NodeAddress[],
  access: Talosctl | LiveCluster,
  otherwise: NodeAddress[] = nodes,
): Diagnosis {
  return async (unmet) => {
    const words = new Set(unmet.flatMap((each) => describeUnmet(each).split(/[^\w.-]+/)));
    const named = nodes.filter(({ name }) => words.has(name));
    const talosctl = access instanceof Talosctl ? access : (await access.connect()).talosctl;
    return diagnoseNodes(named.length > 0 ? named : otherwise, talosctl);
  };
}
