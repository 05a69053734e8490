/**
 * The provider names an object or a Helm release without a name after its resource, with a random suffix.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/metadata/naming.go.
 */
import { randomBytes } from "node:crypto";
import { isRecord, type Properties } from "../protocol/properties.ts";
import type { CheckContext } from "../protocol/provider.ts";
import type { Yaml } from "../talos/interface.ts";

const annotation = "pulumi.com/autonamed";

export function automaticName(urn: string): string {
  return `${urn.split("::").slice(3).join("::")}-${randomBytes(4).toString("hex")}`;
}

export function isAutonamed({ metadata }: Yaml): boolean {
  return metadata?.annotations?.[annotation] === "true";
}

/**
 * Returns the inputs of an object with a name. It keeps its automatic name until it is replaced.
 * @throws Error if the API server should generate the name
 */
export function withName(news: Properties, { urn, olds }: CheckContext): Properties {
  const { metadata = {} } = news;
  if (!isRecord(metadata) || metadata.name) return news;
  if (metadata.generateName) {
    throw new Error("the `.metadata.generateName` field is not supported in Server-Side Apply mode");
  }
  const isNew = Object.keys(olds).length === 0;
  if (!isNew && !isAutonamed(olds)) return news;
  const name = isNew ? automaticName(urn) : (olds.metadata as Yaml).name;
  const annotations = { ...(isRecord(metadata.annotations) && metadata.annotations), [annotation]: "true" };
  return { ...news, metadata: { ...metadata, name, annotations } };
}
