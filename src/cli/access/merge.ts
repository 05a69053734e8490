/** Merges the credentials of clusters into a kubeconfig and a talosconfig. */

import { type Document, isMap, isSeq } from "yaml";
import { parseYaml } from "../../config/yaml-errors.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import type { Merged } from "./config-file.ts";

export interface Access {
  /** Name of the context. */
  name: string;
  kubeconfig: KubeconfigText;
  talosconfig?: string | undefined;
  oidc?: { issuerUrl: string; clientId: string; scopes?: string[] | undefined } | undefined;
}

type Fields = Record<string, unknown>;
const lists = { cluster: "clusters", user: "users", context: "contexts" } as const;
type Kind = keyof typeof lists;
const authority = "certificate-authority-data";

/**
 * Adds a context for each cluster. An entry belongs to a cluster if it has the same certificate authority.
 * @param others the user's other kubeconfig files, whose entries would be hidden
 */
export function mergeKubeconfig(
  document: Document,
  clusters: readonly Access[],
  replace: boolean,
  others: Document[] = [],
) {
  for (const [key, value] of Object.entries({ apiVersion: "v1", kind: "Config" })) {
    if (!document.has(key)) document.set(key, value);
  }
  return clusters.flatMap(({ name, kubeconfig, oidc }): Merged[] => {
    const source = parseYaml(kubeconfig);
    // Tenants can write the Secret of their cluster, so commands and paths in it are not copied.
    const server = pick(source?.clusters?.[0]?.cluster, "server", authority);
    const admin = pick(source?.users?.[0]?.user, "client-certificate-data", "client-key-data");
    const cluster = `orrery-${name}`;
    const logins = [
      { context: name, fields: admin },
      ...(oidc ? [{ context: `${name}-oidc`, fields: kubelogin(oidc) }] : []),
    ];
    return logins.map(({ context, fields }): Merged => {
      const user = `orrery-${context}`;
      const isOther = (file: Document) => {
        const [known, used] = [entry(file, "cluster", cluster), entry(file, "context", context)];
        if (known ? known[authority] !== server[authority] : entry(file, "user", user)) return true;
        return used !== undefined && used.cluster !== cluster;
      };
      const isTaken = isOther(document);
      if (others.some(isOther) || (isTaken && !replace)) return { context, result: "conflict" };
      const before = JSON.stringify(document);
      const isNew = entry(document, "context", context) === undefined;
      put(document, "cluster", cluster, server, isTaken);
      put(document, "user", user, fields, isTaken);
      // The user can have chosen a namespace or another user.
      if (isNew || isTaken) put(document, "context", context, { cluster, user }, true);
      return { context, result: resultOf(isTaken, isNew, before !== JSON.stringify(document)) };
    });
  });
}

export function mergeTalosconfig(document: Document, clusters: readonly Access[], replace: boolean): Merged[] {
  if (!document.get("contexts")) document.set("contexts", document.createNode({}));
  return clusters.flatMap(({ name: context, talosconfig }): Merged[] => {
    if (talosconfig === undefined) return [];
    const source = parseYaml(talosconfig);
    const fields = pick(source?.contexts?.[source.context], "endpoints", "nodes", "ca", "crt", "key");
    const known: Fields | undefined = document.toJS().contexts[context] ?? undefined;
    const isTaken = known !== undefined && known.ca !== fields.ca;
    if (isTaken && !replace) return [{ context, result: "conflict" }];
    // `talosctl config node` stores the user's choice.
    const next = isTaken ? fields : { ...known, ...fields, ...pick(known, "nodes") };
    const isChanged = JSON.stringify(next) !== JSON.stringify(known);
    if (isChanged) document.setIn(["contexts", context], document.createNode(next));
    // talosctl refuses a file without a current context.
    if (!document.get("context")) document.set("context", context);
    return [{ context, result: resultOf(isTaken, known === undefined, isChanged) }];
  });
}

function resultOf(isTaken: boolean, isNew: boolean, isChanged: boolean): Merged["result"] {
  if (isTaken) return "replaced";
  if (isNew) return "added";
  return isChanged ? "updated" : "unchanged";
}

function kubelogin({ issuerUrl, clientId, scopes = [] }: NonNullable<Access["oidc"]>): Fields {
  const issuer = [`--oidc-issuer-url=${issuerUrl}`, `--oidc-client-id=${clientId}`];
  const extra = [...new Set(["email", "profile", ...scopes])].map((scope) => `--oidc-extra-scope=${scope}`);
  return {
    exec: {
      apiVersion: "client.authentication.k8s.io/v1",
      interactiveMode: "IfAvailable",
      command: "kubectl",
      args: ["oidc-login", "get-token", ...issuer, ...extra],
    },
  };
}

function pick(fields: Fields | undefined, ...keys: string[]): Fields {
  return Object.fromEntries(Object.entries(fields ?? {}).filter(([key]) => keys.includes(key)));
}

function entriesOf(document: Document, kind: Kind): Fields[] {
  return document.toJS()?.[lists[kind]] ?? [];
}

function entry(document: Document, kind: Kind, name: string): Fields | undefined {
  return entriesOf(document, kind).find((each) => each?.name === name)?.[kind] as Fields | undefined;
}

/** Sets fields of an entry. Its other fields, such as `proxy-url`, are kept unless `isFresh` is true. */
function put(document: Document, kind: Kind, name: string, fields: Fields, isFresh: boolean): void {
  const list = lists[kind];
  if (!document.get(list)) document.set(list, document.createNode([]));
  const node = document.get(list);
  if (isSeq(node) && node.items.length === 0) node.flow = false;
  const index = entriesOf(document, kind).findIndex((each) => each?.name === name);
  if (index < 0) document.addIn([list], document.createNode({ name, [kind]: fields }));
  else if (isFresh || !isMap(document.getIn([list, index, kind])))
    document.setIn([list, index, kind], document.createNode(fields));
  else
    for (const [key, value] of Object.entries(fields))
      document.setIn([list, index, kind, key], document.createNode(value));
}
