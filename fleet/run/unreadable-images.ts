/**
 * The provider treats a boot image as deleted if it cannot list the image's storage, whatever the reason. Each later `up`
 * would then fail to create the image until the storage is back, so a refresh skips such images.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Read`).
 */
import { imageStorageOf } from "../../config/shared.ts";
import { messageOf } from "../../facts/message.ts";
import { types } from "../../facts/resource-types.ts";
import { isSilence } from "../../machines/proxmox/connection.ts";
import { hostOf } from "../../machines/proxmox/stored-groups.ts";
import { type ListedHost, readInventory } from "../../machines/proxmox/vm-inventory.ts";
import { proxmoxOf } from "../access/proxmox.ts";
import type { EngineStack } from "../engine/engine.ts";
import { resourcesOf } from "../state/format.ts";
import type { StackRun } from "./stack-run.ts";

const fileTypes: string[] = [types.uploadedFile, types.downloadedFile];

/**
 * Excludes these images from the refresh of a run, and warns about them. An image on a storage that the stack file no longer
 * uses for its host is not excluded: no `up` creates it again, and only a refresh can remove it from the state.
 * @throws Error if no endpoint can be read
 */
export async function excludeUnreadableImages(run: StackRun, stack: EngineStack): Promise<void> {
  const { proxmox } = run.fleet.selection.files.shared;
  const files = resourcesOf(stack.opened).filter(({ type }) => fileTypes.includes(type));
  const imagesOn = (host: string) =>
    files.filter((each) => hostOf(each) === host && each.outputs?.datastoreId === imageStorageOf(proxmox, host));
  const owners = Object.keys(proxmox.hosts).filter((host) => imagesOn(host).length > 0);
  if (owners.length === 0) return;
  const api = await proxmoxOf(stack.engine, stack.name, proxmox);
  const problemOf = async ({ name, status }: ListedHost): Promise<string | undefined> => {
    if (status !== "online") return "this host is not online";
    const storage = imageStorageOf(proxmox, name);
    // A host is listed as online for some seconds after it has failed, and while only its API is down.
    return api.call("GET", `/nodes/${name}/storage/${storage}/content?content=iso`).then(
      () => undefined,
      (error) => (isSilence(error) ? "this host does not answer" : `${storage} cannot be read: ${messageOf(error)}`),
    );
  };
  const hosts = (await readInventory(api)).hosts.filter(({ name }) => owners.includes(name));
  const checked = await Promise.all(hosts.map(async (host) => ({ host: host.name, problem: await problemOf(host) })));
  const failed = checked.filter(({ problem }) => problem !== undefined);
  if (failed.length === 0) return;
  // A preview excludes resources from its plan too, so it cannot show that `up` would delete them.
  const skipped = run.fleet.request.verb === "preview" ? "checked for changes" : "refreshed";
  run.unreadable = {
    urns: failed.flatMap(({ host }) => imagesOn(host).map(({ urn }) => urn)),
    warnings: failed.map(({ host, problem }) => `the boot images on ${host} were not ${skipped}, because ${problem}`),
  };
  run.outcome.warnings.push(...run.unreadable.warnings);
}
