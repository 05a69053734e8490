/**
 * Finds the Services that can take each other's addresses when a range is edited. Cilium frees all addresses of that
 * range, and older versions assign them again in the wrong order. Pure functions.
 * Source: github.com/cilium/cilium: operator/pkg/lbipam/lbipam.go (`revalidateAllServices`) in v1.19.11 and v1.20.5;
 * issues 40358, 41458 and 43131.
 */

import { isDeepStrictEqual } from "node:util";
import { compareVersions } from "../../../config/compatibility.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { Finding } from "../../../model/findings.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { placeOf } from "../../../operations/observed/gitops-objects.ts";
import { addressAnnotation, poolRule, requestedAddresses } from "../../../operations/references/addresses.ts";
import type { Delivered, PlatformChange } from "./deliveries.ts";
import { shownUsers } from "./findings.ts";

interface EditedPool {
  /** The deployed pool, with only the blocks that the change edits or removes. */
  freed: KubernetesObject;
  planned: KubernetesObject;
  version: string;
}

/**
 * The first Cilium version that lets Services keep their addresses before it assigns addresses to Services without one.
 */
const keepsWhenWidened = "1.18.2";
/** The first Cilium version that also does this before it reassigns Services whose address has left the pool. */
const keepsWhenNarrowed = "1.20.0";

export function editedPools({ before, after }: PlatformChange): EditedPool[] {
  const version = after.find(({ name }) => name === "cilium")?.version;
  if (!version || compareVersions(version, keepsWhenNarrowed) >= 0) return [];
  return poolsOf(before).flatMap((old) => {
    const planned = poolsOf(after).find(({ metadata }) => metadata.name === old.metadata.name);
    if (!planned || (compareVersions(version, keepsWhenWidened) >= 0 && !poolRule.narrows(old, planned))) return [];
    const blocks = blocksOf(old).filter((block) => !blocksOf(planned).some((each) => isDeepStrictEqual(block, each)));
    return blocks.length > 0 ? { freed: { ...old, spec: { ...Object(old.spec), blocks } }, planned, version } : [];
  });
}

export function judgeReassignment(
  { freed, planned, version }: EditedPool,
  services: readonly KubernetesObject[],
  cluster: string | undefined,
): Finding[] {
  const isLostWith = (service: KubernetesObject, ...providers: KubernetesObject[]): boolean =>
    poolRule.lossOf(service, freed, { providers, namespaces: [] }) !== undefined;
  const affected = services.filter((each) => isLostWith(each));
  const staying = affected.filter((each) => !isLostWith(each, planned));
  const movesAll = compareVersions(version, keepsWhenWidened) < 0;
  // Services that request no fixed address get the first free one, even if a pinned Service has had it until now.
  const moving = affected.filter(
    (each) => requestedAddresses(each).length === 0 && (movesAll || !staying.includes(each)),
  );
  if (staying.length === 0 || moving.length === 0) return [];
  const list = joinTruncated(moving.map((each) => `Service ${placeOf(each)}`).sort(), shownUsers);
  const pool = `the ${freed.kind} ${freed.metadata.name}${cluster ? ` in downstream cluster ${cluster}` : ""}`;
  const text = `if you change ${pool}, Cilium ${version} can give another address to ${list}, even that of another Service; first pin each of them inside the new range, with the annotation ${addressAnnotation} or with gateway.address`;
  return [{ kind: "warning", text }];
}

function poolsOf(addons: readonly Delivered[]): KubernetesObject[] {
  return addons.flatMap(({ objects }) => objects).filter(({ kind }) => kind === "CiliumLoadBalancerIPPool");
}

function blocksOf({ spec }: KubernetesObject): unknown[] {
  return (valueAt(spec, ["blocks"]) ?? []) as unknown[];
}
