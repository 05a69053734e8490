/**
 * Translates the etcd status of newer Talos versions into the service states of older ones. Up to Talos 1.14, the etcd
 * service is `Preparing` until the node has a cluster. Later versions report that in the resource
 * `etcdmembershipstatus`, and their service is only `Preparing` while it pulls its image.
 * Source: github.com/siderolabs/talos, v1.15.0: internal/app/machined/pkg/controllers/etcd/membership.go, and
 * `RequestBootstrap` in internal/pkg/etcd.
 */
import type { TalosSpecs } from "./talos-resources.ts";

/**
 * Returns the state that the service has up to Talos 1.14 in the same situation; undefined for an unknown phase.
 * @param membership undefined early in a boot
 * @param service state of the service; undefined if it does not exist yet
 */
export function etcdServiceState(
  membership: TalosSpecs["etcdmembershipstatus"] | undefined,
  service: string | undefined,
): string | undefined {
  switch (membership?.phase) {
    case "joining":
      // `Preparing` would mean that the node is empty. With a member ID, it still has the data of an interrupted
      // learner, which Talos is about to delete.
      return membership.memberID ? "Waiting" : "Preparing";
    case "learner":
    case "member":
      return service === "Failed" ? service : "Waiting";
    case "left":
      return "Finished";
    case "leaving":
      return "Stopping";
    case "preparing":
    case undefined:
      return "Waiting";
    default:
      return undefined;
  }
}
