/**
 * Name of the folder with a rehearsal's Pulumi states. A rehearsal recovers a site on spare hosts while production
 * runs. It has production's keys, so it must never write to the backup bucket. The folder is in the rehearsal's Git
 * clone of the site, and the environment variable `ORRERY_REHEARSAL` marks each process that belongs to a rehearsal.
 */
export const rehearsalFolder = "rehearsal";
export const rehearsalVariable = "ORRERY_REHEARSAL";

export const rehearsalText = "this clone is a rehearsal, which does not write to the bucket";
export const noEtcdText =
  "a rehearsal cannot restore an etcd snapshot, whose jobs would write to production's backups; drill tests a snapshot";

export function isRehearsal(): boolean {
  return Boolean(process.env[rehearsalVariable]);
}
