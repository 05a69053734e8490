/** Records the former defaults of the downstream clusters that an imported cluster already manages. */
import type { Importing } from "../../import/operations/importing.ts";
import { formerRecords } from "../guards/former-downstream.compat.ts";
import { downstreamSecrets, pushSecrets, talosControlPlanes } from "../operations/downstream-secrets.ts";

export default {
  records: (plan, cluster) =>
    formerRecords(
      plan,
      cluster && {
        secrets: () => downstreamSecrets(cluster),
        pushes: () => pushSecrets(cluster),
        controlPlanes: () => talosControlPlanes(cluster),
      },
    ),
} satisfies Importing;
