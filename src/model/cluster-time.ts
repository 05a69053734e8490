/** Returns the time from which the ages of objects and backups count. In the lab, they have the times of its own clock. */
export function clusterTimeMs(): number {
  return Date.parse(process.env.ORRERY_LAB_TIME ?? "") || Date.now();
}
