/** Runs test files of this folder. main.ts starts it where the driver's nodes can be reached. */
import { parseArgs } from "node:util";
import Mocha from "mocha";
import { requireTestsIn } from "../../support/named-files.ts";
import { describeDriver } from "./support/driver.ts";

const { values, positionals } = parseArgs({ options: { grep: { type: "string" } }, allowPositionals: true });

// Only a driver that cannot reboot may skip tests.
const { canReboot } = await describeDriver();
// Each test continues with the cluster of the previous one, and the nodes of a failed file keep their addresses.
const mocha = new Mocha({ ...values, timeout: 0, bail: true, failZero: true, forbidPending: canReboot });
for (const file of positionals) mocha.addFile(file);
mocha.rootHooks(requireTestsIn(mocha.files));
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));
