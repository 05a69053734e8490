/**
 * Runs a stack in a test with Pulumi's mocks. The stack counts as new, and no running system is queried, even if the
 * environment has credentials. Nothing is downloaded or written.
 */

import * as pulumi from "@pulumi/pulumi";
import type { ApiContext } from "../../components/network/api-resources.ts";
import { hostGroups } from "../config/host-groups.ts";
import { type SharedConfig, type StackFiles, usesProxmox } from "../config/index.ts";
import type { Located } from "../model/observed.ts";
import { StoredResources } from "../model/stored-resources.ts";
import { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { knownValue } from "../operations/hooks/after-up.ts";
import { OwnVms } from "../operations/nodes/vms/own-vms.ts";
import { ProxmoxApi } from "../proxmox/api.ts";
import { Leftovers } from "../proxmox/leftovers.ts";
import { nameGroups, suffixOf } from "../proxmox/stored-groups.ts";
import { siteDefaults } from "./charts/kept-defaults.ts";
import type { CheckedPlan } from "./cluster/checked-plan.ts";
import { composeCluster } from "./cluster/composition.ts";
import { clusterOutputs } from "./cluster/outputs.ts";
import { Protection } from "./cluster/protection.ts";
import { ConditionGuard } from "./guards/condition-guard.ts";
import type { Mode } from "./mode.ts";
import type { Compose, Outputs, ProgramOptions } from "./options.ts";
import { planCluster } from "./plan/plan.ts";
import { expectedSecrets } from "./plan/secrets.ts";
import type { ConnectedGroup } from "./proxmox-groups.ts";
import { groupProvider } from "./proxmox-provider.ts";
import { deployedIn } from "./read/deployed.ts";
import { placeholderStart } from "./read/program-config.ts";
import { readSecrets } from "./read/read-secrets.ts";
import { readShared, sharedReference } from "./read/shared-facts.ts";
import { publishedImages } from "./shared/published-images.ts";

export function mockedHosts(config: SharedConfig): { groups: ConnectedGroup[]; apiContext: ApiContext } {
  const api = new ProxmoxApi(config.proxmox, () => Promise.reject(new Error("mocks have no Proxmox VE")));
  return { groups: groupsOf(config), apiContext: { api, state: StoredResources.none, deployed: new DeployedStack() } };
}

export async function mockedCluster(
  stack: string,
  files: StackFiles,
  options: ProgramOptions,
  compose: Compose,
): Promise<Outputs> {
  const { groups, apiContext } = mockedHosts(files.shared);
  const reference = sharedReference();
  const { releases, sdn } = files.shared;
  const ofFile = { releases, images: publishedImages(files.shared, []), sdn: sdn && { zone: sdn.zone, mtu: sdn.mtu } };
  const published = (await knownValue(reference.outputs))
    ? await readShared(ofFile, reference)
    : { ...ofFile, defaults: siteDefaults() };
  const deployed: Located = {
    ...deployedIn(StoredResources.none),
    unavailableHosts: new Map(),
    offlineHosts: [],
    isLocated: true,
  };
  const planned = planCluster(stack, files, { published, groups, deployed, guests: [] });
  const expected = expectedSecrets(planned);
  const placeholders = expected.map(({ configKey }) => [configKey, pulumi.secret(placeholderStart + configKey)]);
  const mode: Mode = { kind: "up" };
  const plan: CheckedPlan = {
    ...planned,
    folder: options.folder,
    own: options.own,
    mode,
    caller: {},
    destroying: false,
    builds: {},
    deployed,
    published,
    groups,
    providers: groups[0] ? { proxmoxve: groups[0].provider } : {},
    apiContext,
    deployedStack: apiContext.deployed,
    leftovers: new Leftovers([], apiContext.api, () => {}),
    ownVms: new OwnVms(apiContext.api, deployed, []),
    ruleLists: undefined,
    deployment: undefined,
    checkComposed: undefined,
    conditions: new ConditionGuard(stack, StoredResources.none, mode),
    protection: new Protection(stack, planned.config.protect, options),
    secrets: readSecrets(expected, stack, Object.fromEntries(placeholders)),
  };
  const composed = await composeCluster(plan, { available: published, reference }, compose);
  options.own?.onRegistered();
  return clusterOutputs(plan, composed);
}

function groupsOf(config: SharedConfig): ConnectedGroup[] {
  const named = usesProxmox(config) ? nameGroups(hostGroups(config.proxmox), []) : [];
  return named.map((group) => ({
    hosts: group.hosts,
    suffix: suffixOf(group),
    provider: groupProvider(config, group),
  }));
}
