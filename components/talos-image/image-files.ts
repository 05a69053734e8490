/**
 * Guards the deletion of boot images. The provider deletes whichever file has the name, and Proxmox VE does so even if a
 * VM has it in a drive and then no longer starts.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Delete`).
 */
import * as pulumi from "@pulumi/pulumi";
import type { SharedConfig } from "../../config/index.ts";
import { type Client, clientOf } from "../../machines/proxmox/group-access.ts";
import { blindSpot, mediaIn, readReferences, usersOf } from "../../machines/proxmox/guest-references.ts";
import { types } from "../../model/resource-types.ts";
import { isPartOf, nameOf } from "../../model/urn.ts";
import { allowed, refusedIf } from "../../model/verdict.ts";
import { afterUp } from "../../operations/hooks/after-up.ts";
import { type Guard, guardHook } from "../../operations/hooks/guard-hooks.ts";
import { resourceHook } from "../../operations/hooks/hooks.ts";
import { observe } from "../../operations/observed/observation.ts";
import type { ApiContext } from "../network/api-resources.ts";

type Site = Pick<SharedConfig["proxmox"], "storages">;
type Context = Pick<ApiContext, "state"> & { api: Client };

const fileTypes: string[] = [types.uploadedFile, types.downloadedFile];

/** Returns the sizes in bytes that the files had when Orrery created them, by the names of their resources. */
function recordedSizes({ state }: Pick<Context, "state">): Record<string, number> {
  const images = Object.values(state).filter(({ type }) => type === types.talosImage);
  return Object.assign({}, ...images.map(({ outputs }) => outputs.fileSizes));
}

/** Returns why boot images must not be deleted with their stack. One that cannot be read is refused at its step. */
export async function usedImagesProblems(context: Context, site: Site): Promise<string[]> {
  const problems: string[] = [];
  for (const urn of Object.keys(context.state)) {
    const problem = await observe(() => problemOf(context, site, urn));
    if (problem.isKnown && problem.value) problems.push(problem.value);
  }
  return problems;
}

/** @param urn of any resource in the state */
async function problemOf(context: Context, site: Site, urn: string): Promise<string | undefined> {
  const { type = "", outputs = {} } = context.state[urn] ?? {};
  if (!fileTypes.includes(type) || !isPartOf(urn, types.talosImage)) return undefined;
  const size = recordedSizes(context)[nameOf(urn)];
  const [host, storage] = [String(outputs.nodeName), String(outputs.datastoreId)];
  const api = clientOf(context.api, host);
  const id = `${storage}:iso/${outputs.fileName}`;
  const path = `/nodes/${host}/storage/${storage}/content?content=iso`;
  const found = (await api.call<{ volid: string; size: number }[]>("GET", path)).find(({ volid }) => volid === id);
  if (!found) return undefined;
  const subject = `cannot delete the boot image ${id} on ${host}`;
  if (size !== undefined && found.size !== size)
    return `${subject}, because another file has taken its name (${found.size} bytes instead of ${size}); rename that file first`;
  // A storage that has left the stack file can be a shared one.
  const isShared = site.storages[storage]?.shared !== false;
  const references = await readReferences(api, mediaIn, (guest) => guest.isVm && (isShared || guest.host === host));
  const users = usersOf(references, id);
  if (users.length > 0)
    return `${subject}, because it is in a drive of ${users.join(", ")}; eject it or give them a copy first`;
  const unknown = blindSpot(references);
  return unknown && `${subject}, because its users are unknown: ${unknown}`;
}

/**
 * Provides the hooks that guard the deletion of boot images.
 * Create it in every run of the stack `shared`: the engine needs its hooks to delete a file that is no longer planned.
 */
export class ImageFiles {
  readonly hooks: pulumi.ResourceHookBinding;
  private readonly recorded: Record<string, number>;
  private readonly planned = new Set<string>();
  private readonly created = new Set<string>();

  /** @param apiOf returns the client for a host, which can have left the stack file with its endpoint */
  constructor(context: ApiContext, site: Site, apiOf: (host: string) => Client) {
    this.recorded = recordedSizes(context);
    const guard: Guard = async ({ urn, name, oldOutputs }) => {
      // A replaced file comes back.
      if (this.planned.has(name) && !context.deployed.isDestroyed) return allowed;
      const api = apiOf(String(oldOutputs?.nodeName));
      return refusedIf(await problemOf({ ...context, api }, site, urn));
    };
    // The files of earlier releases have no hook in the state.
    context.deployed.preflight?.beforeDeletions(guard);
    const note = resourceHook("new-boot-image", ({ name }) => void this.created.add(name));
    this.hooks = { afterCreate: [note], beforeDelete: [guardHook("boot-images", "used-boot-image", guard)] };
  }

  /**
   * Returns the outputs of a `TalosImage` that record its files.
   * @param sizes that the provider reports, by resource name. A refresh overwrites them, so a record wins
   */
  outputs(sizes: ReadonlyMap<string, pulumi.Output<number>>): pulumi.Inputs {
    const entries = [...sizes].map(([name, reported]) => {
      this.planned.add(name);
      const recorded = this.recorded[name];
      const size = reported.apply((value) => (this.created.has(name) ? value : (recorded ?? value)) || undefined);
      return [name, pulumi.recover(size, () => recorded)];
    });
    return entries.length > 0 ? { fileSizes: afterUp(Object.fromEntries(entries)) } : {};
  }
}
