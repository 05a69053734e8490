/** `npm run test:proxmox`: see docs/contributing.md. */
import { globSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";
import { messageOf } from "../../facts/message.ts";
import { target } from "./support/target.ts";

const all = globSync("*.test.ts", { cwd: import.meta.dirname })
  .map((file) => file.slice(0, -".test.ts".length))
  .sort();

async function prepare(): Promise<Mocha> {
  const { values, positionals } = parseArgs({ options: { grep: { type: "string" } }, allowPositionals: true });
  const unknown = positionals.find((name) => !all.includes(name));
  if (unknown) throw new Error(`a test file must be one of ${all.join(", ")}, got "${unknown}"`);
  const { hosts, pool, firstVmId, lastVmId } = await target();
  console.log(`Testing on ${hosts.join(", ")}, in the pool ${pool}, with the VM IDs ${firstVmId} to ${lastVmId}.`);
  const mocha = new Mocha({ timeout: 0, ...values });
  for (const name of positionals.length > 0 ? positionals : all) {
    mocha.addFile(join(import.meta.dirname, `${name}.test.ts`));
  }
  return mocha;
}

const mocha = await prepare().catch((error: unknown) => {
  console.error(`error: ${messageOf(error)}`);
  process.exit(2);
});
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));
