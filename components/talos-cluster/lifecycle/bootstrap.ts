/**
 * The program that a cluster's Pulumi `Command` with the suffix `-bootstrap` runs to bootstrap etcd. It can run any
 * number of times. The state of every cluster contains this path: do not move the file, because that would change the
 * resource.
 */

import { messageOf } from "../../../src/model/message.ts";
import { encodeProgress } from "../../../src/model/reports.ts";
import { endWithParent } from "../../../src/operations/hooks/end-with-parent.ts";
import { bootstrap } from "../../../src/operations/nodes/bootstrap.ts";
import type { BootstrapRequest } from "../../../src/operations/nodes/bootstrap-request.ts";

// Secrets are in the environment, because other users can read the arguments of a process.
const request = JSON.parse(process.env.ORRERY_BOOTSTRAP ?? "{}") as BootstrapRequest;
const talosconfig = process.env.ORRERY_TALOSCONFIG;
try {
  if (!talosconfig || !request.controlPlanes) {
    throw new Error("ORRERY_BOOTSTRAP and ORRERY_TALOSCONFIG must be set; `pulumi up` runs this program");
  }
  endWithParent();
  const progress = (line: string) => console.log(encodeProgress(line));
  const result = await bootstrap(request, talosconfig, process.argv[2] === "join", progress);
  console.log(`cluster ${request.cluster}: ${result === "exists" ? "was there already" : "bootstrapped"}`);
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
