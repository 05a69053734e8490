/** Changes to a state with secrets in plain text. Each is stored in one write. */

import { deployedOf } from "../../../../../cli/state/deployed.ts";
import {
  type DeploymentResource,
  type ExportedState,
  resourcesOf,
  storedIn,
  without,
  withResources,
} from "../../../../../cli/state/format.ts";
import { machineSecretsIn } from "../../../../../cli/state/key-edits.ts";
import { asSecret } from "../../../../../cli/state/secrets.ts";
import { valueAt } from "../../../../../config/schema-tree.ts";
import { types } from "../../../../../model/resource-types.ts";
import { revealed } from "../../../../../model/secret-marks.ts";
import { chainOf, stackOf, urnOf } from "../../../../../model/urn.ts";
import { identityIn } from "../../../../../operations/snapshots/identity.ts";
import { type EarlierKeys, earlierKeysIn, earlierKeysName } from "../../../operations/earlier-keys.ts";
import { dated } from "../../recovery-file/versions.ts";

const credentials = ["talosconfig", "kubeconfig", "snapshotPassword", "backupPassword"];
const holders: readonly string[] = [types.stack, types.deletionGuard, types.talosCluster];

/** Notes that the machines are being deleted. */
export function withDeletion(state: ExportedState): ExportedState {
  return withRecord(state, { ...recordIn(state), step: "deleting", time: new Date().toISOString() });
}

/**
 * Replaces the cluster's secrets with the password of its backups, so that the next `up` creates new ones. Downstream
 * clusters get new keys too. A state that has been through this stays as it is.
 */
export function withoutKeys(state: ExportedState): ExportedState {
  const { passwords, step } = recordIn(state);
  if (step === "building") return state;
  const resources = resourcesOf(state);
  const { password } = identityIn(machineSecretsIn(storedIn(state)), "the state");
  const isKey = ({ type, urn, inputs }: DeploymentResource): boolean =>
    (type === types.secrets && chainOf(urn).at(-2) === types.talosCluster) ||
    type === types.rotation ||
    (type === types.localCommand && valueAt(revealed(inputs ?? {}), ["environment", "ORRERY_KEYS_OF"]) !== undefined);
  const rest = without(
    state,
    resources.filter(isKey).map(({ urn }) => urn),
  );
  return withRecord(withResources(rest, resourcesOf(rest).map(withoutCredentials)), {
    passwords: [...passwords, password],
    firstTalos: deployedOf(state).firstTalos,
    step: "building",
    time: new Date().toISOString(),
  });
}

export function withRenewalFinished(state: ExportedState): ExportedState {
  const { step: _, ...record } = recordIn(state);
  return withRecord(state, record);
}

function recordIn(state: ExportedState): EarlierKeys {
  return revealed(earlierKeysIn(storedIn(state)) ?? { passwords: [], time: "" });
}

function withRecord(state: ExportedState, record: EarlierKeys): ExportedState {
  const resources = resourcesOf(state);
  const parent = resources.find(({ type }) => type === types.stack)?.urn ?? "";
  const urn = urnOf(stackOf(parent), [types.earlierKeys], earlierKeysName);
  const outputs = { ...record, passwords: asSecret(record.passwords) };
  const others = resources.filter(({ type }) => type !== types.earlierKeys);
  return dated(withResources(state, [...others, { urn, custom: false, type: types.earlierKeys, parent, outputs }]));
}

function withoutCredentials(resource: DeploymentResource): DeploymentResource {
  if (!holders.includes(resource.type) || !resource.outputs) return resource;
  const outputs = Object.entries(resource.outputs).filter(([name]) => !credentials.includes(name));
  return { ...resource, outputs: Object.fromEntries(outputs) };
}
