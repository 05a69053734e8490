/** The sites of versions 1.4 to 1.8. `stored-newest.test.ts` has those of the newest release. */
import { describeUnchanged } from "../support/stored-suites/unchanged.ts";

for (const commit of ["aed55744", "d6f2a041", "3e51836d", "69989fd8", "c23112dd"]) describeUnchanged(commit);
