/** `npm run test:talos`: see docs/contributing.md. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";

const { grep } = parseArgs({ options: { grep: { type: "string" } } }).values;

// Each test continues with the cluster of the previous one.
const mocha = new Mocha({ timeout: 0, bail: true, ...(grep === undefined ? {} : { grep }) });
mocha.addFile(join(import.meta.dirname, "talos.test.ts"));
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));
