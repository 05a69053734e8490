import { commonOptions, defineCommand } from "../../../../cli/command-line/command.ts";
import { orrery } from "../../../../config/command-name.ts";

export default defineCommand({
  names: "<hosts...>",
  details: `Removes the VMs, images and settings of a standalone host, or of a whole Proxmox cluster, from every
stack's state. The next \`up\` recreates its nodes with empty disks, so the host must stay off. It refuses to run
while the host or one of its nodes still responds, or while Kubernetes reports one of those nodes as Ready.`,
  examples: [
    ["Remove the lost standalone host pve03 from all states", "forget-host pve03"],
    ["Remove all hosts of a lost Proxmox cluster", "forget-host pve01 pve02 pve03"],
  ],
  options: {
    unchecked: { type: "boolean", description: "continue if the nodes of the host cannot be checked" },
    yes: { type: "boolean", short: "y", description: "do not ask for confirmation" },
    ...commonOptions,
  },
  async run({ names: hosts, options }) {
    const [{ confirm, openTerminal }, { report }, { forgetHosts }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../forget-hosts.ts"),
    ]);
    const what = (vms: string[]) => `${hosts.join(", ")}${vms.length > 0 ? ` with the VMs of ${vms.join(", ")}` : ""}`;
    const ask = (vms: string[]) => confirm(`This removes ${what(vms)} from all states.`, "forget");
    const request = { ...options, hosts, confirm: options.yes || options.lab ? undefined : ask };
    return report(options.json, forgetHosts(request, openTerminal(options)), ({ stacks, vms }) =>
      [
        stacks.length > 0 ? `forgotten: ${what(vms)}` : `no state has ${what([])}`,
        `remove lost hosts from the stack files, then run ${orrery("up")}`,
      ].join("\n"),
    );
  },
});
