import { annotateErrorsIn } from "../../config/annotations.ts";
import { resultJson } from "../../config/locations.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { forScreen } from "../command-line/screen-text.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Checks your tools, the Pulumi backend, secrets, the API token's privileges, hosts, storages, bridges, VM
IDs and addresses, without changing anything. It queries the nodes' DNS servers, and opens one connection to port
50000 on each address that a new node will use.

If the site has downstream clusters, it also checks the steps in docs/platform.md. If the site is deployed, it detects
a damaged state or the wrong backend, and warns if the recovery file is missing or out of date.

The exit code is 1 if a check finds an error. Warnings don't affect it.`,
  examples: [
    ["Check the whole site before the first up", "doctor"],
    ["Check what the cluster luna needs", "doctor luna"],
  ],
  options: commonOptions,
  onlyReads: () => true,
  readsProgram: true,
  async run({ names, options: { lab, json, folder } }) {
    // Imported on demand, so that help is shown immediately.
    const [{ examine }, { renderResults }, { print }] = await Promise.all([
      import("../doctor/examine.ts"),
      import("../doctor/findings.ts"),
      import("../progress/terminal.ts"),
    ]);
    const { deployedReader, checkStates } = await import("../doctor/states.ts");
    const checks = await examine({ stacks: names, lab, folder }, undefined, deployedReader({ lab, folder }));
    if (!checks.some(({ name, result }) => name === "backend" && result === "failed"))
      checks.push(...(await checkStates({ lab, folder }, names)));
    const { checkFeatures } = await import("../doctor/doctor.ts");
    checks.push(...(await checkFeatures((part) => part.checkDeployed?.({ lab, folder }))));
    const ok = checks.every(({ result }) => result !== "failed");
    for (const { severity, message } of checks.flatMap(({ findings }) => findings))
      if (severity === "error") annotateErrorsIn(message);
    await print(json ? `${resultJson({ verb: "doctor", lab, ok, checks })}\n` : forScreen(renderResults(checks)));
    return ok ? exitCodes.ok : exitCodes.failed;
  },
});
