import { enableCompileCache } from "node:module";

// Keeps compiled code between runs, which halves the time that the program's modules take to load. The cache applies
// only to later imports.
enableCompileCache();

/** Entry point for the Pulumi CLI. Runs the program of the current stack. */
export default async () => {
  const { program } = await import("./stacks/site-program.ts");
  return program({ folder: import.meta.dirname });
};
