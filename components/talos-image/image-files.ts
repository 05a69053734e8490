/**
 * Deletes boot images that are no longer planned, if the stack file sets `retiredImages: remove`. Otherwise they stay,
 * because another site on the same storage may use the same file. Pulumi's Proxmox VE provider would delete any file
 * with that name, even an ISO in a VM's drive, and that VM would no longer start. So the resources always have
 * `retainOnDelete`, which can't change in the run that drops them, and a hook checks and deletes the file.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Delete`).
 */
import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../../src/config/command-name.ts";
import type { SharedConfig } from "../../src/config/index.ts";
import { observe } from "../../src/model/observation.ts";
import { types } from "../../src/model/resource-types.ts";
import { isPartOf, nameOf } from "../../src/model/urn.ts";
import { allowed, refusedIf } from "../../src/model/verdict.ts";
import { afterUp } from "../../src/operations/hooks/after-up.ts";
import { type Guard, guardHook, type Step } from "../../src/operations/hooks/guard-hooks.ts";
import { hookLog, resourceHook, sendReport } from "../../src/operations/hooks/hooks.ts";
import type { ProxmoxApi } from "../../src/proxmox/api.ts";
import { type Client, clientOf } from "../../src/proxmox/group-access.ts";
import { blindSpot, mediaIn, readReferences, usersOf } from "../../src/proxmox/guest-references.ts";
import type { ApiContext } from "../network/api-resources.ts";

type Site = Pick<SharedConfig, "retiredImages"> & { proxmox: Pick<SharedConfig["proxmox"], "storages"> };
type Context = Pick<ApiContext, "state"> & { api: Client };

const fileTypes: string[] = [types.uploadedFile, types.downloadedFile];

/** Returns the sizes in bytes that the files had when Orrery created them, by the names of their resources. */
function recordedSizes({ state }: Pick<Context, "state">): Record<string, number> {
  return Object.assign({}, ...state.ofType(types.talosImage).map(({ outputs }) => outputs.fileSizes));
}

function hasRetainedFiles({ state }: Pick<Context, "state">): boolean {
  return state.ofType(types.talosImage).some(({ outputs }) => outputs.retainsFiles);
}

/**
 * Returns why boot images must not be deleted with their stack. An image that can't be read now is refused later, by
 * its deletion hook.
 */
export async function usedImagesProblems(context: Context, site: Site): Promise<string[]> {
  if (site.retiredImages !== "remove") return [];
  const problems: string[] = [];
  for (const urn of context.state.urns) {
    const problem = await observe(() => problemOf(context, site, urn));
    if (problem.isKnown && problem.value) problems.push(problem.value);
  }
  return problems;
}

function placeOf(outputs: Record<string, unknown> = {}) {
  const [host, storage] = [String(outputs.nodeName), String(outputs.datastoreId)];
  return { host, storage, id: `${storage}:iso/${outputs.fileName}`, path: `/nodes/${host}/storage/${storage}/content` };
}

async function findFile(api: Client, { id, path }: ReturnType<typeof placeOf>) {
  return (await api.call<{ volid: string; size: number }[]>("GET", `${path}?content=iso`)).find(
    ({ volid }) => volid === id,
  );
}

/** Returns why a boot image must not be deleted; undefined if it can, or if `urn` is another kind of resource. */
async function problemOf(context: Context, site: Site, urn: string): Promise<string | undefined> {
  const { type = "", outputs = {} } = context.state.get(urn) ?? {};
  if (!fileTypes.includes(type) || !isPartOf(urn, types.talosImage)) return undefined;
  const size = recordedSizes(context)[nameOf(urn)];
  const { host, storage, id } = placeOf(outputs);
  const api = clientOf(context.api, host);
  const found = await findFile(api, placeOf(outputs));
  if (!found) return undefined;
  const subject = `cannot delete the boot image ${id} on ${host}`;
  if (size !== undefined && found.size !== size)
    return `${subject}, because another file has taken its name (${found.size} bytes instead of ${size}); rename that file first`;
  // Treat a storage that has left the stack file as shared, and so check the VMs of all hosts.
  const isShared = site.proxmox.storages[storage]?.shared !== false;
  const references = await readReferences(api, mediaIn, (guest) => guest.isVm && (isShared || guest.host === host));
  const users = usersOf(references, id);
  if (users.length > 0)
    return `${subject}, because it is in a drive of ${users.join(", ")}; eject it or give them a copy first`;
  const unknown = blindSpot(references);
  if (unknown) return `${subject}, because its users are unknown: ${unknown}`;
  const path = `/storage/${storage}`;
  const granted = await api.call<Record<string, object>>("GET", `/access/permissions?path=${path}`);
  if ("Datastore.Allocate" in (granted[path] ?? {})) return undefined;
  return `${subject}, because the token lacks Datastore.Allocate on ${path}, which also allows reading and pruning the backups there; delete the file in Proxmox VE, or set \`retiredImages: remove\` and run the script of \`${orrery("tokens")}\``;
}

/**
 * Provides the hooks that delete boot images. The images' resources must have `retainOnDelete`. Create an instance in
 * every run of the stack `shared`: Pulumi needs its hooks to delete a file that is no longer planned.
 */
export class ImageFiles {
  readonly hooks: pulumi.ResourceHookBinding;
  private readonly recorded: Record<string, number>;
  private readonly isRetained: boolean;
  private readonly planned = new Set<string>();
  private readonly created = new Set<string>();

  /** @param apiOf returns the client for a host, which can have left the stack file with its endpoint */
  constructor(context: ApiContext, site: Site, apiOf: (host: string) => Client & Pick<ProxmoxApi, "run">) {
    this.recorded = recordedSizes(context);
    this.isRetained = hasRetainedFiles(context);
    // If the resource is only replaced, its file stays in use and must not be deleted.
    const isReplaced = ({ name }: Step): boolean => this.planned.has(name) && !context.deployed.isDestroyed;
    const guard: Guard = async (step) => {
      if (isReplaced(step)) return allowed;
      const { urn, oldOutputs } = step;
      const api = apiOf(String(oldOutputs?.nodeName));
      return refusedIf(await problemOf({ ...context, api }, site, urn));
    };
    const removes = site.retiredImages === "remove";
    // Also check before the first change if the stored resources lack `retainOnDelete`, because the provider then
    // deletes the file itself, with or without this hook.
    const used = guardHook("boot-images", "used-boot-image", guard);
    if (removes || !this.isRetained) context.deployed.preflight?.beforeDeletions(guard);
    const [info, isPreview] = [hookLog("info"), pulumi.runtime.isDryRun()];
    const remove = async (step: Step): Promise<void> => {
      if (isReplaced(step)) return;
      const place = placeOf(step.oldOutputs);
      if (!removes) return info(`the boot image ${place.id} stays on ${place.host}, where other sites can use it`);
      await used.callback(step as pulumi.ResourceHookArgs);
      const api = apiOf(place.host);
      if (!isPreview && (await findFile(api, place)))
        await api.run("DELETE", `${place.path}/${encodeURIComponent(place.id)}`);
    };
    const note = resourceHook("new-boot-image", ({ name }) => void this.created.add(name));
    this.hooks = {
      afterCreate: [note],
      beforeDelete: [resourceHook("retired-boot-image", remove, { onDryRun: true })],
    };
  }

  /**
   * Returns the outputs of a `TalosImage` that record its files.
   * @param sizes that the provider reports, by resource name. A refresh overwrites them, so a size that was recorded
   * earlier takes precedence
   */
  outputs(sizes: ReadonlyMap<string, pulumi.Output<number>>): pulumi.Inputs {
    const entries = [...sizes].map(([name, reported]) => {
      this.planned.add(name);
      const recorded = this.recorded[name];
      const size = reported.apply((value) => (this.created.has(name) ? value : (recorded ?? value)) || undefined);
      return [name, pulumi.recover(size, () => recorded)];
    });
    if (entries.length === 0) return {};
    // Pulumi shows no change for new resource options, so tell `orrery up` not to end after its preview.
    if (!this.isRetained) sendReport({ kind: "outdated-records" });
    return { fileSizes: afterUp(Object.fromEntries(entries)), retainsFiles: true };
  }
}
