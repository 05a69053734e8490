/**
 * Wraps each object of Cluster API in an `Object` of provider-kubernetes, which applies it. Crossplane sets itself as
 * the controller of everything that it composes, but Cluster API must be the controller of a cluster's infrastructure
 * and control plane, and an object can have only one.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/controllers/cluster/cluster_controller_phases.go
 * (controller references), issue 4014; github.com/crossplane/crossplane, v2.3.4:
 * internal/controller/apiextensions/composite (controller references; resources that are no longer desired are
 * deleted); crossplane-contrib/provider-kubernetes, v1.2.1: apis/namespaced/object/v1alpha1/types.go;
 * crossplane-contrib/function-go-templating, v0.12.2: fn.go (annotations, a document of the composite's own kind is its
 * status).
 */
import { platformApiVersion } from "./definition.ts";

/** Name of the `ClusterProviderConfig` with which provider-kubernetes accesses the management cluster. */
export const providerConfig = "orrery-downstream";

/** Fields of a wrapped object, as expressions of the template. */
interface Wrapped {
  key: string;
  manifest: string;
  /** Whether deleting the `Object` also deletes the object. */
  deletes: boolean | string;
  /** CEL query that decides whether the object is ready. Without one, it is ready as soon as it exists. */
  ready?: string;
}

export function wrapped({ key, manifest, deletes, ready = "" }: Wrapped): string {
  const fields = [`"c" $c`, `"key" ${key}`, `"manifest" ${manifest}`, `"deletes" ${deletes}`, `"query" \`${ready}\``];
  return `{{- include "wrapped" (dict ${fields.join(" ")}) }}`;
}

/**
 * Definitions for {@link wrapped}. Only the `Cluster` and further pools are deleted: Cluster API then deletes the objects that they
 * own in the right order, and templates that are no longer used. The provider's status only counts if it describes the
 * current manifest and generation.
 */
export const wrapping = `{{- define "ready" -}}
{{- $object := dig .key "resource" (dict) .c.observed -}}
{{- $same := eq (toRawJson (dig "spec" "forProvider" "manifest" (dict) $object)) (toRawJson .manifest) -}}
{{- $synced := false -}}
{{- $ready := false -}}
{{- range dig "status" "conditions" (list) $object -}}
{{- if and (eq .type "Synced") (eq .status "True") -}}
{{- $synced = eq (toString (dig "observedGeneration" "none" .)) (toString (dig "metadata" "generation" "" $object)) -}}
{{- end -}}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $ready = true }}{{ end -}}
{{- end -}}
{{- if and $same $synced $ready }}True{{ else }}False{{ end -}}
{{- end -}}
{{- define "wrapped" -}}
{{- $ready := include "ready" . -}}
{{- if ne $ready "True" }}{{ $_ := set .c "waiting" true }}{{ end }}
---
apiVersion: kubernetes.m.crossplane.io/v1alpha1
kind: Object
metadata:
  name: {{ printf "%s-%s" (lower .manifest.kind) .manifest.metadata.name }}
  annotations:
    gotemplating.fn.crossplane.io/composition-resource-name: {{ .key }}
    gotemplating.fn.crossplane.io/ready: "{{ $ready }}"
spec:
  managementPolicies: {{ if .c.spec.keep }}[Observe]{{ else if .deletes }}["*"]{{ else }}[Observe, Create, Update]{{ end }}
  providerConfigRef:
    kind: ClusterProviderConfig
    name: ${providerConfig}
  readiness:
{{- if .query }}
    policy: DeriveFromCelQuery
    celQuery: {{ .query | quote }}
{{- else }}
    policy: SuccessfulCreate
{{- end }}
  forProvider:
    manifest: {{ .manifest | toRawJson }}
{{ end -}}
`;

/** Status of the composite when all of its objects are ready: the digest of the specification that they match. */
export const settled = `{{- if not (hasKey $c "waiting") }}
---
apiVersion: ${platformApiVersion}
kind: {{ $xr.kind }}
status:
  settled: {{ omit $xr.spec "crossplane" "keep" | toRawJson | sha256sum | trunc 8 | quote }}
{{- end }}
`;
