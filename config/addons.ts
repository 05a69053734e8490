import { z } from "zod";
import { dnsLabel } from "./values.ts";

/** Settings of one add-on, for every delivery. */
export const addonSettings = z.strictObject({
  /** Settings of the catalogue entry; [add-ons.md](add-ons.md) lists them. */
  settings: z.record(z.string(), z.unknown()).optional(),
  /** Chart values; they override those of the catalogue. */
  values: z.record(z.string(), z.unknown()).optional(),
  /**
   * Another tool, such as external-secrets, creates the add-on's Secrets instead of Pulumi or, in a downstream
   * cluster, the management cluster. @default false
   */
  existingSecrets: z.boolean().optional(),
});

/** Objects that another tool installs, so that add-ons can refer to them. */
export const providedElsewhere = z.array(
  z
    .string()
    .regex(
      /^(cni|default-storage-class|load-balancer|reloader|(cluster-issuer|ingress-class|storage-class):[a-z0-9.-]+|(gateway|secret|service):[a-z0-9-]+\/[a-z0-9.-]+)$/,
      "a kind and a name, such as cluster-issuer:corporate or gateway:edge/public",
    ),
);

export const delivery = z.enum(["direct", "argocd", "flux", "sveltos"]);

const manifest = z.looseObject({
  /** API group and version, such as `apps/v1`. */
  apiVersion: z.string().regex(/^([a-z0-9.-]+\/)?v\d\w*$/, 'an API version such as "apps/v1"'),
  /** Kind of the object. */
  kind: z.string().regex(/^[A-Z][A-Za-z0-9]*$/, 'a kind such as "Deployment"'),
  /** Metadata of the object. */
  metadata: z.looseObject({
    /** Name of the object. */
    name: z.string().regex(/^[^\s/%]+$/, "a name without spaces and slashes"),
    /** Namespace of the object. @default the add-on's, unless the kind has none */
    namespace: dnsLabel.optional(),
  }),
});

/** An add-on in a cluster's stack file: one of the catalogue, or the user's own. */
export const clusterAddon = addonSettings.extend({
  /** Delivery of this add-on. @default the cluster's `delivery` */
  delivery: delivery.optional(),
  /** Helm chart of your own add-on. */
  chart: z
    .strictObject({
      /** Chart repository, or folder in a registry. It must be readable without a login. */
      repository: z.string().regex(/^(https|oci):\/\/[^\s@?#]+$/, "a URL with https:// or oci://, without credentials"),
      /** Name of the chart. @default the add-on's */
      name: z
        .string()
        .regex(/^[A-Za-z0-9][\w.-]*$/, "letters, digits, dots and dashes")
        .optional(),
      /** Exact version of the chart. */
      version: z.string().regex(/^v?\d+\.\d+\.\d+([-+][\w.+-]+)?$/, 'an exact version such as "1.2.3"'),
    })
    .optional(),
  /** Kubernetes objects of your own add-on, with all their fields. They are applied after its chart. */
  manifests: z.array(manifest).optional(),
  /** Namespace of the add-on, which is created if necessary. [add-ons.md](add-ons.md) says which of the catalogue accept one. @default that of the catalogue, or the name of your own add-on */
  namespace: dnsLabel.optional(),
  /** Pod Security Standard of the namespace of your own add-on. @default baseline */
  podSecurity: z.enum(["privileged", "baseline", "restricted"]).optional(),
  /** Add-ons that must be ready before your own is applied. */
  after: z.array(z.string()).optional(),
  /**
   * Objects that your own add-on installs, with the names of `provided`. Add-ons that need them wait for it. With `cni`, it is
   * the network plugin, and is installed first. @default none
   */
  provides: providedElsewhere.optional(),
});

export type ClusterAddon = z.output<typeof clusterAddon>;
