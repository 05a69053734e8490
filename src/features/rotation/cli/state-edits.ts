/** Changes that a rotation makes to a state with secrets in plain text: its record, and the new authority. */

import type { Bag, DeploymentResource } from "../../../cli/state/format.ts";
import { edited } from "../../../cli/state/key-edits.ts";
import { asSecret } from "../../../cli/state/secrets.ts";
import { isOfFamily, types } from "../../../model/resource-types.ts";
import { revealed } from "../../../model/secret-marks.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { nameOf, stackOf, urnOf } from "../../../model/urn.ts";
import type { RotationRecord } from "../../../operations/certificates/rotation-record.ts";
import { sha256 } from "../../../util/checksums.ts";
import { type Change, configurationAfter } from "../operations/authority-changes.ts";

export function recordIn(resources: StoredResources): RotationRecord | undefined {
  const found = resources.outputsOf(types.rotation);
  return found && revealed<RotationRecord>(found);
}

/** Sets or removes the record. It has no parent, so that a destroy deletes it last. */
export function withRecord(resources: DeploymentResource[], record?: RotationRecord): DeploymentResource[] {
  const others = resources.filter(({ type }) => type !== types.rotation);
  if (!record) return others;
  const urn = urnOf(stackOf(resources[0]?.urn ?? ""), [types.rotation], "rotation");
  const outputs = { ...record, authority: asSecret(record.authority) };
  return [...others, { urn, custom: false, type: types.rotation, outputs }];
}

/**
 * Returns a resource as if it had been created with the new authority.
 * @param leftOut nodes that still have the old one
 */
export function withAuthority(resource: DeploymentResource, change: Change, leftOut: string[]) {
  const { type, urn } = resource;
  const { api, old, next } = change;
  const isLeftOut = type === types.configurationApply && leftOut.includes(nameOf(urn));
  if (!isOfFamily(type, "talosMachine") || isLeftOut) return resource;
  const replace = (text: string) => text.replaceAll(old.crt, next.crt).replaceAll(old.key, next.key);
  const applied = revealed<Bag>(resource.inputs ?? {}).machineConfigurationInputWo;
  const replaced = new Map<string, string>();
  if (typeof applied === "string") {
    // This document of Talos 1.14 has the authority as indented PEM instead of base64.
    const hasPem = api === "kubernetes" && /^kind: KubeAPIServerCAConfig$/m.test(applied);
    const rotated = replace(hasPem ? configurationAfter("drop", applied, change) : applied);
    replaced.set(applied, rotated).set(sha256(applied), sha256(rotated));
  }
  return edited(resource, (value) =>
    typeof value === "string" ? (replaced.get(value) ?? replace(value)) : value,
  ) as DeploymentResource;
}
