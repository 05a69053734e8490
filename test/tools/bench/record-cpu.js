/** Loaded into the process of a Pulumi program. Saves the kernel's record of its CPU time when it ends. */
import { readFileSync, writeFileSync } from "node:fs";

const file = process.env.ORRERY_BENCH_CPU;
if (file && process.argv[1]?.includes("/cmd/run")) {
  process.on("exit", () => writeFileSync(file, readFileSync("/proc/self/stat")));
}
