/** Prints the matrix of the nightly workflow as JSON. It needs no npm packages. */
import { join } from "node:path";
import { nightlyJobs } from "./nightly.ts";

console.log(JSON.stringify(nightlyJobs(join(import.meta.dirname, "../../.."))));
