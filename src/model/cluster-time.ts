/** Returns the current time, for the ages of objects and backups. Orrery's simulated lab can set another time. */
export function clusterTimeMs(): number {
  return Date.parse(process.env.ORRERY_LAB_TIME ?? "") || Date.now();
}
