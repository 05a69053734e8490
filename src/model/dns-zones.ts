/** Returns whether a host name is the zone itself or below it. */
export function isInZone(name: string, zone: string): boolean {
  return `.${name}`.endsWith(`.${zone}`);
}
