import type { Repositories } from "../git/repositories.ts";
import type { Properties } from "../protocol/properties.ts";
import type { CallContext, CheckFailure, Child, LabProvider } from "../protocol/provider.ts";
import { unsupported } from "../schema/check-inputs.ts";
import { decode } from "../talos/client-credentials.ts";
import type { ClusterMachines, KubernetesObject } from "../talos/interface.ts";
import { partsOf } from "../talos/kubeconfig.ts";
import type { World } from "../world/world.ts";
import type { Connection } from "./api.ts";
import { Clusters } from "./clusters.ts";
import { kindsOf } from "./kinds.ts";
import { objectType } from "./objects.ts";
import { releaseToken, releaseType } from "./release.ts";

/** Settings that change how the provider creates and updates objects. The lab only simulates it with all of them. */
const required = ["enableConfigMapMutable", "enablePatchForce", "enableSecretMutable", "upsertExistingObjects"];

/** Settings without an effect in the lab, which the SDK reads from the user's environment. */
const warnings = ["suppressDeprecationWarnings", "suppressHelmHookWarnings"];

const supported = new Set([...required, ...warnings, "clusterIdentifier", "kubeconfig", "version"]);

/**
 * Adds the Kubernetes APIs of all clusters to a world.
 * @param repositories for engines in the clusters
 */
export function openKubernetes(world: World, machines: ClusterMachines, repositories?: Repositories) {
  const clusters = new Clusters(world, machines, repositories);
  /** By stack, because every stack creates a provider for its cluster. */
  const contexts = new Map<string, ReturnType<typeof contextOf>>();
  const connect = ({ urn }: CallContext): Connection => {
    const context = contexts.get(stackOf(urn)) ?? contexts.get("");
    if (context === undefined) throw new Error("the kubernetes provider of this stack was not configured");
    if ("unreachable" in context) return context;
    const { host: server } = context;
    const clusterId = machines.clusterAt?.(server, decode(context.clientCertificate));
    const at = `unable to load schema information from the API server: Get "${server}/openapi/v2?timeout=32s"`;
    const refusal = machines.refusalAt?.(server, context);
    if (refusal) return { unreachable: `${at}: ${refusal}` };
    if (clusterId === undefined) return { unreachable: `${at}: dial tcp: connect: no route to host` };
    if (!machines.hasApi(clusterId)) return { unreachable: `${at}: context deadline exceeded` };
    clusters.refresh(clusterId);
    return { api: clusters.api(clusterId) };
  };
  const anyObject = objectType(world, connect);
  const provider: LabProvider = {
    name: "kubernetes",
    version: "4.34.2",
    checkConfig,
    async configure({ kubeconfig }, { urn }) {
      contexts.set(stackOf(urn), contextOf(String(kubeconfig)));
    },
    resources: { [releaseToken]: releaseType(connect) },
    otherResources(token) {
      // The cluster's API decides which kinds exist.
      if (!/^kubernetes:[^:]+:[A-Z]\w*$/.test(token)) return undefined;
      const problem = tokenProblem(token);
      if (problem === undefined) return anyObject;
      // The provider still reads and deletes objects of these types.
      const check = () => {
        throw new Error(problem);
      };
      return { ...anyObject, check };
    },
    components: { "kubernetes:yaml/v2:ConfigGroup": configGroup },
    functions: {},
  };
  return { provider, clusters };
}

/** Source: pulumi-kubernetes v4.32.0, provider/pkg/provider/yaml/v2/yaml.go (`register`). */
function configGroup(name: string, { objs, files, yaml, resourcePrefix = name }: Properties): Child[] {
  if (files || yaml) throw new Error("the lab's ConfigGroup only supports objs");
  return (objs as KubernetesObject[]).map((object) => {
    const { apiVersion, kind, metadata } = object;
    return {
      type: `kubernetes:${apiVersion.includes("/") ? "" : "core/"}${apiVersion}:${kind}`,
      name: `${resourcePrefix}:${metadata.namespace ? `${metadata.namespace}/` : ""}${metadata.name}`,
      inputs: { ...object },
    };
  });
}

/**
 * Returns the provider's error for a type that it does not check: `kubernetes:<group>/<version>:<Kind>`.
 * Source: github.com/pulumi/pulumi-kubernetes v4.34.2, provider/pkg/provider/provider.go (`Check` calls `gvkFromURN`;
 * the core group is called `core`) and provider/pkg/kinds/kinds.go (`ListQualifiedTypes`).
 */
function tokenProblem(token: string): string | undefined {
  const [, groupVersion = "", kind = ""] = token.split(":");
  if (groupVersion.split("/").length !== 2) {
    return `apiVersion does not have both a group and a version: "${groupVersion}"`;
  }
  if (kind.endsWith("List") && kindsOf({}).find(groupVersion.replace(/^core\//, ""), kind.replace(/List$/, ""))) {
    return "list resources exist for compatibility with YAML manifests and Helm charts, and cannot be created directly. Use the underlying resource type instead";
  }
  return undefined;
}

/** The engine sends all values except strings as JSON text. */
function checkConfig(config: Properties): CheckFailure[] {
  if (!required.some((property) => property in config)) {
    const reason =
      "the lab only simulates the provider `kubernetes` of PlatformAddons or Cluster; pass it as `provider`";
    return [{ property: "kubeconfig", reason }];
  }
  const others = Object.keys(config).filter((key) => !supported.has(key) && !key.startsWith("__"));
  return [
    ...unsupported(
      config,
      others.filter((key) => key !== "skipUpdateUnreachable" || String(config[key]) !== "false"),
    ),
    ...required
      .filter((property) => String(config[property]) !== "true")
      .map((property) => ({ property, reason: "must be true in the lab" })),
  ];
}

/** Returns the stack in a URN: `urn:pulumi:luna::orrery::...` belongs to luna. */
function stackOf(urn: string): string {
  return urn.split("::")[0]?.split(":").slice(2).join(":") ?? "";
}

/** Returns the server and the credentials of a kubeconfig's current context, or why there is none. */
function contextOf(kubeconfig: string): ReturnType<typeof partsOf> | { unreachable: string } {
  try {
    return partsOf(kubeconfig);
  } catch {
    return { unreachable: "failed to parse kubeconfig data in `kubernetes:config:kubeconfig`- no current context" };
  }
}
