/** `up --refresh` for a cluster whose Kubernetes API is down. The engine stops at the first object that it cannot read. */
import { orrery } from "../config/command-name.ts";
import type { Work } from "./commands/context.ts";
import type { EngineStack } from "./engine.ts";

/** Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/provider.go (`Read`). */
const unreachable = "failed to read resource state due to unreachable cluster";

/**
 * Deploys a stack with a refresh. If Kubernetes is down, it first refreshes and deploys the machines alone, which starts
 * them or reports that etcd is lost.
 */
export async function deployRefreshed<T>(
  work: Work,
  stack: EngineStack,
  deploy: (refresh: boolean) => Promise<T>,
): Promise<T> {
  const isDown = () => work.tracker.errors.some(({ text }) => text.includes(unreachable));
  try {
    return await deploy(true);
  } catch (error) {
    if (!isDown()) throw error;
  }
  const resources = (await stack.exportState()).deployment?.resources ?? [];
  const machines = resources.filter(({ type, custom }) => custom && !/^(kubernetes|pulumi):/.test(type));
  const urns = machines.map(({ urn }) => urn);
  await stack.refresh(urns, work.begin("reading the machines, because Kubernetes is down"));
  await deploy(false);
  work.earlierChanges = work.changes;
  try {
    const result = await deploy(true);
    if (work.touched) work.outcome.result = "changed";
    return result;
  } catch (error) {
    if (!isDown()) throw error;
    // The provider reports each object, and recommends deleting it from the state.
    work.tracker.clearFailures();
    throw new Error(
      `cannot refresh the add-ons of ${work.stack}, because its Kubernetes API is not available; ` +
        `start its control planes, or if etcd has lost its quorum, run \`${orrery(`restore ${work.stack} --from <snapshot>`)}\``,
    );
  }
}
