/** Plans how downstream clusters and their databases are registered at the server in `downstream.vault`. */
import { openbaoNames } from "../../../../catalogue/openbao/server.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { copiedSource, stackSource } from "../../resources/services/secrets.ts";
import { type Database, registrar, type VaultServer, vaultRegistration } from "../../resources/services/vault.ts";
import type { DownstreamCluster } from "../downstream-cluster.ts";
import type { Site } from "../implied-addons.ts";
import { openbaoAuthority } from "../secret-sources.ts";
import { domainOf } from "./dns.ts";
import type { Sources } from "./sources.ts";

/** Returns the server and the login to it; undefined if the clusters use none. */
export function planVaultServer({ downstream: { vault } }: Site, sources: Sources): VaultServer | undefined {
  if (vault === false) return undefined;
  if (vault === true) return openbaoOfManagementCluster(sources);

  const description = `secret ID of the AppRole ${registrar} at ${vault.url}`;
  const secretId = stackSource({ configKey: "downstreamRegistrarSecretId", description });
  return { ...vault, login: "approle", credential: sources.add(secretId) };
}

export function planVaultRegistration(
  cluster: DownstreamCluster,
  server: VaultServer,
  site: Site,
  sources: Sources,
): KubernetesObject {
  const { name, addresses } = cluster;
  const domain = domainOf(name, site) ?? `${name}.internal`;
  const databases = databasesOf(cluster, sources);
  return vaultRegistration(site.facts, { name, endpoint: addresses.endpoint, domain }, server, databases);
}

function openbaoOfManagementCluster(sources: Sources): VaultServer {
  const adminPassword = { namespace: "openbao", name: openbaoNames.adminSecret, key: "password" };
  return {
    url: "https://openbao-active.openbao.svc:8200",
    path: "secret",
    pki: "pki",
    authority: { source: sources.add(openbaoAuthority()) },
    login: "admin",
    credential: sources.add(copiedSource("vault-admin", adminPassword)),
  };
}

/** The server creates users in each database, so it needs a copy of the administrator's password. */
function databasesOf({ name: cluster, config }: DownstreamCluster, sources: Sources): Database[] {
  return Object.entries(config.databases ?? {}).map(([name, database]) => {
    const [namespace = "", secretName = ""] = database.adminSecret.split("/");
    const adminPassword = { namespace, name: secretName, key: "password" };
    const fromCluster = database.adminSecretIn === "downstream" ? cluster : undefined;
    const copy = copiedSource(`${cluster}.${name}.database`, adminPassword, fromCluster);
    return { ...database, name, password: sources.add(copy) };
  });
}
