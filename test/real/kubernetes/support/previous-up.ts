/** Runs `up` with the package of 1.6 or earlier, whose command line cannot give the lab a real Kubernetes API. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const [installed = "", request = ""] = process.argv.slice(2);
const { runFleet }: { runFleet: typeof import("../../../../cli/run/run.ts").runRequest } = await import(
  join(installed, "dist/fleet/run/run.js")
);
const { signal } = new AbortController();
const outcome = await runFleet(JSON.parse(request), {
  display: () => ({ phase() {}, finish() {}, async close() {} }),
  stop: { run: signal, engine: signal },
  previewFirst: false,
  kubeconfig: readFileSync(process.env.ORRERY_LAB_KUBECONFIG ?? "", "utf8"),
});
console.log(JSON.stringify(outcome?.stacks.map(({ failure }) => failure)));
process.exit(outcome?.ok ? 0 : 1);
