/** Kubernetes objects and a simulated `kubectl`, for the guards of the resources in a user's program. */
import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { types } from "../../src/model/resource-types.ts";
import { urnOf } from "../../src/model/urn.ts";
import { processOf, replaceTools } from "./processes.ts";

/** Only the mocks count the stack as a parent. */
export const urn = (type: string, name: string, ...parents: string[]) =>
  urnOf({ project: "orrery", stack: "shared" }, [types.stack, ...parents, type], name);
export const providerOf = (cluster: string) => `${urn(types.kubernetesProvider, cluster)}::${cluster}-id`;

export const object = (apiVersion: string, kind: string, place: string, metadata = {}, rest = {}) => {
  const [name, namespace] = place.split("/").reverse();
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), uid: place, ...metadata }, ...rest };
};
export const ownedBy = (...owners) => ({
  ownerReferences: owners.map(({ apiVersion, kind, metadata: { name, uid } }) => ({ apiVersion, kind, name, uid })),
});
export const claim = (place = "shop/data", metadata = {}, phase = "Bound") =>
  object("v1", "PersistentVolumeClaim", place, metadata, { spec: { volumeName: "disk" }, status: { phase } });
export const set = (spec = {}) =>
  object("apps/v1", "StatefulSet", "shop/db", {}, { spec: { volumeClaimTemplates: [claim("data")], ...spec } });
export const policy = (value: object) => ({ persistentVolumeClaimRetentionPolicy: value });
export const login = object("v1", "Secret", "shop/login");
export const shop = object("v1", "Namespace", "shop");
export const database = object("example.net/v1", "Database", "shop/orders");
export const definition = (kind: string) =>
  object(
    "apiextensions.k8s.io/v1",
    "CustomResourceDefinition",
    "all.example.net",
    {},
    {
      spec: { group: "example.net", names: { kind } },
    },
  );
export const release = (name = "web") => object("helm.sh/v3", "Release", `shop/${name}`);
export const ofRelease = (name = "web", more = {}) => ({
  annotations: { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": "shop", ...more },
});
export const keep = { "helm.sh/resource-policy": "keep" };
/** Returns Helm's record of a release with these objects. */
export const record = (objects: object[], name = "web") => {
  const manifest = objects.map((each) => `---\n${JSON.stringify(each)}\n`).join("");
  const content = Buffer.from(gzipSync(JSON.stringify({ manifest })).toString("base64")).toString("base64");
  const labels = { name, version: "1", status: "deployed" };
  return object("v1", "Secret", `shop/sh.helm.release.v1.${name}.v1`, { labels }, { data: { release: content } });
};

export const typeOf = ({ apiVersion, kind }) => `kubernetes:${apiVersion === "v1" ? "core/v1" : apiVersion}:${kind}`;
export const valuesOf = (each) => (typeOf(each) === types.helmRelease ? { ...each.metadata, uid: undefined } : each);

/** Returns replies to the guards' requests. @param clusters objects or an error, by the text of a kubeconfig */
export function serve(clusters, patched: string[], requests: string[] = []): () => void {
  return replaceTools((_, args) => {
    requests.push(args.slice(2).join(" "));
    if (args[2] === "patch") patched.push(args[4]);
    const flag = (name: string) => (args.includes(name) ? args[args.indexOf(name) + 1] : undefined);
    const objects = clusters[readFileSync(flag("--kubeconfig"), "utf8").trim()];
    if (objects instanceof Error) return processOf({ code: 1, stdout: "", stderr: objects.message });
    const single = objects.find(({ kind, metadata }) => kind.toLowerCase() === args[3] && metadata.name === args[4]);
    if (single) return processOf({ code: 0, stdout: JSON.stringify(single), stderr: "" });
    const kinds = { persistentvolumeclaims: "PersistentVolumeClaim", persistentvolumes: "PersistentVolume" };
    const asked = flag("--filename") && readFileSync(flag("--filename"), "utf8").match(/^\{.*/gm).map(JSON.parse);
    const items = objects.filter(({ kind, metadata: { name, namespace, labels } }) => {
      const isIn = (wanted = namespace) => !namespace || namespace === wanted;
      if (asked)
        return asked.some((each) => each.kind === kind && each.metadata.name === name && isIn(each.metadata.namespace));
      if (args[3] === "secrets") return flag("--selector").split(",").includes(`name=${labels?.name}`);
      return kind === kinds[args[3]] && isIn(flag("--namespace"));
    });
    return processOf({ code: 0, stdout: JSON.stringify({ kind: "List", items }), stderr: "" });
  });
}
