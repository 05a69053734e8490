/**
 * `save-recovery-file <folder> <stack>` saves the recovery file while plain Pulumi deploys a stack, and prints the result as
 * JSON. The program starts it, in the environment of that run.
 */
import "../../../setup/compile-cache.js";
import { resolve } from "node:path";
import { useInHints } from "../../../cli/context/invocation.ts";
import { prepare } from "../../../cli/context/prepare.ts";
import { saveDuringRun } from "./recovery-file/during-run.ts";

const [folder = "", stack = ""] = process.argv.slice(2);
// `exec --lab` runs the program in `.orrery/lab/work`, and keeps the lab open.
const lab = Boolean(process.env.ORRERY_LAB_WORK);
const project = lab ? resolve(folder, "../../..") : resolve(folder);
if (!lab) await prepare({ folder: project }, "installed");
useInHints({ lab });
process.stdout.write(JSON.stringify(await saveDuringRun(project, lab, stack)));
