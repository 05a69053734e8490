/** The PKI and the tokens of a cluster. They are created once, and never replaced. */
import * as pulumi from "@pulumi/pulumi";
import { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import { formOfNew } from "../../machines/config/forms/versions.ts";
import { revealed } from "../../model/secret-marks.ts";
import { type IdentitySecrets, passwordOf } from "../../operations/backup/identity.ts";
import { keepSecrets } from "../../operations/guards/replacement-hooks.ts";
import type { ClusterContext } from "./args.ts";

export function createSecrets({ name, parent, facts, config, deployed }: ClusterContext): Secrets {
  return new Secrets(
    `${name}-secrets`,
    { talosVersion: deployed.firstTalos ?? formOfNew(facts.release.talos) },
    {
      parent,
      // The provider only marks individual properties as secret. Read as a whole, they would be plain text.
      additionalSecretOutputs: ["machineSecrets", "clientConfiguration"],
      // The first version stays, as the form of the configurations. A lower one would replace the secrets.
      ignoreChanges: ["talosVersion"],
      hooks: { beforeCreate: [keepSecrets(name, deployed)] },
      // Without these secrets, the cluster is permanently inaccessible.
      protect: config.protect,
    },
  );
}

export function snapshotPasswordOf({ machineSecrets }: Secrets): pulumi.Output<string> {
  return pulumi.secret(machineSecrets.apply((values: IdentitySecrets) => passwordOf(revealed(values))));
}
