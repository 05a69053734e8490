/**
 * Pulumi hooks that wait until a terminating namespace is gone, and then create it again. This is needed when an
 * interrupted run has deleted a namespace, and the user has added it again. The API server accepts changes to such a
 * namespace, but rejects new objects in it and still deletes it. Pulumi keeps a resource in the state if its deletion
 * was interrupted, so it would not create the namespace again.
 */

import type * as pulumi from "@pulumi/pulumi";
import { cli } from "../../config/command-name.ts";
import { explained } from "../../model/message.ts";
import { type Kubectl, listObjects, watch, watchSeconds } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { sendObject } from "../clients/write-objects.ts";
import { hookLog, resourceHook, whenKnown } from "../hooks/hooks.ts";

const timeoutSeconds = 600;

/** Field manager of Pulumi's Kubernetes provider, so that it can later take over a namespace that is created here. */
const provider = "--field-manager=pulumi-kubernetes";

export interface NamespaceHooks {
  /** For a namespace. Waits until an old one with the same name no longer exists. */
  namespace: pulumi.ResourceHook;
  /** For an object or a Helm release in a namespace, and for a kept namespace. Creates the namespace if it is missing. */
  inside: pulumi.ResourceHook;
}

interface Args {
  /** Labels of the program's namespaces, by name. */
  namespaces: ReadonlyMap<string, Record<string, string>>;
  kubeconfig: pulumi.Output<string>;
  /** Returns an additional namespace that an object needs, if any. */
  alsoNeeded: (object: string) => string | undefined;
}

/** @param name prefix of the hooks' names, unique in the stack */
export function namespaceHooks(name: string, { namespaces, kubeconfig, alsoNeeded }: Args): NamespaceHooks {
  const report = hookLog("info");
  /** Namespaces at the time of the first creation in this run; true for those being deleted. */
  let found: Promise<Map<string, boolean>> | undefined;
  const ready = new Map<string, Promise<void>>();

  /** Waits until an old namespace no longer exists; returns false if it exists and is not being deleted. */
  const vacate = async (namespace: string): Promise<boolean> => {
    const { kubectl } = LiveCluster.at(await whenKnown(kubeconfig));
    found ??= explained("cannot list namespaces", deletionByName(kubectl));
    const deleting = (await found).get(namespace);
    if (!deleting) return deleting === undefined;
    report(`waiting until the old namespace ${namespace} is deleted`);
    await explained(`cannot create namespace ${namespace}`, untilGone(kubectl, namespace));
    return true;
  };
  const restore = async (namespace: string): Promise<void> => {
    if (!(await vacate(namespace))) return;
    const { kubectl } = LiveCluster.at(await whenKnown(kubeconfig));
    const metadata = { name: namespace, labels: namespaces.get(namespace) };
    const object = { apiVersion: "v1", kind: "Namespace", metadata };
    await explained(`cannot create namespace ${namespace}`, sendObject(kubectl, "create", object, provider));
  };

  return {
    namespace: resourceHook(`${name}-old-namespace`, async ({ newInputs }) => {
      const { metadata } = newInputs as Inputs;
      const vacant = vacate(metadata.name).then(() => {});
      ready.set(metadata.name, vacant);
      await vacant;
    }),
    inside: resourceHook(`${name}-live-namespace`, async ({ newInputs }) => {
      const { kind, metadata, namespace = metadata?.namespace, name: release = metadata?.name } = newInputs as Inputs;
      for (const needed of kind === "Namespace" ? [metadata.name] : [namespace, alsoNeeded(release)]) {
        if (needed === undefined || !namespaces.has(needed)) continue;
        if (!ready.has(needed)) ready.set(needed, restore(needed));
        await ready.get(needed);
      }
    }),
  };
}

interface Inputs {
  kind?: string;
  name?: string;
  namespace?: string;
  metadata: { name: string; namespace?: string };
}

async function deletionByName(kubectl: Kubectl): Promise<Map<string, boolean>> {
  type Found = { metadata: { name: string; deletionTimestamp?: string } };
  const found = await listObjects<Found>(kubectl, "namespaces");
  return new Map(found.map(({ metadata }) => [metadata.name, metadata.deletionTimestamp !== undefined]));
}

async function untilGone(kubectl: Kubectl, namespace: string): Promise<void> {
  for (let waited = 0; waited < timeoutSeconds; waited += watchSeconds) {
    if (await watch(kubectl, ["namespace", namespace], "delete")) return;
  }
  throw new Error(
    `the old one is still being deleted after ${timeoutSeconds} seconds; its conditions show the remaining objects: ${cli("kubectl")} get namespace ${namespace} --output yaml`,
  );
}
