/** Returns the current time for computing the ages of objects and backups. The lab has its own clock. */
export function clusterTimeMs(): number {
  return Date.parse(process.env.ORRERY_LAB_TIME ?? "") || Date.now();
}
