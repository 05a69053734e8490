/**
 * Entry point for a folder that has stack files but no program. It is separate from Orrery's own `index.ts`, so that
 * edits of that file don't affect such folders.
 */
import { resolve } from "node:path";
import { program } from "./site-program.ts";

// `exec --lab` runs Pulumi in `.orrery/lab/work`, but the add-ons are in the folder of the stack files.
const work = process.env.ORRERY_LAB_WORK;

export default () => program({ folder: work && resolve(work, "../../..") });
