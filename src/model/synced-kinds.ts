/** The custom resources that a controller keeps renewing or syncing. `status` lists them, and each has an alert. */

interface SyncedKind {
  /** The add-on with its controller. */
  addon: string;
  group: string;
  version: string;
  kind: string;
}

function kinds(addon: string, apiVersion: string, ...names: string[]): SyncedKind[] {
  const [group = "", version = ""] = apiVersion.split("/");
  return names.map((kind) => ({ addon, group, version, kind }));
}

/** A HelmChart of Flux is omitted, because its HelmRelease repeats its error. */
export const syncedKinds: readonly SyncedKind[] = [
  ...kinds("cert-manager", "cert-manager.io/v1", "Certificate", "ClusterIssuer", "Issuer"),
  ...kinds("trust-manager", "trust.cert-manager.io/v1alpha1", "Bundle"),
  ...kinds("external-secrets", "external-secrets.io/v1", "ClusterSecretStore", "SecretStore"),
  ...kinds("external-secrets", "external-secrets.io/v1", "ClusterExternalSecret", "ExternalSecret"),
  ...kinds("external-secrets", "external-secrets.io/v1alpha1", "PushSecret"),
  ...kinds("flux", "source.toolkit.fluxcd.io/v1", "Bucket", "GitRepository", "HelmRepository", "OCIRepository"),
  ...kinds("flux", "kustomize.toolkit.fluxcd.io/v1", "Kustomization"),
  ...kinds("flux", "helm.toolkit.fluxcd.io/v2", "HelmRelease"),
  ...kinds("argocd", "argoproj.io/v1alpha1", "Application", "ApplicationSet"),
  ...kinds("sveltos", "config.projectsveltos.io/v1beta1", "ClusterSummary"),
];
