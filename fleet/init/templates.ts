import { stringify } from "yaml";
import { type Answers, listOf } from "./answers.ts";

/** Versions of the release in a new site. They are those of the example in the repository. */
export const firstRelease = { talos: "v1.14.1", kubernetes: "1.35.12", cilium: "1.20.5", gatewayApi: "1.6.1" };

/** Makes editors complete and check a stack file. */
const schemaLine = "# yaml-language-server: $schema=node_modules/orrery/config/stack.schema.json";

export const ignoredFiles = ["node_modules/", ".orrery/", "*.kubeconfig", "*.talosconfig", "backup-key.txt"];

export const entryText = `import { program } from "orrery";

export default () => program({ folder: import.meta.dirname });
`;

/** Returns a text as a YAML value that stays text, also between braces. */
function text(value = ""): string {
  return /^[a-z][\w-]*$/i.test(value) ? stringify(value, { version: "1.1" }).trim() : JSON.stringify(value);
}

export function projectText(name: string): string {
  return `name: ${text(name)}
description: Kubernetes clusters on Talos Linux, deployed with Orrery
runtime:
  name: nodejs
  options:
    # Node.js 22.19 or newer runs index.ts directly.
    typescript: false
main: index.ts
`;
}

export function sharedText(answers: Answers): string {
  const { "image-storage": images = "", "disk-storage": disks = "", pool } = answers;
  const storages = [...new Set([images, disks])].map((name) => {
    const content = [...(name === images ? ["iso"] : []), ...(name === disks ? ["images"] : [])];
    const isShared = listOf(answers["shared-storages"]).includes(name);
    return `        ${text(name)}: { shared: ${isShared}, content: [${content.join(", ")}] }`;
  });
  const hosts = listOf(answers.hosts).map((host) => `\n        ${text(host)}: {}`);
  return `${schemaLine}
config:
  orrery:shared:
    proxmox:
      hosts:${hosts.join("") || " {}"}
      storages:
${storages.join("\n")}
      imageStorage: ${text(images)}
      diskStorage: ${text(disks)}
${pool === "none" ? "" : `      # Resource pool of the VMs. It must exist.\n      pool: ${text(pool)}\n`}
    # A release is a set of versions that were tested together. Every cluster names one.
    releases:
      stable:
        talos: ${firstRelease.talos}
        kubernetes: ${firstRelease.kubernetes}
        cilium: ${firstRelease.cilium}
        gatewayApi: ${firstRelease.gatewayApi}
        image: { source: factory }
        extensions:
          - name: siderolabs/qemu-guest-agent
`;
}

export function clusterText(answers: Answers): string {
  // With fewer hosts, one of them would have the majority of three control planes anyway.
  const count = listOf(answers.hosts).length < 3 ? 1 : 3;
  return `${schemaLine}
config:
  orrery:cluster:
    id: ${answers.id}
    release: stable

${networkText(answers)}

    controlPlanes: { count: ${count} }
    workers:
      wk: { count: ${Math.max(count, 2)} }

    # Every cluster also has Cilium and the Gateway API. node_modules/orrery/docs/add-ons.md lists all add-ons.
    addons:
      coredns: true
      metrics-server: true
      kubelet-csr-approver: true
`;
}

function networkText({ id, bridge, network = "vlan", gateway, vip }: Answers): string {
  if (network === "vlan") {
    return `    # Your router must have 10.${id}.0.254/24 and fd00:${id}::fffe/64 in VLAN ${id}.
    network: { mode: vlan, bridge: ${text(bridge)} }`;
  }
  const isInTen = network.startsWith("10.");
  return `    # Control planes get the addresses from number 11 of the range, and workers those from number 21. They must be free.
    network:
      mode: external
      bridge: ${text(bridge)}
      nodeSubnets: [${network}]
      gateways: [${addressText(gateway)}]
      vip: ${addressText(vip)}
      podSubnets: [${isInTen ? "172.20.0.0/16" : "10.244.0.0/16"}]
      serviceSubnets: [${isInTen ? "172.21.0.0/16" : "10.96.0.0/16"}]`;
}

function addressText(address = ""): string {
  return /^\d+(\.\d+){3}$/.test(address) ? address : text(address);
}
