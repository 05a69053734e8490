import { z } from "zod";

/** Settings of one add-on, for every delivery. */
export const addonSettings = z.strictObject({
  /** Settings of the catalogue entry; [add-ons.md](add-ons.md) lists them. */
  settings: z.record(z.string(), z.unknown()).optional(),
  /** Chart values; they override those of the catalogue. */
  values: z.record(z.string(), z.unknown()).optional(),
  /**
   * Another tool, such as external-secrets, creates the add-on's Secrets instead of Pulumi. In downstream clusters,
   * add-ons with Secrets require `true`. @default false
   */
  existingSecrets: z.boolean().optional(),
});

/** Objects that another tool installs, so that add-ons can refer to them. */
export const providedElsewhere = z.array(
  z
    .string()
    .regex(
      /^(default-storage-class|load-balancer|reloader|(cluster-issuer|ingress-class|storage-class):[a-z0-9.-]+|(gateway|secret|service):[a-z0-9-]+\/[a-z0-9.-]+)$/,
      "a kind and a name, such as cluster-issuer:corporate or gateway:edge/public",
    ),
);

export const delivery = z.enum(["direct", "argocd", "flux", "sveltos"]);
