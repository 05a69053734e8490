export function nameOf(urn: string): string {
  return urn.split("::").slice(3).join("::");
}

/** Returns the short name of a resource's type: `VmLegacy` for `proxmoxve:index/vmLegacy:VmLegacy`. */
export function typeOf(urn: string): string {
  const token = urn.split("::")[2]?.split("$").at(-1) ?? "";
  return token.startsWith("pulumi:providers:") ? "Provider" : (token.split(":").at(-1) ?? token);
}

/** Returns type and name: `VmLegacy lunacp01`. */
export function resourceOf(urn: string): string {
  return `${typeOf(urn)} ${nameOf(urn)}`;
}
