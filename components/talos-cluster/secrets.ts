/** The PKI and the tokens of a cluster. They are created once, and never replaced. */
import * as pulumi from "@pulumi/pulumi";
import { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import { onlineNodes } from "../../src/model/offline.ts";
import { revealed } from "../../src/model/secret-marks.ts";
import { keepSecrets } from "../../src/operations/guards/replacement-hooks.ts";
import { resourceHook } from "../../src/operations/hooks/hooks.ts";
import { type IdentitySecrets, passwordOf } from "../../src/operations/snapshots/identity.ts";
import { formOfNew } from "../../src/talos/config/forms/versions.ts";
import type { ClusterContext } from "./args.ts";

/**
 * Creates the Talos secrets.
 * @param resetUnrecorded resets bare-metal machines that were configured but are missing from the state. It runs before
 * a destroy deletes the only credentials for those machines
 */
export function createSecrets(
  { name, parent, facts, config, deployed, deployedStack }: ClusterContext,
  resetUnrecorded: () => Promise<void>,
): Secrets {
  // Register the hook in every run, because a destroy calls the hooks that the last `up` has stored.
  const reset = resourceHook(`${name}-reset-unrecorded`, resetUnrecorded);
  const installsMetal = onlineNodes(facts.nodes).some(
    ({ name, metal, isKept }) => metal && !isKept && !(deployed.nodes.has(name) && deployedStack.hasGuard),
  );
  return new Secrets(
    `${name}-secrets`,
    { talosVersion: deployed.firstTalos ?? formOfNew(facts.release.talos) },
    {
      parent,
      // The provider only marks individual properties as secret. Read as a whole, they would be plain text.
      additionalSecretOutputs: ["machineSecrets", "clientConfiguration"],
      // Keep the first Talos version, which also selects the format of the configurations. A lower version would
      // replace the secrets.
      ignoreChanges: ["talosVersion"],
      hooks: { beforeCreate: [keepSecrets(name, deployed)], ...(installsMetal && { beforeDelete: [reset] }) },
      // Without these secrets, the cluster is permanently inaccessible.
      protect: config.protect,
    },
  );
}

export function snapshotPasswordOf({ machineSecrets }: Secrets): pulumi.Output<string> {
  return pulumi.secret(machineSecrets.apply((values: IdentitySecrets) => passwordOf(revealed(values))));
}
