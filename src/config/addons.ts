import { z } from "zod";
import { dnsLabel } from "./values.ts";

/** Settings of one add-on, for every delivery. */
const addonSettings = z.strictObject({
  /** Settings of the catalogue entry; [add-ons.md](add-ons.md) lists them. */
  settings: z.record(z.string(), z.unknown()).optional(),
  /** Chart values; they override those of the catalogue. */
  values: z.record(z.string(), z.unknown()).optional(),
  /**
   * Another tool, such as external-secrets, creates the add-on's Secrets instead of Pulumi or, in a downstream cluster,
   * the management cluster. For a running add-on, deploy this setting before the other tool creates the Secrets,
   * because `up` deletes Pulumi's Secrets, except for encryption keys. @default false
   */
  existingSecrets: z.boolean().optional(),
});

/** Objects that another tool installs, so that add-ons can refer to them. The catalogue decides which names exist. */
export const providedElsewhere = z.array(
  z
    .string()
    .regex(
      /^([a-z0-9-]+|delivery:(argocd|flux)|(gateway|secret|service):[a-z0-9-]+\/[a-z0-9.-]+|(?!(delivery|gateway|secret|service):)[a-z0-9-]+:[a-z0-9.-]+)$/,
      "a name such as load-balancer, or a kind and a name, such as cluster-issuer:corporate or gateway:edge/public",
    ),
);

export const delivery = z.enum(["direct", "argocd", "flux", "sveltos"]);

/** Applications of Argo CD for the folder of a downstream cluster: one, or one for each workload. */
export const appsLayout = z.enum(["single", "workloads"]);
export type AppsLayout = z.output<typeof appsLayout>;

export const chartName = z.string().regex(/^[A-Za-z0-9][\w.-]*$/, "letters, digits, dots and dashes");

export const chartVersion = z.string().regex(/^v?\d+\.\d+\.\d+([-+][\w.+-]+)?$/, 'an exact version such as "1.2.3"');

/** Removes a leading v from a version: some projects are inconsistent. */
export function plainVersion(version: string): string {
  return version.replace(/^v/, "");
}

const chartOverride = z.strictObject({
  /**
   * Exact version of the chart. It applies without waiting for the cluster that this cluster's `after` names.
   * @default that of the release, or of the catalogue
   */
  version: chartVersion.optional(),
  /**
   * Set it to the deployed chart version to allow a downgrade or a skipped minor version, for example because the
   * deployed version never ran. [add-ons.md](add-ons.md) lists the upgrade paths.
   */
  allowFrom: chartVersion.optional(),
  /** Deploys a version that [add-ons.md](add-ons.md) lists as breaking, for example because another tool installs what it needs. @default false */
  allowBreaking: z.boolean().optional(),
  /** Orrery's own chart values to leave out, such as `csi.provisionerReplicas`. @default none */
  omitValues: z.array(z.string().min(1)).optional(),
});

export const manifest = z.looseObject({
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
  /** Delivery of this add-on; not in downstream clusters. @default the cluster's `delivery` */
  delivery: delivery.optional(),
  /** Helm chart of your own add-on, or [another version](../upgrade.md#pin-a-version) of a chart of the catalogue. */
  chart: chartOverride
    .extend({
      /** Chart repository, or folder in a registry. It must be readable without a login. @default none: `path` is set */
      repository: z
        .string()
        .regex(/^(https?|oci):\/\/[^\s@?#]+$/, "a URL with https://, http:// or oci://, without credentials")
        .optional(),
      /** Name of the chart in the repository. @default the add-on's */
      name: chartName.optional(),
      /** Folder with the chart, relative to the stack file, such as `charts/shop`. Pulumi installs it, whatever the cluster's `delivery` is. If it has dependencies, commit the result of `helm dependency build`. Not in downstream clusters. */
      path: z.string().optional(),
    })
    .optional(),
  /** Your Kubernetes objects, with all their fields, or files with objects, such as `"@manifests/app.yaml"`. They are applied after the add-on's chart, except [Secrets from secret keys](../own-charts.md#create-the-first-secret). */
  manifests: z.array(z.union([manifest, z.string()])).optional(),
  /**
   * Namespace of the add-on, which is created if necessary, and cannot change later. One that already exists keeps its
   * labels and outlives the add-on, unless you `adopt` it. [add-ons.md](add-ons.md) says which catalogue add-ons accept
   * this setting. @default that of the catalogue, or the name of your own add-on
   */
  namespace: dnsLabel.optional(),
  /** From now on, Orrery neither changes nor deletes the add-on's namespace, and `render` leaves it out. Set it before you render an add-on whose namespace already exists. @default false */
  keepNamespace: z.boolean().optional(),
  /** Timeout for the add-on's chart to become ready, with any delivery method. A change upgrades its Helm release. @default 600, or more for slow charts of the catalogue */
  timeoutSeconds: z.int().min(10).max(86_400).optional(),
  /** Pod Security Standard of the namespace of your own add-on. @default baseline */
  podSecurity: z.enum(["privileged", "baseline", "restricted"]).optional(),
  /** Add-ons that must be ready before this one is applied, for example to [install CRDs first](../own-charts.md#install-crds-first). In downstream clusters, Argo CD retries instead of waiting. */
  after: z.array(z.string()).optional(),
  /**
   * Objects that your own add-on installs, named as in the cluster's `provided`. Add-ons that need these objects wait
   * for yours. With `cni`, your add-on is the network plugin, and is installed first. @default none
   */
  provides: providedElsewhere.optional(),
});

/** An add-on of a downstream cluster has the same keys. The plan refuses keys that it cannot deploy there. */
export const downstreamAddon = clusterAddon;

export type Manifest = z.output<typeof manifest>;

/** A chart from a folder of the site. */
export interface LocalChart {
  path: string;
  name: string;
  version: string;
  /** Contents in base64, by their paths in the folder. */
  files: Record<string, string>;
}

/** An add-on with the content of the files that it names. */
export type ClusterAddon = z.output<typeof clusterAddon> & {
  /** The Kubernetes objects of each file, by the entry of `manifests` that names the file. */
  manifestFiles?: Record<string, Manifest[]>;
  /** Undefined without `chart.path`, or if its folder cannot be read. */
  localChart?: LocalChart;
};
