/** The backups of versions 1.2 and 1.4 to 1.8. `stored-newest.test.ts` has those of the newest release. */
import { describeTotalLoss } from "../support/stored-suites/total-loss.ts";

for (const commit of ["7c8a3405", "aed55744", "d6f2a041", "3e51836d", "69989fd8", "c23112dd"])
  describeTotalLoss(commit);
