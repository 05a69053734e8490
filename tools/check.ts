#!/usr/bin/env node
/** `npm run check`: runs type check, linter and unit tests in parallel, and prints the output of each separately. */
import { spawn } from "node:child_process";
import path from "node:path";
import { projectFolder } from "../src/setup/places.js";
import { duration } from "../src/setup/progress.ts";

const mocha = ["mocha/bin/mocha.js", "--reporter", "dot", "--timeout", "20000", "test/unit/**/*.test.ts"];
const steps = {
  // `npx tsc` is version 6, which Pulumi and the tools that use the compiler's API need.
  types: ["typescript7/bin/tsc", "--noEmit"],
  lint: ["@biomejs/biome/bin/biome", "check", "--error-on-warnings"],
  "unit tests": mocha,
};

const results = await Promise.all(Object.entries(steps).map(([name, [file = "", ...args]]) => run(name, file, args)));
const failed = results.filter((result) => !result.ok);
for (const { name } of failed) console.log(`failed: ${name}`);
process.exitCode = failed.length > 0 ? 1 : 0;

/** @param file below node_modules */
function run(name: string, file: string, args: string[]): Promise<{ name: string; ok: boolean }> {
  const startedAt = Date.now();
  const colour = process.stdout.isTTY ? { FORCE_COLOR: "1" } : {};
  const options = { cwd: projectFolder, env: { ...process.env, ...colour } };
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [path.join(projectFolder, "node_modules", file), ...args], options);
    const output: Buffer[] = [];
    child.stdout.on("data", (chunk) => output.push(chunk));
    child.stderr.on("data", (chunk) => output.push(chunk));
    // A process that outlives its parent would keep the output open.
    child.on("exit", () => {
      setTimeout(() => {
        child.stdout.destroy();
        child.stderr.destroy();
      }, 1000).unref();
    });
    child.on("close", (code) => {
      console.log(`== ${name}: ${code === 0 ? "ok" : "failed"}, ${duration(Date.now() - startedAt)}`);
      console.log(Buffer.concat(output).toString().trim());
      resolve({ name, ok: code === 0 });
    });
  });
}
