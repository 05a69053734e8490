import { commonOptions, defineCommand } from "../command-line/command.ts";

export default defineCommand({
  names: "<host>",
  details:
    "Ends the maintenance of a host: starts and uncordons the nodes that `maintain` has shut down, and migrates the others\n" +
    "back, one at a time.",
  options: commonOptions,
  async run({ names: [host = ""], options }) {
    const [{ openStoppable, printResult }, { resumeHost }] = await Promise.all([
      import("../command-line/result.ts"),
      import("../hosts/maintenance.ts"),
    ]);
    const outcome = await resumeHost({ ...options, host }, openStoppable(options));
    const { returned } = outcome;
    const text = returned.length > 0 ? `back on ${host}: ${returned.join(", ")}` : `${host} is not in maintenance`;
    return printResult(outcome, options.json, text);
  },
});
