import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { questions } from "../../../../cli/init/answers.ts";
import { givenOptions, type InitOptions } from "../../../../cli/init/options.ts";
import { permanentQuestions } from "../../../../cli/init/permanent-choices.ts";
import type { SiteStart } from "../../../../cli/init/site-start.ts";
import { hostQuestions } from "./options.ts";

export default {
  name: "cluster",
  description: "a running Talos cluster, which Orrery takes over",
  options: ["talosconfig", "node"] satisfies (keyof InitOptions)[],
  // A running cluster can have VMs.
  readsHosts: true,
  check: refuseNewSettings,
  async run(folder, options, dialog) {
    const { askForTalosconfig, interviewCluster } = await import("./interview.ts");
    const talosconfig = options.talosconfig ?? (await askForTalosconfig(folder, options.lab, dialog));
    return interviewCluster(folder, { ...options, talosconfig }, dialog);
  },
} satisfies SiteStart;

function refuseNewSettings(options: InitOptions): void {
  const open: string[] = [...hostQuestions, "cluster", "id"];
  const key = givenOptions(options).find(
    (each) => each in { ...questions, ...permanentQuestions } && !open.includes(each),
  );
  if (key) throw new UsageError(`--${key} has no effect for a running cluster, which keeps its settings; omit it`);
}
