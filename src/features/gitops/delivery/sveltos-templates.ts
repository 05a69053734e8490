/**
 * Templates for Sveltos profiles, which serve all clusters with certain labels. Catalogue entries compute values from
 * the facts of a cluster, including calculations with addresses. Here they get facts with unique, valid placeholders,
 * which are then replaced with template expressions in the result.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/template_instantiation.go (the Cluster API
 * `Cluster` or the `SveltosCluster` under `.Cluster`, by its JSON names; an unknown key is an error; text in profiles
 * is instantiated twice, that in ConfigMaps once); libsveltos, lib/funcmap/funcmap.go (the functions of Sprig).
 */
import { Scalar, visit } from "yaml";
import type { ClusterFacts } from "../../../addons/addon.ts";
import { factAnnotations } from "../../../addons/sveltos-cluster.ts";
import { goText } from "../../../config/go-yaml.ts";
import { familyOf } from "../../../model/ranges.ts";
import { documentOf } from "./manifests.ts";

const placeholders = {
  name: "stand-in-of-the-cluster-name",
  // Ranges that RFC 9637 and RFC 1112 reserve, with the prefix length of real ones, because entries use it.
  endpoint: { ipv6: "3fff:abc::10", ipv4: "240.171.205.10" },
  pods: { ipv6: "3fff::", ipv4: "240.0.0.0" },
};

/** Template variables. Cluster API clusters have the facts in their specification, others in annotations. */
const variables: readonly [name: string, expression: string][] = [
  ["$own", 'dig "annotations" dict .Cluster.metadata'],
  ["$name", `dig "${factAnnotations.name}" .Cluster.metadata.name $own`],
  ["$endpoint", `dig "controlPlaneEndpoint" "host" (dig "${factAnnotations.endpoint}" "" $own) .Cluster.spec`],
  [
    "$pods",
    `dig "clusterNetwork" "pods" "cidrBlocks" (splitList "," (dig "${factAnnotations.pods}" "" $own)) .Cluster.spec`,
  ],
];

export function templateFacts({ dnsDomain: _, ...facts }: ClusterFacts): ClusterFacts {
  const { addresses } = facts;
  const host = addresses.vip.includes(":") ? `[${placeholders.endpoint.ipv6}]` : placeholders.endpoint.ipv4;
  return {
    ...facts,
    name: placeholders.name,
    ...(facts.domain === undefined ? {} : { domain: domainOf(facts.domain, facts.name) }),
    addresses: {
      ...addresses,
      clusterName: placeholders.name,
      vip: placeholders.endpoint[familyOf(addresses.vip)],
      endpoint: `https://${host}:${/:(\d+)$/.exec(addresses.endpoint)?.[1] ?? 6443}`,
      podSubnets: addresses.podSubnets.map((cidr) => `${placeholders.pods[familyOf(cidr)]}/${cidr.split("/")[1]}`),
    },
  };
}

export interface TemplateExpressions {
  name: string;
  endpoint: string;
  /** @param index of the range, from 0 */
  pods: (index: number) => string;
}

const words: TemplateExpressions = {
  name: "{{ $name }}",
  endpoint: "{{ $endpoint }}",
  pods: (index) => `{{ index $pods ${index} }}`,
};

/** Converts values computed from {@link templateFacts} to a template, or to plain text without placeholders. */
export function templateText(values: readonly unknown[], facts: ClusterFacts): string {
  const text = textWith(words, values, facts);
  const used = variables.filter(([name]) => name === "$own" || text.includes(`${name} `));
  if (used.length === 1) return text;
  return `${used.map(([name, expression]) => `{{- ${name} := ${expression} -}}\n`).join("")}${text}`;
}

/** Converts values to a template with the expressions of another engine. */
export function textWith(
  { name, endpoint, pods }: TemplateExpressions,
  values: readonly unknown[],
  { addresses }: ClusterFacts,
): string {
  const replacements: [string, string][] = [
    [placeholders.name, name],
    ...Object.values(placeholders.endpoint).map((host): [string, string] => [host, endpoint]),
    ...addresses.podSubnets.map((cidr, index): [string, string] => [
      `${placeholders.pods[familyOf(cidr)]}/${cidr.split("/")[1]}`,
      pods(index),
    ]),
  ];
  return values.map((value) => bodyOf(value, replacements)).join("---\n");
}

/** YAML with placeholders, by the same content as JSON: most clusters have the same values. */
const yamlTexts = new Map<string, string>();

function bodyOf(value: unknown, replacements: readonly [string, string][]): string {
  const used = replacements.map(([placeholder]) => placeholder);
  const key = JSON.stringify([used, value]);
  const yaml = yamlTexts.get(key) ?? yamlWith(used, value);
  yamlTexts.set(key, yaml);
  // Braces in the values belong to other templates, so Sveltos must write them unchanged.
  let text = yaml.replaceAll("{{", '{{ "{{" }}');
  for (const [placeholder, template] of replacements) text = text.replaceAll(placeholder, template);
  return text;
}

/** Converts a value to YAML with quotes around placeholders: their values can look like numbers, but must stay strings. */
function yamlWith(used: readonly string[], value: unknown): string {
  const document = documentOf(value);
  visit(document, {
    Scalar(_, node) {
      const text = node.value;
      if (typeof text === "string" && used.some((placeholder) => text.includes(placeholder))) {
        node.type = Scalar.QUOTE_DOUBLE;
      }
    },
  });
  return goText(document);
}

/** `sol.example.net` contains the name of its cluster. */
function domainOf(domain: string, name: string): string {
  return domain
    .split(".")
    .map((label) => (label === name ? placeholders.name : label))
    .join(".");
}
