import { errorBehind, observe, type Unknown } from "../../model/observation.ts";
import { missingType } from "./errors.ts";
import { type Kubectl, listObjects } from "./kubectl.ts";
import type { ApiObject } from "./objects.ts";

const gatewayGroup = "gateway.networking.k8s.io";
const gatewayKinds = ["Gateway", "HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute"];

/** The resource types that `status` reads in full from every cluster, with their kinds. */
const commonTypes: ReadonlyMap<string, string> = new Map([
  ["apiservices.apiregistration.k8s.io", "APIService"],
  ["daemonsets", "DaemonSet"],
  ["namespaces", "Namespace"],
  ["persistentvolumeclaims", "PersistentVolumeClaim"],
  ["persistentvolumes", "PersistentVolume"],
  ["services", "Service"],
  ...gatewayKinds.map((kind) => [`${kind.toLowerCase()}s.${gatewayGroup}`, kind] as const),
]);

/** Matches a request for all objects of a type. The answer omits managed fields, which no check of `status` uses. */
const wholeList = /^get (\S+)(?: --all-namespaces)?(?: --show-managed-fields)? (?:-o|--output) json$/;

/**
 * Caches answers for the checks of one `status` reading, because each request starts a process. The answers are never
 * updated, so create a new instance after every change or wait, and don't use one in a command that changes a cluster.
 */
export class SharedAnswers {
  private readonly direct: Kubectl;
  private readonly configurations = new Map<string, string>();
  private nodes?: Promise<string>;
  private common?: Promise<ApiObject[] | undefined>;
  /** kubectl's errors for the common types whose CRDs are not installed. */
  private readonly missing = new Map<string, Unknown>();

  constructor(direct: Kubectl) {
    this.direct = direct;
  }

  /** Lists the nodes once, and all common types with one other request. Any other command goes to the cluster. */
  readonly kubectl: Kubectl = async (...args) => {
    const [, type = ""] = wholeList.exec(args.join(" ")) ?? [];
    if (type === "nodes") return this.nodeList();
    const wanted = commonTypes.get(type);
    if (!wanted) return this.direct(...args);
    this.common ??= this.listTogether([...commonTypes.keys()]);
    const all = await this.common;
    const failure = this.missing.get(type);
    if (failure) throw errorBehind(failure);
    // If the common request has failed, each check asks for its own type, so that one broken type hides no other.
    return all ? JSON.stringify({ items: all.filter(({ kind }) => kind === wanted) }) : this.direct(...args);
  };

  /** Returns the list of nodes as JSON. */
  nodeList(): Promise<string> {
    this.nodes ??= this.direct("get", "nodes", "-o", "json");
    return this.nodes;
  }

  /** Returns the machine configuration that the node at an address has already sent, or else reads it. */
  async machineConfiguration(address: string, read: () => Promise<string>): Promise<string> {
    const configuration = this.configurations.get(address) ?? (await read());
    this.configurations.set(address, configuration);
    return configuration;
  }

  /** Returns undefined on failure. kubectl stops at the first missing CRD, so this retries without that type. */
  private async listTogether(types: string[]): Promise<ApiObject[] | undefined> {
    const list = await observe(() => listObjects<ApiObject>(this.direct, types.join(","), "--all-namespaces"));
    if (list.isKnown) return list.value;
    const plural = missingType(list.reason);
    const type = types.find((each) => each === `${plural}.${gatewayGroup}`);
    if (!type) return undefined;
    this.missing.set(type, list);
    return this.listTogether(types.filter((each) => each !== type));
  }
}
