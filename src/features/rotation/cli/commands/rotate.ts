import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand, verbose, yesOption } from "../../../../cli/command-line/command.ts";
import { orrery, stackFileCommand } from "../../../../config/command-name.ts";

export default defineCommand({
  names: "<cluster>",
  details: `Rotates the CAs, which invalidates all existing talosconfigs or kubeconfigs. It changes nothing if a node
is down. With --kubernetes, it does a rolling reboot, so that pods trust the new CA before it is used. After an
interruption, run the same command again.`,
  examples: [
    ["Revoke all kubeconfigs of the cluster luna, after one has leaked", "rotate luna --kubernetes"],
    ["Revoke a leaked talosconfig, and the kubeconfigs that it could fetch", "rotate luna --talos --kubernetes"],
  ],
  options: {
    talos: { type: "boolean", description: "rotate the Talos API's CA" },
    kubernetes: { type: "boolean", description: "rotate the Kubernetes API's CA" },
    "no-reboot": { type: "boolean", description: "do not reboot; pods lose the Kubernetes API until you restart them" },
    without: {
      type: "string",
      value: "node",
      multiple: true,
      description: "leave out a lost node, which must be replaced afterwards",
    },
    yes: yesOption,
    verbose,
    ...commonOptions,
  },
  check({ options: { talos, kubernetes } }) {
    if (!talos && !kubernetes) throw new UsageError("rotate requires --talos, --kubernetes or both");
  },
  async run({ names: [cluster = ""], options }) {
    const apis = (["talos", "kubernetes"] as const).filter((api) => options[api]);
    const [{ openTerminal }, { rotate }, { interruptible, report }, { apiNames }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../rotate.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../../../../operations/certificates/rotation-record.ts"),
    ]);
    const request = { ...options, apis, reboot: !options["no-reboot"] };
    const leftOut = (node: string) =>
      `${node} has the old CA; run ${stackFileCommand(`replace ${cluster} ${node}`, cluster)}`;
    const lines = [
      ...apis.map((api) => `rotated the certificate authority of the ${apiNames[api]} API of cluster ${cluster}`),
      `to update your own credentials, run ${orrery(`kubeconfig ${cluster} --replace`)}`,
      ...(options.kubernetes && !request.reboot ? ["restart all pods that use the Kubernetes API"] : []),
      ...options.without.map(leftOut),
    ];
    return report(options.json, rotate(cluster, request, interruptible(openTerminal(options))), () => lines.join("\n"));
  },
});
