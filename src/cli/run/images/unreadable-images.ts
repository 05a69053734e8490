/**
 * The provider treats a boot image as deleted if it cannot list the image's storage, whatever the reason. Each later `up`
 * would then fail to create the image until the storage is back, so a refresh skips such images.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Read`).
 */
import { hostGroups } from "../../../config/host-groups.ts";
import type { SharedConfig } from "../../../config/index.ts";
import { imageStorageOf } from "../../../config/shared.ts";
import { messageOf } from "../../../model/message.ts";
import { types } from "../../../model/resource-types.ts";
import { isSilence } from "../../../proxmox/connection.ts";
import { hostOf } from "../../../proxmox/stored-groups.ts";
import { type ListedHost, readInventory } from "../../../proxmox/vms/vm-inventory.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { proxmoxOf } from "../../engine/proxmox.ts";
import { resourcesOf } from "../../state/format.ts";
import type { StackRun } from "../stack-run.ts";

const fileTypes: string[] = [types.uploadedFile, types.downloadedFile];

/** Excludes these images from the refresh of a run, and warns about them. */
export async function excludeUnreadableImages(run: StackRun, stack: EngineStack): Promise<void> {
  const { selection, request } = run.context;
  const found = await findUnreadableImages(stack, selection.files.shared.proxmox, request.verb === "preview");
  if (!found) return;
  run.unreadable = found;
  run.outcome.warnings.push(...new Set(found.warnings.map(({ text }) => text)));
}

/**
 * Returns the images that a refresh must skip; undefined if there are none. Two kinds are not skipped, because only a
 * refresh can remove them from the state: those whose host or storage has left the stack file, and those on a broken
 * storage that their host no longer uses.
 * @throws Error if no endpoint can be read
 */
export async function findUnreadableImages(
  stack: EngineStack,
  proxmox: SharedConfig["proxmox"],
  isPreview: boolean,
): Promise<StackRun["unreadable"]> {
  const images = resourcesOf(stack.opened)
    .filter(({ type }) => fileTypes.includes(type))
    .map((each) => ({ urn: each.urn, host: hostOf(each) ?? "", storage: String(each.outputs?.datastoreId) }))
    .filter(({ host, storage }) => proxmox.hosts[host] && proxmox.storages[storage]);
  if (images.length === 0) return undefined;
  const isUsed = (host: string, storage: string) => {
    const group = hostGroups(proxmox).find(({ hosts }) => hosts.includes(host));
    const users = group && proxmox.storages[storage]?.shared ? group.hosts : [host];
    return users.some((each) => imageStorageOf(proxmox, each) === storage);
  };
  const api = await proxmoxOf(stack.engine, stack.name, proxmox);
  const problemOf = async ({ name, status }: ListedHost, storage: string): Promise<string | undefined> => {
    if (status !== "online") return "this host is not online";
    try {
      await api.call("GET", `/nodes/${name}/storage/${storage}/content?content=iso`);
      return undefined;
    } catch (error) {
      // A host is listed as online for some seconds after it has failed, and while only its API is down.
      if (isSilence(error)) return "this host does not answer";
      // The program of a preview sees the state from before the refresh, so it would plan a forgotten image again.
      return isPreview || isUsed(name, storage) ? `${storage} cannot be read: ${messageOf(error)}` : undefined;
    }
  };
  const checks = (await readInventory(api)).hosts.flatMap((host) => {
    const own = images.filter((image) => image.host === host.name);
    return [...Map.groupBy(own, ({ storage }) => storage)].map(async ([storage, stored]) => ({
      host: host.name,
      urns: stored.map(({ urn }) => urn),
      problem: await problemOf(host, storage),
    }));
  });
  const failed = (await Promise.all(checks)).filter(({ problem }) => problem !== undefined);
  if (failed.length === 0) return undefined;
  // A preview excludes resources from its plan too, so it cannot show that `up` would delete them.
  const skipped = isPreview ? "checked for changes" : "refreshed";
  const warnings = failed
    .filter(({ host }) => !proxmox.hosts[host]?.offline)
    .map(({ host, problem }) => ({ host, text: `the boot images on ${host} were not ${skipped}, because ${problem}` }));
  return { urns: failed.flatMap(({ urns }) => urns), warnings };
}
