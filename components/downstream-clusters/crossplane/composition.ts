/**
 * Composition of `TenantCluster`. Its template is generated: the planner of downstream clusters plans a cluster with
 * unique placeholders, which are then replaced with template expressions.
 * Source: github.com/crossplane-contrib/function-go-templating, v0.12.2: function_maps.go (`include`, `fromYaml`);
 * github.com/Masterminds/sprig v3.3.0.
 */

import { stringify } from "yaml";
import { type Infrastructure, infrastructures } from "../../../config/downstream.ts";
import type { DownstreamCluster } from "../../../facts/downstream-cluster.ts";
import { sorted } from "../../../facts/downstream-names.ts";
import type { KubernetesObject } from "../../../facts/facts.ts";
import { vmIdRange } from "../../../machines/proxmox/cluster-api.ts";
import { planDownstreamCluster } from "../cluster-plan.ts";
import { readinessOf } from "../readiness.ts";
import { composition } from "./definition.ts";
import { expressions, placeholders, withPlaceholders } from "./placeholders.ts";
import { settled, wrapped, wrapping } from "./wrapping.ts";

interface Block {
  addresses: DownstreamCluster["addresses"];
  annotations: Record<string, string>;
}

/**
 * Creates the composition.
 * @param base a downstream cluster that provides the common values
 * @param blocks by ID, for every ID that a cluster can have
 */
export function tenantClusterComposition(
  base: DownstreamCluster,
  releases: Readonly<Record<string, Pick<DownstreamCluster, "release" | "installer" | "templateTags">>>,
  blocks: Readonly<Record<number, Block>>,
): KubernetesObject {
  const kinds = infrastructures.filter((kind) => base.downstream[kind]);
  const parts = kinds.map((kind) => ({ kind, ...documents(base, kind) }));
  const branches = parts.map(({ kind, body }) => `{{- if eq $c.spec.infrastructure "${kind}" }}\n${body}{{- end }}\n`);
  // Go only accepts definitions at the top level.
  const definitions = parts.map((part) => part.definitions).join("");
  return composition(
    "TenantCluster",
    `${definitions}${wrapping}${preamble(base, releases, blocks)}${ownNamespace}${branches.join("")}${settled}`,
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
function preamble(...[base, releases, blocks]: Parameters<typeof tenantClusterComposition>): string {
  const byRelease = Object.fromEntries(
    Object.entries(releases).map(([name, { release, installer, templateTags }]) => [
      name,
      {
        kubernetes: release.kubernetes,
        talos: release.talos.split(".").slice(0, 2).join("."),
        installer,
        tags: templateTags,
        image: yamlScalar(base.downstream.harvester?.images[name] ?? ""),
      },
    ]),
  );
  const byId = Object.fromEntries(
    Object.entries(blocks).map(([id, { addresses, annotations }]) => {
      const { vip, nodeRange, podSubnets, serviceSubnets, loadBalancerRanges } = addresses;
      const { start, end } = vmIdRange(base.managementId, Number(id));
      const [pods, services, loadBalancers] = [podSubnets[0], serviceSubnets[0], loadBalancerRanges[0]];
      return [id, { vip, ...nodeRange, pods, services, loadBalancers, start, end, annotations }];
    }),
  );
  return [
    `{{- $releases := fromJson ${rawJson(byRelease)} -}}`,
    `{{- $blocks := fromJson ${rawJson(byId)} -}}`,
    "{{- $xr := .observed.composite.resource -}}",
    "{{- $workers := $xr.spec.workers -}}",
    '{{- $most := dig "max" (dig "count" 0 $workers) $workers -}}',
    "{{- $c := dict",
    '  "observed" (dig "observed" "resources" (dict) .)',
    '  "name" $xr.metadata.name',
    '  "spec" $xr.spec',
    '  "release" (index $releases $xr.spec.release)',
    '  "block" (index $blocks (toString $xr.spec.id))',
    '  "most" $most',
    '  "atMost" (max 1 (div $most 2))',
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

/** Returns the documents of a cluster on one infrastructure, and the definitions that they use. */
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
  const text = (value: unknown) =>
    stringify(sorted(value), { lineWidth: 0, compat: "yaml-1.1" }).replaceAll("{{", '{{ "{{" }}');
  const expressed = (value: unknown, kind: string) =>
    replacements.reduce((result, [from, to]) => result.replaceAll(from, to), withPatches(text(value), kind));
  const define = (name: string, content: string) =>
    `{{- define "${infrastructure} ${name}" -}}\n{{- $c := . -}}\n${content}{{- end -}}\n`;
  const names: string[] = [];
  const parts: string[] = [];
  let definitions = "";
  for (const { kind, metadata, spec } of hashed) {
    const name = variableOf(kind, metadata.name);
    const prefix = metadata.name.slice(placeholders.name.length, metadata.name.lastIndexOf("-"));
    definitions += define(name, expressed(spec, kind));
    names.push(
      `{{- $_ := set $c "${name}" (printf "%s${prefix}-%s" $c.name (include "${infrastructure} ${name}" $c | fromYaml | toRawJson | sha256sum | trunc 8)) -}}`,
    );
  }
  const others = [scaled.cluster, ...scaled.steps.flat()];
  for (const object of objects) {
    const { kind, metadata } = object;
    const replacedOne = hashed.includes(object);
    const name = replacedOne ? `whole ${variableOf(kind, metadata.name)}` : kind.toLowerCase();
    const bounds = others.find((other) => other.kind === kind && kind === "MachineDeployment");
    definitions += define(
      name,
      bounds
        ? `{{- if hasKey $c.spec.workers "max" }}\n${expressed(bounds, kind)}{{- else }}\n${expressed(object, kind)}{{- end }}`
        : expressed(object, kind),
    );
    // Crossplane treats a renamed template as a new one.
    const key = replacedOne
      ? `(printf "${kind.toLowerCase()}-%s" $c.${variableOf(kind, metadata.name)})`
      : `"${kind.toLowerCase()}"`;
    parts.push(
      wrapped({
        key,
        manifest: `(include "${infrastructure} ${name}" $c | fromYaml)`,
        deletes: object === plan.cluster,
        ready: readinessOf(object),
      }),
    );
  }
  return { definitions, body: `${[...names, ...parts].join("\n")}\n` };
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
