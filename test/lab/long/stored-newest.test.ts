/** The sites of the newest release. With the next one, move this commit to `stored-unchanged` and `stored-backups`. */
import { describeTotalLoss } from "../support/stored-suites/total-loss.ts";
import { describeUnchanged } from "../support/stored-suites/unchanged.ts";

describeUnchanged("d21224e5");
describeTotalLoss("d21224e5");
