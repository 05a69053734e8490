/**
 * The provider treats a boot image as deleted if it cannot list the image's storage, whatever the reason. Each later `up`
 * would then fail to create the image until the storage is back, so a refresh skips such images.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Read`).
 */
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
 * Excludes these images from the refresh of a run, and warns about them. An image whose host or storage has left the stack
 * file is not excluded, because it must leave the state.
 * @throws Error if no endpoint can be read
 */
export async function excludeUnreadableImages(run: StackRun, stack: EngineStack): Promise<void> {
  const { proxmox } = run.fleet.selection.files.shared;
  const images = resourcesOf(stack.opened)
    .filter(({ type }) => fileTypes.includes(type))
    .map((each) => ({ urn: each.urn, host: hostOf(each) ?? "", storage: String(each.outputs?.datastoreId) }))
    .filter(({ host, storage }) => proxmox.hosts[host] && proxmox.storages[storage]);
  if (images.length === 0) return;
  const api = await proxmoxOf(stack.engine, stack.name, proxmox);
  const problemOf = async ({ name, status }: ListedHost, storage: string): Promise<string | undefined> => {
    if (status !== "online") return "this host is not online";
    // A host is listed as online for some seconds after it has failed, and while only its API is down.
    return api.call("GET", `/nodes/${name}/storage/${storage}/content?content=iso`).then(
      () => undefined,
      (error) => (isSilence(error) ? "this host does not answer" : `${storage} cannot be read: ${messageOf(error)}`),
    );
  };
  const checks = (await readInventory(api)).hosts.flatMap((host) => {
    const own = images.filter((image) => image.host === host.name);
    return [...new Set(own.map(({ storage }) => storage))].map(async (storage) => ({
      host: host.name,
      urns: own.filter((image) => image.storage === storage).map(({ urn }) => urn),
      problem: await problemOf(host, storage),
    }));
  });
  const failed = (await Promise.all(checks)).filter(({ problem }) => problem !== undefined);
  if (failed.length === 0) return;
  const warnings = failed.map(
    ({ host, problem }) => `the boot images on ${host} were not refreshed, because ${problem}`,
  );
  run.unreadable = { urns: failed.flatMap(({ urns }) => urns), warnings: [...new Set(warnings)] };
  run.outcome.warnings.push(...run.unreadable.warnings);
}
