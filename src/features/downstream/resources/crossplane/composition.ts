/**
 * Composition of `TenantCluster`. Its template is generated: the planner of downstream clusters plans a cluster with
 * unique placeholders, which are then replaced with template expressions.
 * Source: github.com/crossplane-contrib/function-go-templating, v0.12.2: function_maps.go (`include`, `fromYaml`);
 * github.com/Masterminds/sprig v3.3.0.
 */

import { type Infrastructure, infrastructures } from "../../../../config/downstream.ts";
import { goText, kubernetesDocument } from "../../../../config/go-yaml.ts";
import { sorted } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { defaultPool } from "../../../../model/machine-groups.ts";
import { vmIdRange } from "../../../../model/reserved-vm-ids.ts";
import type { DownstreamCluster } from "../../plan/downstream-cluster.ts";
import { planDownstreamCluster } from "../cluster-plan.ts";
import { readinessOf } from "../readiness.ts";
import { downstreamForm } from "../talos.ts";
import { composition } from "./definition.ts";
import { groupContext, groupDefinitions, poolVariables, selectAllPools } from "./groups.ts";
import { expressions, placeholders, withPlaceholders } from "./placeholders.ts";
import { settled, wrapped, wrapping } from "./wrapping.ts";

interface Block {
  addresses: DownstreamCluster["addresses"];
  annotations: Record<string, string>;
  /** @default 25 */
  vmIdCount?: number;
}

/**
 * Creates the composition.
 * @param base a downstream cluster that provides the common values
 * @param blocks by ID, for every ID that a cluster can have
 * @param offered what pools can name
 */
export function tenantClusterComposition(
  base: DownstreamCluster,
  releases: Readonly<Record<string, Pick<DownstreamCluster, "release" | "installer" | "templateTags">>>,
  blocks: Readonly<Record<number, Block>>,
  offered: Record<"hosts" | "storages", string[]> = { hosts: base.hosts, storages: [base.storage] },
): KubernetesObject {
  const kinds = infrastructures.filter((kind) => base.downstream[kind]);
  const parts = kinds.map((kind) => ({ kind, ...documents(base, kind) }));
  const branches = parts.map(({ kind, body }) => `{{- if eq $c.spec.infrastructure "${kind}" }}\n${body}{{- end }}\n`);
  // Go only accepts definitions at the top level.
  const definitions = parts.map((part) => part.definitions).join("");
  return composition(
    "TenantCluster",
    `${definitions}${groupDefinitions}${wrapping}${preamble(base, releases, blocks, offered)}${ownNamespace}${branches.join("")}${settled}`,
  );
}

/**
 * The provider applies the objects in the namespace with the cluster's name, which could belong to someone else. A
 * `TenantCluster` that already has its `Cluster` there keeps it.
 */
const ownNamespace = `{{- $applied := dig "cluster" "resource" "spec" "forProvider" "manifest" "metadata" "namespace" "" $c.observed -}}
{{- if not (eq $c.name $xr.metadata.namespace $applied) -}}
{{- fail (printf "the TenantCluster %s must have the name of its namespace, %s" $c.name $xr.metadata.namespace) -}}
{{- end -}}
`;

/** Defines the values that depend on release and ID, and the names that the template uses. */
function preamble(...[base, releases, blocks, offered]: Parameters<typeof tenantClusterComposition>): string {
  const byRelease = Object.fromEntries(
    Object.entries(releases).map(([name, { release, installer, templateTags }]) => [
      name,
      {
        kubernetes: release.kubernetes,
        talos: downstreamForm(release.talos, base.keptForms),
        installer,
        tags: templateTags,
        image: yamlScalar(base.downstream.harvester?.images[name] ?? ""),
      },
    ]),
  );
  const byId = Object.fromEntries(
    Object.entries(blocks).map(([id, { addresses, annotations, vmIdCount }]) => {
      const { vip, nodeRange, podSubnets, serviceSubnets, loadBalancerRanges } = addresses;
      const { start, end } = vmIdRange(base.managementId, Number(id), vmIdCount);
      const [pods, services, loadBalancers] = [podSubnets[0], serviceSubnets[0], loadBalancerRanges[0]];
      return [id, { vip, ...nodeRange, pods, services, loadBalancers, start, end, annotations }];
    }),
  );
  return [
    `{{- $releases := fromJson ${rawJson(byRelease)} -}}`,
    `{{- $blocks := fromJson ${rawJson(byId)} -}}`,
    "{{- $xr := .observed.composite.resource -}}",
    "{{- if not (hasKey $blocks (toString $xr.spec.id)) -}}",
    '{{- fail (printf "the ID %v has no addresses; it must be in downstream.clusters or downstream.tenantIds" $xr.spec.id) -}}',
    "{{- end -}}",
    poolVariables,
    "{{- $c := dict",
    '  "observed" (dig "observed" "resources" (dict) .)',
    '  "name" $xr.metadata.name',
    '  "spec" $xr.spec',
    '  "release" (index $releases $xr.spec.release)',
    '  "block" (index $blocks (toString $xr.spec.id))',
    '  "most" $most',
    '  "atMost" (max 1 (div $most 2))',
    `  "offered" (fromJson ${rawJson(offered)})`,
    "-}}",
    "",
  ].join("\n");
}

/** Returns JSON as a raw string of Go, which ends at the first backtick. */
export function rawJson(value: unknown): string {
  return `\`${JSON.stringify(value).replaceAll("`", "\\u0060")}\``;
}

/** Returns a name as the template writes it into YAML. */
function yamlScalar(name: string): string {
  return /^([a-z][\w.-]*\/[\w.-]+)?$/.test(name) ? name : JSON.stringify(name);
}

/**
 * Returns the documents of a cluster on one infrastructure, and the definitions that they use. If the text of a definition
 * for machines changes, ../new-machines.ts reports them as replaced.
 */
function documents(base: DownstreamCluster, infrastructure: Infrastructure): { definitions: string; body: string } {
  const plan = planDownstreamCluster(withPlaceholders(base, infrastructure, placeholders.workers));
  const scaled = planDownstreamCluster(withPlaceholders(base, infrastructure, placeholders.scaled));
  const objects = [plan.cluster, ...plan.steps.flat()];
  const hashed = objects.filter(({ kind }) => kind.endsWith("Template"));
  const replacements = [
    ...hashed.map(({ metadata, kind }): [string, string] => [
      metadata.name,
      `{{ $c.${variableOf(kind, metadata.name)} }}`,
    ]),
    ...expressions(),
  ];
  const text = (value: unknown) => goText(kubernetesDocument(sorted(value))).replaceAll("{{", '{{ "{{" }}');
  const expressed = (value: unknown, kind: string) =>
    replacements.reduce((result, [from, to]) => result.replaceAll(from, to), withPatches(text(value), kind));
  const define = (name: string, content: string) =>
    `{{- define "${infrastructure} ${name}" -}}\n{{- $c := . -}}\n${content}{{- end -}}\n`;
  const included = (name: string): string => `(include "${infrastructure} ${name}" $g | fromYaml)`;
  const parts = objects.map((object) => {
    const { kind, metadata, spec } = object;
    const isOfPool = metadata.name.startsWith(`${placeholders.name}-workers`);
    if (hashed.includes(object)) {
      const name = variableOf(kind, metadata.name);
      const prefix = metadata.name.slice(placeholders.name.length, metadata.name.lastIndexOf("-"));
      const naming = [
        `{{- $${name} := ${included(name)} }}`,
        ...(kind === "ProxmoxMachineTemplate" ? [`{{- $_ := include "${kind}" (dict "g" $g "spec" $${name}) }}`] : []),
        `{{- $_ := set $g "${name}" (printf "%s${prefix}%s-%s" $c.name $g.suffix (toRawJson $${name} | sha256sum | trunc 8)) }}`,
      ];
      // Crossplane treats a renamed template as a new one.
      const key = `(printf "${kind.toLowerCase()}-%s" $g.${name})`;
      const manifest = `(set ${included(`whole ${name}`)} "spec" $${name})`;
      const definition =
        define(name, expressed(spec, kind)) + define(`whole ${name}`, expressed({ ...object, spec: {} }, kind));
      return { isOfPool, definition, lines: [...naming, wrapped({ key, manifest, deletes: false })] };
    }
    const name = kind.toLowerCase();
    const bounds = scaled.steps.flat().find((other) => other.kind === kind && kind === "MachineDeployment");
    const content = bounds
      ? `{{- if hasKey $c.spec.workers "max" }}\n${expressed(bounds, kind)}{{- else }}\n${expressed(object, kind)}{{- end }}`
      : expressed(object, kind);
    if (kind === "MachineHealthCheck") return { isOfPool, definition: define(name, content), lines: [] };
    const deletes = isOfPool ? '(ne $g.suffix "")' : object === plan.cluster;
    const line = wrapped({
      key: `(print "${name}" $g.suffix)`,
      manifest: included(name),
      deletes,
      ready: readinessOf(object),
    });
    return { isOfPool, definition: define(name, content), lines: [line] };
  });
  const body = [
    groupContext(`"${defaultPool}"`, '(dig "controlPlane" (dict) $c.spec)'),
    ...parts.flatMap(({ isOfPool, lines }) => (isOfPool ? [] : lines)),
    "{{- range $pool, $own := $pools }}",
    groupContext("$pool", "$own"),
    ...parts.flatMap(({ isOfPool, lines }) => (isOfPool ? lines : [])),
    "{{- end }}",
    `{{- $check := ${included("machinehealthcheck")} }}`,
    selectAllPools,
    wrapped({ key: '"machinehealthcheck"', manifest: "$check", deletes: false }),
  ];
  return { definitions: parts.map(({ definition }) => definition).join(""), body: `${body.join("\n")}\n` };
}

/** Appends the patches for machine configurations where the planner has put a placeholder. */
function withPatches(text: string, kind: string): string {
  const nodes = kind === "TalosControlPlane" ? "controlPlanes" : "workers";
  const mark = new RegExp(`\\n( *)- \\|\\n +${placeholders.patch}: ${placeholders.patch}\\n`);
  return text.replace(
    mark,
    (_, indent) => `{{- range $c.spec.patches.${nodes} }}\n${indent}- {{ . | toRawJson }}{{- end }}\n`,
  );
}

function variableOf(kind: string, name: string): string {
  if (kind === "TalosConfigTemplate") return "bootstrap";
  return name.includes("control-plane") ? "controlPlane" : "worker";
}
