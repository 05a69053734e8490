/** Links an object that waits for a Secret to the object whose controller writes it. Pure functions. */
import { valueAt } from "../../../config/schema-tree.ts";
import { isCertificate } from "./certificates.ts";
import type { ObjectName, SeenObject } from "./types.ts";

/** Matches the messages of Envoy Gateway and Kubernetes about a missing Secret. */
const missing =
  /\bSecret (?<namespace>[\w-]+)\/(?<name>[\w.-]+) does not exist|\b[Ss]ecrets? "(?<name>[\w.-]+)" not found/;

/** Returns the Certificate or ExternalSecret that should write the missing Secret in an object's reason. */
export function secretWriter(reason: string, waiting: ObjectName, all: readonly SeenObject[]): SeenObject | undefined {
  const { name, namespace = waiting.metadata.namespace } = missing.exec(reason)?.groups ?? {};
  if (!name) return undefined;
  return all.find((each) => each.metadata.namespace === namespace && secretOf(each) === name);
}

function secretOf(object: SeenObject): unknown {
  if (isCertificate(object)) return valueAt(object, ["spec", "secretName"]);
  if (object.kind !== "ExternalSecret") return undefined;
  return valueAt(object, ["spec", "target", "name"]) ?? object.metadata.name;
}
