/** `npm run test:real -- --kubeconfig <file>`: see docs/contributing.md. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";

const usage = "usage: npm run test:real -- --kubeconfig <file> [--grep <part of a title>]";

const { kubeconfig, grep } = parseArgs({
  options: { kubeconfig: { type: "string" }, grep: { type: "string" } },
}).values;
if (kubeconfig === undefined) {
  console.error(usage);
  process.exit(2);
}
process.env.ORRERY_TEST_KUBECONFIG = kubeconfig;

// Each test continues with the cluster of the previous one.
const mocha = new Mocha({ timeout: 0, bail: true, ...(grep === undefined ? {} : { grep }) });
mocha.addFile(join(import.meta.dirname, "kubernetes.test.ts"));
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));
