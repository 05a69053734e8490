import { commonOptions, defineCommand, verbose } from "../../../../cli/command-line/command.ts";
import { orrery } from "../../../../config/command-name.ts";

export default defineCommand({
  names: "<host>",
  details: `Ends a host's maintenance. It starts and uncordons the nodes that \`maintain\` shut down, and
migrates the others back one at a time.

If you name a downstream cluster instead, it updates the Machine objects to match the existing VMs, and unpauses
Cluster API. The VMs aren't changed.`,
  examples: [
    ["Bring the nodes back to the host pve01", "resume pve01"],
    ["End maintenance for a host that isn't coming back", "resume pve01 --abandon"],
    ["Unpause sol's downstream cluster media", "resume sol/media"],
  ],
  options: {
    abandon: { type: "boolean", description: "only remove the VMs' tags, if the host or a node isn't coming back" },
    verbose,
    ...commonOptions,
  },
  async run({ names: [host = ""], options }) {
    const [{ openStoppable, printResult, report }, { resumeHost }] = await Promise.all([
      import("../../../../cli/progress/result.ts"),
      import("../maintenance.ts"),
    ]);
    const [{ findManaged }, { projectFolder }, { checkStackFiles }] = await Promise.all([
      import("../hosting.ts"),
      import("../../../../cli/project/folders.ts"),
      import("../../../../config/load.ts"),
    ]);
    const project = projectFolder(options);
    const isHost = options.abandon || Object.hasOwn(checkStackFiles(project).shared?.proxmox.hosts ?? {}, host);
    const resume = isHost ? undefined : findManaged((names) => names.toResume(project, host));
    if (resume) return resume(options, openStoppable(options));
    if (options.abandon) {
      const { abandonMaintenance } = await import("../abandon-maintenance.ts");
      return report(options.json, abandonMaintenance({ ...options, host }, openStoppable(options)), (result) => {
        if (result.abandoned.length === 0) return `${host} is not in maintenance`;
        const next = orrery(["up", ...result.clusters, "--refresh"].join(" "));
        return `no longer in maintenance: ${result.abandoned.join(", ")}\nto start and repair the nodes, run ${next}`;
      });
    }
    const outcome = await resumeHost({ ...options, host }, openStoppable(options));
    const { returned } = outcome;
    const text = returned.length > 0 ? `back on ${host}: ${returned.join(", ")}` : `${host} is not in maintenance`;
    return printResult(outcome, options.json, text);
  },
});
