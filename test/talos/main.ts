/** `npm run test:talos`: see docs/contributing.md. */
import { globSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";

const { values, positionals } = parseArgs({ options: { grep: { type: "string" } }, allowPositionals: true });
const { grep } = values;

const all = globSync("*.test.ts", { cwd: import.meta.dirname })
  .map((file) => file.slice(0, -".test.ts".length))
  .sort();
const unknown = positionals.find((name) => !all.includes(name));
if (unknown) {
  console.error(`a test file must be one of ${all.join(", ")}, got "${unknown}"`);
  process.exit(2);
}

// Each test continues with the cluster of the previous one, and the nodes of a failed file keep their addresses.
const mocha = new Mocha({ timeout: 0, bail: true, ...(grep === undefined ? {} : { grep }) });
for (const name of positionals.length > 0 ? positionals : all) {
  mocha.addFile(join(import.meta.dirname, `${name}.test.ts`));
}
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));
