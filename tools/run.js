#!/usr/bin/env node
/**
 * `node tools/run.js <file> [arguments]`: installs missing tools, then runs a file of this project. Without a file, it
 * only installs. `mocha` stands for the file of Mocha.
 */
import { exampleFolder, projectFolder } from "../src/setup/places.js";
import { cliEntry, launch } from "./launch.js";

const [file = cliEntry, ...args] = process.argv.length > 2 ? process.argv.slice(2) : [cliEntry, "setup"];
const aliases = new Map([
  // The workflows that `init` generates in a clone call the command by this name.
  ["fleet/main.ts", cliEntry],
  ["mocha", "node_modules/mocha/bin/mocha.js"],
]);
const entry = aliases.get(file) ?? file;

if (entry === cliEntry) {
  // npm changes to the project folder, but paths on the command line refer to the user's.
  if (process.env.INIT_CWD) process.chdir(process.env.INIT_CWD);
  await launch(entry, args);
} else if (["test/real/spare-host/main.ts", "test/real/talos/main.ts"].includes(entry)) {
  // They install their own tools, after the user has agreed or the machine has passed its check.
  await launch(entry, args);
} else {
  // Not imported statically, because the launcher must check the version of Node.js first.
  const { inTests } = await import("../src/setup/in-tests.ts");
  const { basicTools, helmForTests, installTestTools, needsOf, olderTalosFolders } = await import("./test-tools.ts");
  const isMocha = entry.includes("mocha");
  const needs = needsOf(isMocha ? args : []);
  for (const problem of installTestTools(needs)) console.error(`set-up: ${problem}; the tests that need it will fail`);
  const forLab = !needs.includes("talosctl for real nodes");
  const needsOlder = isMocha && needs.includes("older talosctl");
  const isShortTest = entry === "tools/check.ts" || (isMocha && !needsOlder);
  // Tests and benchmarks use the examples, in addition to the user's stack files.
  const folders = [projectFolder];
  if (isMocha || isShortTest || entry.startsWith("test/")) folders.push(exampleFolder);
  if (needsOlder) folders.push(...olderTalosFolders);
  await launch(entry, args, folders, forLab, {
    ...(isMocha ? { [inTests]: "1" } : {}),
    ...(isMocha ? { ORRERY_HELM: helmForTests(needs) } : {}),
    ...(isShortTest ? { ORRERY_TOOLS: basicTools(folders, process.env) } : {}),
  });
}
