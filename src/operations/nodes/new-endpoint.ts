import type { AddressPlan } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { tryUntil } from "../../util/wait.ts";
import { controlPlanesOf } from "../clients/cluster-nodes.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";

/** Time for a VIP to be elected, or for a load balancer to notice an API server. */
const answerSeconds = 90;

interface EndpointOptions extends OperationOptions, Pick<AddressPlan, "endpoint" | "vip"> {
  /** Throws in a destroy or a refresh, which must skip the final check. */
  beforeRepair: (nodes: readonly string[]) => Promise<void>;
}

/**
 * Checks that a changed API endpoint leads to the cluster. Other checks would not notice a wrong endpoint, because they
 * fall back to the control plane nodes' own addresses.
 */
export class NewEndpoint extends Operation<EndpointOptions> {
  private hasAnswered = false;

  /**
   * Runs before a node changes. Only checks once a control plane node holds the new VIP, which cannot answer earlier.
   */
  async before(name: string): Promise<void> {
    const { cluster, vip } = this.options;
    if (this.hasAnswered) return;
    const { talosctl, kubernetes } = await this.live.connect();
    const held = controlPlanesOf(cluster.nodes).map(
      async (node) => (await talosctl.addresses(node)).includes(vip) && (await kubernetes.ready(node.address)),
    );
    const answers = await Promise.all(held.map((each) => observe(() => each)));
    // If no node is known to hold the VIP, the check is repeated before the next node, and after the rollout.
    if (answers.some((each) => each.isKnown && each.value)) await this.require(`${name} was not changed, because`);
  }

  /** Runs after the rollout. */
  async after(): Promise<void> {
    await this.options.beforeRepair([]);
    await this.require("the rollout has ended, but");
  }

  private async require(result: string): Promise<void> {
    const { kubectl } = await this.live.connect();
    const { endpoint } = this.options;
    const ask = (...flags: string[]) =>
      kubectl("get", "--raw", "/readyz", "--server", endpoint, "--request-timeout=10s", ...flags);
    const reasons = await tryUntil(async () => {
      // Try the endpoint's own name first, because a proxy can route by it. Fall back to `kubernetes`, because a node's
      // certificate only gets the new name with the new configuration.
      if (!(await observe(ask)).isKnown) await ask("--tls-server-name", "kubernetes");
    }, answerSeconds);
    this.hasAnswered = reasons.length === 0;
    if (this.hasAnswered) return;
    throw new Error(
      `${result} the Kubernetes API does not answer at the new endpoint ${endpoint}: ${reasons.join("; ")}; ` +
        "make its DNS record or load balancer point to the cluster, or restore the previous endpoint, then run `up` again",
    );
  }
}
