/** Settings of downstream clusters that need something that the management cluster or their machines do not have. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { type Problem, pathOf, problemIf, toEnable } from "../../../config/problems.ts";
import { appsOf, type Site } from "./implied-addons.ts";
import { domainOf, zoneOf } from "./services/dns.ts";

export function serviceProblems(site: Site, addons: Readonly<Record<string, readonly AddonPlan[]>>): Problem[] {
  const { downstream, offers } = site;
  const { vault, dns, takesOver, delivery } = downstream;
  const needs = (isMissing: unknown, key: string, value: unknown, what: string, hint: string) =>
    problemIf(isMissing, { path: `downstream.${key}`, value, message: `requires ${what}`, hint });
  const needsAddon = (isUsed: unknown, key: string, value: unknown, addon: keyof Site["offers"]) =>
    needs(isUsed && !offers[addon], key, value, `${addon} in the management cluster`, `enable addons.${addon}`).map(
      (problem) => ({ ...problem, edits: [toEnable(addon)] }),
    );
  const users = Object.entries(downstream.clusters).map(([name, cluster]) => {
    const key = cluster.apps ? `${pathOf(["clusters", name])}.apps` : "apps";
    return [key, appsOf(cluster, downstream)] as const;
  });
  const apps = [...new Map(users)].flatMap(([key, mode]) => [
    ...needsAddon(mode !== "none", key, mode, "argocd"),
    ...needsAddon(mode === "push", key, mode, "external-secrets"),
    ...needsAddon(mode === "agent", key, mode, "argocd-agent-principal"),
    ...needs(mode === "agent" && !vault, key, mode, "certificates for the agents", "set downstream.vault"),
  ]);
  const { openbao } = offers;
  const server = "or set downstream.vault.url to another server";
  const setUp = "the add-on openbao in the management cluster, with the settings host and selfSetUp";
  return [
    ...Object.entries({ vault: vault && true, dns, takesOver }).flatMap(([key, isUsed]) =>
      needsAddon(isUsed, key, undefined, "external-secrets"),
    ),
    ...needs(vault === true && !(openbao?.host && openbao.selfSetUp), "vault", true, setUp, `set them, ${server}`),
    ...needsAddon(dns, "dns", true, "external-dns-powerdns"),
    ...(dns && offers["external-dns-powerdns"] ? zoneProblems(site) : []),
    ...needs(takesOver && delivery !== "git", "takesOver", true, "the delivery git", "set downstream.delivery to git"),
    ...apps,
    ...Object.entries(downstream.clusters).flatMap(([name, { bucket }]) => {
      const key = `${pathOf(["clusters", name])}.bucket`;
      const store = "the add-on seaweedfs in the management cluster, with a gateway";
      return [
        ...needsAddon(bucket, key, undefined, "external-secrets"),
        ...needs(bucket && !offers.seaweedfs?.gateway, key, undefined, store, "set addons.seaweedfs.settings.gateway"),
      ];
    }),
    ...Object.entries(downstream.clusters).flatMap(([name, { databases = {} }]) => {
      const [key, names] = [pathOf(["clusters", name, "databases"]), Object.keys(databases)];
      return needs(names.length > 0 && !vault, key, names, "OpenBAO or Vault", "set downstream.vault");
    }),
    ...Object.entries(addons).flatMap(([name, own]) => driverProblems(name, own, site)),
  ];
}

function zoneProblems(site: Site): Problem[] {
  const at = { path: "downstream.dns", value: true };
  const domains = Object.keys(site.downstream.clusters).map((name) => domainOf(name, site));
  if (domains.includes(undefined)) return [{ ...at, message: "requires a domain", hint: "set downstream.domain" }];
  const outside = domains.filter((domain) => !zoneOf(domain ?? "", site));
  const zones = site.offers.powerdns
    ? "addons.powerdns.settings.zones"
    : "addons.external-dns-powerdns.settings.domains";
  return problemIf(outside.length > 0, {
    ...at,
    message: `no zone of PowerDNS contains ${outside.join(" and ")}`,
    hint: `add ${site.downstream.domain ?? site.facts.domain} to ${zones}`,
  });
}

function driverProblems(name: string, addons: readonly AddonPlan[], { downstream }: Site): Problem[] {
  const infrastructure = downstream.clusters[name]?.infrastructure;
  const wanted = `${infrastructure}-csi`;
  return addons
    .filter((addon) => ["proxmox-csi", "harvester-csi"].includes(addon.name) && addon.name !== wanted)
    .map((addon) => ({
      path: `${pathOf(["downstream", "clusters", name])}.infrastructure`,
      value: infrastructure,
      message: `the add-on ${addon.name} cannot attach volumes to machines there`,
      hint: `use ${wanted} in ${name}`,
    }));
}

/** Returns why clusters cannot be left to a tenant. */
export function tenantProblems({ downstream }: Site, running?: ReadonlyMap<string, unknown>): Problem[] {
  return Object.entries(downstream.clusters).flatMap(([name, { createdBy, workers, replace }]) => {
    if (createdBy !== "tenant") return [];
    const at = { path: pathOf(["downstream", "clusters", name, "createdBy"]), value: createdBy };
    return [
      ...problemIf(!downstream.crossplane, {
        ...at,
        message: "requires the API for tenants",
        hint: "set downstream.crossplane",
      }),
      ...problemIf(downstream.takesOver, {
        ...at,
        message: "cannot be used with takesOver, because a commit could delete the tenant's cluster with its namespace",
      }),
      ...problemIf(running?.has(name), {
        ...at,
        message: `cannot be set, because Orrery has created ${name}`,
        hint: "remove it",
      }),
      ...problemIf(typeof workers === "object" || replace.length > 0, {
        ...at,
        message: "leaves the machines to the tenant, so the cluster cannot have an autoscaler or replace",
      }),
    ];
  });
}
