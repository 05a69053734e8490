/** The control planes and the pools of a `TenantCluster`, as Orrery and as the composition's template read them. */
import { defaultPool, tagPrefixes } from "../../../../model/machine-groups.ts";
import { deploymentLabel } from "../cluster-api.ts";

/** Optional keys of the specification. Nothing in them has a default. */
export const groupKeys = ["controlPlane", "pools"] as const;

type Counts = Partial<Record<"count" | "min" | "max", number>>;
type Settings = Counts & { patches?: string[] };

interface Spec extends Partial<Record<"cores" | "memoryMiB" | "diskGiB", number>> {
  workers?: Counts;
  patches?: Partial<Record<"controlPlanes" | "workers", string[]>>;
  controlPlane?: Settings;
  pools?: Record<string, Settings>;
}

export interface TenantGroup extends Counts {
  /** The settings whose change replaces its machines. */
  machine: object;
}

export function tenantPlanes(spec: Spec = {}): TenantGroup {
  return groupOf(spec, spec.controlPlane, spec.patches?.controlPlanes);
}

export function tenantPools(spec: Spec = {}): Record<string, TenantGroup> {
  const pools = { [defaultPool]: spec.pools ? { count: 0 } : spec.workers, ...spec.pools };
  return Object.fromEntries(
    Object.entries(pools).map(([name, own]) => [name, groupOf(spec, own, spec.patches?.workers)]),
  );
}

function groupOf({ cores, memoryMiB, diskGiB }: Spec, settings: Settings = {}, common: string[] = []): TenantGroup {
  const { count, min, max, patches = [], ...own } = settings;
  return { count, min, max, machine: { cores, memoryMiB, diskGiB, ...own, patches: [...common, ...patches] } };
}

/** Defines `$pools`, and `$most` as the largest number of workers in all of them. */
export const poolVariables: string = `{{- $pools := dict "${defaultPool}" (ternary (dict "count" 0) $xr.spec.workers (hasKey $xr.spec "pools")) -}}
{{- range $pool, $own := dig "pools" (dict) $xr.spec }}{{ $_ := set $pools $pool $own }}{{ end -}}
{{- $most := 0 -}}
{{- range $pools }}{{ $most = add $most (dig "max" (dig "count" 0 .) .) }}{{ end -}}`;

/** Defines `$g`: a copy of the context `$c`, as if the whole cluster had the settings of one group. */
export function groupContext(pool: string, settings: string): string {
  return `{{- $g := omit $c "spec" }}{{ $_ := include "group" (dict "g" $g "spec" $c.spec "pool" ${pool} "own" ${settings}) }}`;
}

/** Gives the health check in `$check` a selector for all pools, like ../cluster-api.ts. */
export const selectAllPools: string = `{{- if gt (len $pools) 1 }}
{{- $names := list (print $c.name "-workers") }}
{{- range $pool, $own := omit $pools "${defaultPool}" }}{{ $names = append $names (print $c.name "-workers-" $pool) }}{{ end }}
{{- $_ := set $check.spec "selector" (dict "matchExpressions" (list (dict "key" "${deploymentLabel}" "operator" "In" "values" $names))) }}
{{- end }}`;

/**
 * Two Go templates that complete the settings of a group of machines.
 * Both change their arguments, and print nothing. The second does what src/features/downstream/infrastructure/cluster-api.ts does for a group.
 */
export const groupDefinitions: string = `{{- define "group" -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]*[a-z0-9])?$" .pool) }}{{ fail (printf "the name of the pool %q can only have lower-case letters, digits and dashes" .pool) }}{{ end }}
{{- $spec := omit .spec "patches" }}
{{- range $key, $value := .own }}{{ $_ := set $spec $key $value }}{{ end }}
{{- $patches := concat .spec.patches.workers (dig "patches" (list) .own) }}
{{- $_ := set $spec "patches" (dict "controlPlanes" .spec.patches.controlPlanes "workers" $patches) }}
{{- $_ := set $spec "workers" .own }}
{{- $_ := set .g "spec" $spec }}
{{- $_ := set .g "suffix" (ternary "" (print "-" .pool) (eq .pool "${defaultPool}")) }}
{{- end -}}
{{- define "ProxmoxMachineTemplate" -}}
{{- $vm := .spec.template.spec }}
{{- with dig "hosts" (list) .g.spec }}
{{- range . }}{{ if not (has . $.g.offered.hosts) }}{{ fail (printf "the host %s is not one of %v" . $.g.offered.hosts) }}{{ end }}{{ end }}
{{- $_ := set $vm "allowedNodes" . }}
{{- end }}
{{- with dig "storage" "" .g.spec }}
{{- if not (has . $.g.offered.storages) }}{{ fail (printf "the storage %s is not one of %v" . $.g.offered.storages) }}{{ end }}
{{- $_ := set $vm "storage" . }}
{{- end }}
{{- with dig "templateHost" "" .g.spec }}
{{- $_ := set $vm.templateSelector "matchTags" (append $vm.templateSelector.matchTags (print "${tagPrefixes.templateHost}" (lower .))) }}
{{- end }}
{{- with .g.suffix }}{{ $_ := set $vm "tags" (append $vm.tags (print "${tagPrefixes.pool}" (trimPrefix "-" .))) }}{{ end }}
{{- end -}}
`;
