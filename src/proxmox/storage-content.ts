/**
 * Since Proxmox VE 9.3, a storage can allow only some of the volumes that `images` and `rootdir` stand for.
 * Source: github.com/proxmox/pve-storage: ApiChangeLog (version 17), src/PVE/Storage/Common.pm (`content_allows`).
 */

/** Returns the content types of a storage, with `images` if it accepts the disks of VMs. @param list as in the API */
export function contentTypes(list: string): string[] {
  return [...new Set(list.split(",").map((type) => (type === "vm-vol" ? "images" : type)))];
}
