import { enableCompileCache } from "node:module";

// Keeps compiled code between runs, which halves the time that the program's modules take to load. The cache applies
// only to later imports.
enableCompileCache();

/**
 * Runs the program of the current stack. The Pulumi CLI calls it, and so does the command `orrery`, which begins in
 * `fleet/main.ts` and lists the steps of `up` in `fleet/run/up.ts`.
 */
export default async () => {
  const { program } = await import("./stacks/site-program.ts");
  return program({ folder: import.meta.dirname });
};
