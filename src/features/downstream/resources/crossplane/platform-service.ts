/**
 * A service of the platform as a resource: a chart in every cluster of a namespace that has certain labels. A namespace
 * contains one downstream cluster, so tenants can only reach their own.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: api/v1beta1/spec.go; a `Profile` matches only clusters of
 * its own namespace, and none with an empty selector (controllers/handlers_helm.go); it does not report its progress.
 */

import { clusterLabel } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { helmBraces } from "./adapted-applications.ts";
import { type Application, applicationTemplate, tenantName } from "./applications.ts";
import { rawJson } from "./composition.ts";
import { composition, definition } from "./definition.ts";

export type Applications = Readonly<Record<string, Application>>;

export function platformServiceDefinition(applications: Applications = {}): KubernetesObject {
  const clusters = {
    type: "object",
    description: "Labels of the clusters that get the service. By default, all clusters of the namespace get it.",
    additionalProperties: { type: "string" },
    default: {},
  };
  return serviceDefinition(applications, { clusters }, []);
}

/** Returns the kind for a downstream cluster. If the namespace changed, provider-helm would leave the old release behind. */
export function localServiceDefinition(applications: Applications): KubernetesObject {
  const fixed = Object.entries({ application: "application", namespace: "__namespace__" }).map(([name, field]) => ({
    rule: `has(self.${field}) ? has(oldSelf.${field}) && self.${field} == oldSelf.${field} : !has(oldSelf.${field})`,
    message: `${name} cannot change; create another PlatformService`,
  }));
  return serviceDefinition(applications, {}, fixed);
}

function serviceDefinition(applications: Applications, properties: object, rules: object[]): KubernetesObject {
  const text = { type: "string", minLength: 1 };
  return definition("PlatformService", {
    type: "object",
    "x-kubernetes-validations": [
      { rule: "has(self.application) != has(self.chart)", message: "set application or chart" },
      // `namespace` is a reserved word of CEL.
      { rule: "has(self.application) || has(self.__namespace__)", message: "a chart needs a namespace" },
      ...rules,
    ],
    properties: {
      application: { ...text, description: "Add-on of the catalogue.", enum: Object.keys(applications) },
      ...properties,
      chart: {
        type: "object",
        required: ["repository", "name", "version"],
        properties: { repository: text, name: text, version: text },
      },
      namespace: { ...text, description: "Namespace in the clusters." },
      values: { type: "object", "x-kubernetes-preserve-unknown-fields": true, default: {} },
    },
  });
}

/**
 * Braces for Helm become escapes in the JSON text of the values, which Sveltos parses after its own templates. Sveltos
 * keeps one URL for each repository name, for all clusters (`repoAddOrUpdate`), so the name is a digest of the URL.
 */
const template = `{{- define "profile" -}}
{{- $cluster := .xr.metadata.namespace -}}
{{- $repository := .of.chart.repository | sha256sum | trunc 32 -}}
---
apiVersion: config.projectsveltos.io/v1beta1
kind: Profile
metadata:
  name: {{ .name | quote }}
  namespace: {{ $cluster | quote }}
  annotations:
    gotemplating.fn.crossplane.io/composition-resource-name: {{ .key }}
    gotemplating.fn.crossplane.io/ready: "True"
spec:
  clusterSelector:
    matchLabels: {{ default (dict "${clusterLabel}" $cluster) .xr.spec.clusters | toRawJson }}
  syncMode: Continuous
{{- if eq .key "operator" }}
  stopMatchingBehavior: LeavePolicies
{{- end }}
  helmCharts:
    - repositoryName: {{ $repository | quote }}
      repositoryURL: {{ .of.chart.repository | quote }}
      chartName: {{ printf "%s/%s" $repository .of.chart.name | quote }}
      chartVersion: {{ .of.chart.version | quote }}
      releaseName: {{ .release | quote }}
      releaseNamespace: {{ .of.namespace | quote }}
      helmChartAction: Install
      values: {{ .of.values | toRawJson | replace "${tenantName}" $cluster | replace "${helmBraces}" "\\\\u007b\\\\u007b" | quote }}
{{ end -}}
{{- $xr := .observed.composite.resource -}}
{{- $name := $xr.metadata.name -}}
{{- $spec := $xr.spec -}}
${applicationTemplate}
{{- include "profile" (dict "xr" $xr "key" "profile" "name" $name "release" $name "of" $spec) -}}
{{- with get $spec "operator" -}}
{{- include "profile" (dict "xr" $xr "key" "operator" "name" (printf "%s-%s" $name .name) "release" .name "of" .) -}}
{{- end -}}
`;

export function platformServiceComposition(applications: Applications = {}): KubernetesObject {
  return composition("PlatformService", `{{- $applications := fromJson ${rawJson(applications)} -}}\n${template}`);
}
