/**
 * `PlatformService` inside a downstream cluster. That cluster has no profiles of Sveltos, so provider-helm installs the chart.
 * Source: github.com/crossplane-contrib/provider-helm, v1.4.0: pkg/controller/namespaced/release/release.go (the external
 * name is the name of the release; a failed release is only retried with `rollbackLimit`), observe.go (without the policy
 * `Update`, any version of the chart is up to date).
 */
import type { AddonPlan } from "../../../../addons/addon.ts";
import { hasAddonFile } from "../../../../addons/plan/addon-folder.ts";
import { helmProvider } from "../../../../catalogue/crossplane-helm.ts";
import { compareVersions } from "../../../../config/compatibility.ts";
import { imageVersion } from "../../../../model/defaults/images.ts";
import type { ClusterFacts, KubernetesObject } from "../../../../model/facts.ts";
import { templateFacts } from "../../../gitops/delivery/sveltos-templates.ts";
import { helmBraces } from "./adapted-applications.ts";
import { applicationTemplate, tenantName } from "./applications.ts";
import { rawJson } from "./composition.ts";
import { composition } from "./definition.ts";
import { type Applications, localServiceDefinition } from "./platform-service.ts";

const apiVersion = "helm.m.crossplane.io/v1beta1";
const providerConfig = "orrery-platform-services";
const rbac = "rbac.authorization.k8s.io";

/** Adds the kind to the add-on crossplane-helm, if the cluster has it. A site's own add-on of that name stays unchanged. */
export function withLocalServices(
  addons: readonly AddonPlan[],
  facts: ClusterFacts,
  applications: () => Applications,
): AddonPlan[] {
  return addons.map((addon) => {
    if (addon.name !== "crossplane-helm" || !addon.template || hasAddonFile(addon.name)) return addon;
    const { namespace } = addons.find(({ name }) => name === "crossplane") ?? addon;
    const hasProvider = addon.objects.some(({ kind }) => kind === "Provider");
    const offered = applications();
    const objectsFor = ({ name }: ClusterFacts): KubernetesObject[] => [
      ...addon.objects,
      ...(hasProvider ? [providerAccess(namespace.name)] : []),
      localServiceDefinition(offered),
      localComposition(offered, name, hasProvider && canForceConflicts(facts)),
      // Must be last: it fails until the provider has defined its kind.
      {
        apiVersion,
        kind: "ClusterProviderConfig",
        metadata: { name: providerConfig },
        spec: { credentials: { source: "InjectedIdentity" } },
      },
    ];
    const template = { ...addon.template, objects: objectsFor(templateFacts(facts)) };
    return { ...addon, objects: objectsFor(facts), template };
  });
}

/** If `imageTags` selects a provider without that option, Kubernetes refuses every release that has it. */
function canForceConflicts(facts: ClusterFacts): boolean {
  return compareVersions(imageVersion("provider-helm", facts), "1.4") >= 0;
}

/** A chart can contain any kind, including roles. */
function providerAccess(namespace: string): KubernetesObject {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name: helmProvider },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", name: helmProvider, namespace }],
  };
}

function localComposition(applications: Applications, cluster: string, forcesConflicts: boolean): KubernetesObject {
  const json = rawJson(applications).replaceAll(tenantName, cluster).replaceAll(helmBraces, "{{");
  return composition("PlatformService", `{{- $applications := fromJson ${json} -}}\n${releases(forcesConflicts)}`);
}

/**
 * An operator is never changed or deleted, because others can use it. The chart waits for it, but only once: Crossplane
 * deletes an object that the template no longer contains. Empty values are left out, because server-side apply turns an
 * object that loses its last key into null.
 *
 * After an upgrade, the provider only reports a release as ready at its next poll, by default ten minutes later. Two
 * kinds of releases keep that interval: a failed one would use up its retries, and one with a range of versions is
 * upgraded at every poll.
 * @param forcesConflicts Helm 4 otherwise refuses to upgrade after someone has edited a field of the chart. The user's
 * own provider can be older than 1.4, which added the option.
 */
const releases = (forcesConflicts: boolean): string => `{{- define "release" -}}
{{- $installed := dig .key "resource" "status" "atProvider" dict .observed -}}
---
apiVersion: ${apiVersion}
kind: Release
metadata:
  name: {{ printf "%s.%s" .xr.metadata.name .key | quote }}
  namespace: {{ .xr.metadata.namespace | quote }}
  annotations:
    gotemplating.fn.crossplane.io/composition-resource-name: {{ .key }}
    crossplane.io/external-name: {{ .release | quote }}
{{- if and (eq (get $installed "state") "deployed") (eq (get $installed "version") .of.chart.version) }}
    crossplane.io/poll-interval: 30s
{{- end }}
spec:
  providerConfigRef: { kind: ClusterProviderConfig, name: ${providerConfig} }
{{- if eq .key "operator" }}
  managementPolicies: [Observe, Create]
{{- else }}
  rollbackLimit: 3
{{- end }}
  forProvider:
    chart: {{ toRawJson .of.chart }}
    namespace: {{ .of.namespace | quote }}
    wait: {{ eq .key "operator" }}${forcesConflicts ? "\n    ssaForceConflicts: true" : ""}
{{- with .of.values }}
    values: {{ toRawJson . }}
{{- end }}
{{ end -}}
{{- $xr := .observed.composite.resource -}}
{{- $spec := $xr.spec -}}
${applicationTemplate}
{{- $observed := dig "resources" dict .observed -}}
{{- $state := "deployed" -}}
{{- with get $spec "operator" -}}
{{- include "release" (dict "xr" $xr "observed" $observed "key" "operator" "release" .name "of" .) -}}
{{- $state = dig "operator" "resource" "status" "atProvider" "state" "" $observed -}}
{{- end -}}
{{- if or (eq $state "deployed") (hasKey $observed "chart") -}}
{{- include "release" (dict "xr" $xr "observed" $observed "key" "chart" "release" $xr.metadata.name "of" $spec) -}}
{{- end -}}
`;
