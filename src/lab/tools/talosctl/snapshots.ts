/** Snapshots of etcd in the lab: text with the cluster's objects, which ends with its SHA-256 like a real snapshot. */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { mainDocumentOf } from "../../../talos/config/configuration-diff.ts";
import { pluralOf } from "../../kubernetes/kinds.ts";
import type { TalosApi } from "../../talos/api.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { Machine } from "../../talos/state.ts";
import { notSimulated, type ToolCall, ToolFailure, type ToolResult } from "../tool.ts";
import { explain } from "./client.ts";

const database = "/var/lib/etcd/member/snap/db";

export function saveSnapshot(api: TalosApi, machine: Machine, path: string | undefined): ToolResult {
  if (path === undefined) throw new ToolFailure("accepts 1 arg(s), received 0");
  const { clusterName } = api.etcdOf(machine);
  api.world.record("etcd.snapshot", clusterName);
  const content = databaseOf(api, machine);
  const bytes = Buffer.concat([content, createHash("sha256").update(content).digest()]);
  return {
    stdout: `etcd snapshot saved to "${path}"\n`,
    stderr: "",
    code: 0,
    binaryFiles: { [path]: bytes.toString("base64") },
  };
}

/** Copies the database into a folder. It has no checksum. */
export function copyDatabase(api: TalosApi, machine: Machine, [source, folder = ""]: string[]): ToolResult {
  if (source !== database) throw notSimulated(`talosctl copy ${source}`);
  if (!machine.etcd) throw new ToolFailure(`error copying: lstat ${database}: no such file or directory`);
  return {
    stdout: "",
    stderr: "",
    code: 0,
    binaryFiles: { [join(folder, "db")]: databaseOf(api, machine).toString("base64") },
  };
}

/** Like Talos, it accepts the snapshot of any cluster. */
export function recover(api: TalosApi, machine: Machine, call: ToolCall, path: string): string {
  const text = call.files[path];
  if (text === undefined) throw new ToolFailure(`stat ${path}: no such file or directory`);
  if (!text.startsWith('{"etcd":')) throw new ToolFailure("invalid database");
  const { kubernetes } = JSON.parse(text.slice(0, text.indexOf("\n")));
  explain("error executing bootstrap", () => api.bootstrap(machine));
  const { clusterId = "", nodeName = "" } = machine.active ?? {};
  for (const [value] of text.slice(text.indexOf("\n")).matchAll(/\{"apiVersion":"cluster\.x-k8s\.io[^\n]*/g)) {
    const { metadata, ...rest } = JSON.parse(value);
    const { managedFields: _, ...kept } = metadata;
    kubernetes.objects[`Cluster.cluster.x-k8s.io/${kept.namespace}/${kept.name}`] = { ...rest, metadata: kept };
  }
  if (kubernetes) clustersOf(api)[clusterId] = kubernetes;
  api.world.record("etcd.restore", nodeName);
  return `recovering from snapshot "${path}"\n`;
}

/** Counts the objects of a snapshot by their kinds, in place of the real etcd, which cannot read it. */
export function countInSnapshot(file: string): { objects: number; kinds: Record<string, number> } {
  const [content = ""] = readFileSync(file, "utf8").split("\n", 1);
  const objects = Object.values<KubernetesObject>(JSON.parse(content).kubernetes?.objects ?? {});
  const kinds: Record<string, number> = {};
  for (const { kind } of objects) kinds[pluralOf(kind)] = (kinds[pluralOf(kind)] ?? 0) + 1;
  return { objects: objects.length, kinds };
}

function databaseOf(api: TalosApi, machine: Machine): Buffer {
  const { clusterId = "", clusterName } = machine.active ?? {};
  const { token = "" } = mainDocumentOf(api.activeConfiguration(machine) ?? "").cluster as { token?: string };
  const content = {
    etcd: machine.etcd?.etcdId,
    cluster: clusterName,
    takenAtMs: api.world.clock.nowMs,
    keys: [`/registry/secrets/kube-system/bootstrap-token-${token.split(".")[0]}`],
    kubernetes: clustersOf(api)[clusterId],
  };
  const clusters = Object.entries(content.kubernetes?.objects ?? {}).filter(([key]) =>
    key.startsWith("Cluster.cluster.x-k8s.io/"),
  );
  return Buffer.concat([
    Buffer.from(`${JSON.stringify(content)}\n`),
    ...clusters.map(([, object]) => keyValueOf(object)),
  ]);
}

/** Returns a `Cluster` as etcd stores it, because a restore edits these. Source: etcd, api/mvccpb/kv.proto. */
function keyValueOf({ apiVersion, metadata, ...rest }: KubernetesObject): Buffer {
  const fieldsV1 = { "f:status": { "f:conditions": {}, "f:phase": {} } };
  const managedFields = [{ apiVersion, manager: "manager", operation: "Update", subresource: "status", fieldsV1 }];
  const value = Buffer.from(JSON.stringify({ apiVersion, ...rest, metadata: { ...metadata, managedFields } }));
  const key = `/registry/cluster.x-k8s.io/clusters/${metadata.namespace}/${metadata.name}`;
  const length = [0x80 + (value.length % 0x80), value.length >> 7];
  return Buffer.concat([
    Buffer.from(key),
    Buffer.from([0x10, 1, 0x18, 1, 0x20, 1, 0x2a, ...length]),
    value,
    Buffer.from("\n"),
  ]);
}

function clustersOf({ world }: TalosApi) {
  return world.part("kubernetes", () => ({ clusters: {} })).clusters;
}
