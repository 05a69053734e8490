/**
 * The program that the Pulumi `Command` with the suffix `-replace` runs to replace machines of a downstream cluster. It
 * can run any number of times. The state of the cluster contains this path: do not move the file, because that would
 * change the resource.
 */

import { replaceMachines } from "../../../src/features/downstream/operations/replace-machines.ts";
import type { ReplaceRequest } from "../../../src/features/downstream/operations/replace-request.ts";
import { explained, messageOf } from "../../../src/model/message.ts";
import { LiveCluster } from "../../../src/operations/clients/live-cluster.ts";
import { endWithParent } from "../../../src/operations/hooks/end-with-parent.ts";

// Secrets are in the environment, because other users can read the arguments of a process.
const request = JSON.parse(process.env.ORRERY_REPLACE ?? "{}") as ReplaceRequest;
const kubeconfig = process.env.ORRERY_KUBECONFIG;
try {
  if (!kubeconfig || !request.machines) {
    throw new Error("ORRERY_REPLACE and ORRERY_KUBECONFIG must be set; `pulumi up` runs this program");
  }
  endWithParent();
  const { kubectl } = LiveCluster.at(kubeconfig);
  const done = await explained("not all machines were replaced", replaceMachines(kubectl, request, console.log));
  console.log(
    `cluster ${request.cluster}: ${done.length > 0 ? `replaced ${done.join(", ")}` : "the machines no longer exist"}`,
  );
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
