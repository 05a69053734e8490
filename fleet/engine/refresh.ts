/**
 * `up --refresh`. The refresh is a separate operation: within an update, the program would read the state from before
 * it, and its guards would refuse to create a lost object again.
 */
import { orrery } from "../../config/command-name.ts";
import { isOfFamily } from "../../facts/resource-types.ts";
import type { Work } from "../run/work.ts";
import { resourcesOf } from "../state/format.ts";
import type { EngineStack } from "./engine.ts";

/** Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/provider.go (`Read`). */
const unreachable = "failed to read resource state due to unreachable cluster";

/**
 * Refreshes and deploys a stack. If Kubernetes is down, it first does both for the machines alone, which starts them or
 * reports that etcd is lost.
 */
export async function deployRefreshed<T>(work: Work, stack: EngineStack, deploy: () => Promise<T>): Promise<T> {
  if (await refreshAll(work, stack)) return deploy();
  const resources = resourcesOf(await stack.state.read());
  const machines = resources.filter(({ type, custom }) => custom && !isOfFamily(type, "kubernetes", "pulumi"));
  const urns = machines.map(({ urn }) => urn);
  await stack.refresh(urns, work.begin("refreshing the machines, because Kubernetes is down"));
  await deploy();
  work.earlierChanges = work.changes;
  if (!(await refreshAll(work, stack))) {
    throw new Error(
      `cannot refresh the add-ons of ${work.stack}, because its Kubernetes API is not available; ` +
        `start its control planes, or if etcd has lost its quorum, run \`${orrery(`restore ${work.stack} --from <snapshot>`)}\``,
    );
  }
  const result = await deploy();
  if (work.touched) work.outcome.result = "changed";
  return result;
}

/** Returns false if Kubernetes is down. */
async function refreshAll(work: Work, stack: EngineStack): Promise<boolean> {
  if (!stack.opened.deployment?.resources?.length) return true;
  try {
    await stack.refresh([], work.begin("refreshing"));
    return true;
  } catch (error) {
    if (!work.tracker.errors.some(({ text }) => text.includes(unreachable))) throw error;
    // The provider reports each object, and recommends deleting it from the state.
    work.tracker.clearFailures();
    work.tracker.warnings.length = 0;
    return false;
  }
}
