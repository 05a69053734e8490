import { randomBytes } from "node:crypto";
import { stringify } from "yaml";
import { newestDefaults } from "../../config/defaults.ts";
import { provenTalos } from "../../config/talos-versions.ts";
import type { Answers } from "./answers.ts";
import type { HostLayout, Layout } from "./layout.ts";
import { machineText, releaseImage } from "./permanent-choices.ts";

/** Versions of the release in a new site, with the newest Kubernetes that both Talos and Cilium support. */
export const firstRelease = {
  talos: provenTalos,
  kubernetes: "1.36.8",
  cilium: "1.20.6",
  gatewayApi: "1.6.1",
  defaults: newestDefaults,
};

/** Makes editors complete and check a stack file. */
const schemaLine = "# yaml-language-server: $schema=node_modules/orrery/config/stack.schema.json";

export const ignoredFiles = ["node_modules/", ".orrery/", "*.kubeconfig", "*.talosconfig", "backup-key.txt"];

/** Apart from its imports, this is the `index.ts` of the repository. */
export const entryText = `import { Network, PlatformAddons, program, type StackPlan, TalosCluster, TalosImage } from "orrery";

/**
 * Builds one cluster. Orrery has checked its plan against what runs, and the plan has two sources:
 *
 *     plan.settings   nodes, network and add-ons, from Pulumi.<stack>.yaml
 *     plan.versions   Talos, Kubernetes and Cilium, from plan.shared: a pulumi.StackReference to the stack \`shared\`
 */
function compose(plan: StackPlan) {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  new PlatformAddons(plan.name, { plan, cluster });

  // Add your own resources here. The stack already exports kubeconfig, talosconfig, endpoint and nodes.
  // Kubernetes objects need the provider \`kubernetes\` of PlatformAddons.
  // Each component takes resource options, such as \`protect\` and \`transforms\`, as its third argument.
}

// The stack \`shared\` publishes the versions and boot images. Every other stack is one cluster.
export default () => program({ folder: import.meta.dirname, compose });
`;

/** For editors and `tsc`. Node.js only strips the types, so the options reject what it cannot run. */
export const typeScriptText = `{
  "compilerOptions": {
    "target": "esnext",
    "module": "nodenext",
    "types": ["node"],
    "strict": true,
    "noEmit": true,
    "allowImportingTsExtensions": true,
    "erasableSyntaxOnly": true,
    "verbatimModuleSyntax": true,
    "skipLibCheck": true
  },
  "exclude": ["node_modules", "components/*/lifecycle", "vendor"]
}
`;

/** Returns a text as a YAML value that stays text, also between braces. */
function text(value = ""): string {
  return /^[a-z][\w-]*$/i.test(value) ? stringify(value, { version: "1.1" }).trim() : JSON.stringify(value);
}

export function projectText(name: string, backend?: string): string {
  return `name: ${text(name)}
description: Kubernetes clusters on Talos Linux, deployed with Orrery
runtime:
  name: nodejs
  options:
    # Node.js runs index.ts directly.
    typescript: false
    # Keeps compiled code between runs, so that the program starts faster.
    nodeargs: --import=orrery/compile-cache
main: index.ts
${backend ? `# Back up this folder and the passphrase next to it: node_modules/orrery/docs/state.md\nbackend:\n  url: ${backend}\n` : ""}`;
}

/** Returns a value in one line: `{ count: 3, hosts: [a, b] }`. */
export function inline(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(inline).join(", ")}]`;
  if (typeof value === "string") return addressText(value);
  if (typeof value !== "object" || value === null) return String(value);
  const entries = entriesOf(value);
  return entries.length === 0 ? "{}" : `{ ${entries.join(", ")} }`;
}

/** Returns the entries of an object, each in a new line. */
export function block(value: object, indentation: number): string {
  return entriesOf(value)
    .map((entry) => `\n${" ".repeat(indentation)}${entry}`)
    .join("");
}

function entriesOf(value: object): string[] {
  return Object.entries(value).flatMap(([key, each]) => (each === undefined ? [] : `${text(key)}: ${inline(each)}`));
}

export function sharedText(answers: Answers, layout: Layout): string {
  const agent = "\n        extensions:\n          - name: siderolabs/qemu-guest-agent";
  return sharedFile(answers, proxmoxText(answers, layout) + dnsText(layout.nameServers ?? []), agent);
}

export function proxmoxText({ pool }: Answers, layout: HostLayout): string {
  const { server = {}, hosts, storages, imageStorage: images, diskStorage: disks } = layout;
  return `
    proxmox:${block(server, 6)}
      hosts:${block(hosts, 8) || " {}"}
      storages:${block(storages, 8)}
      imageStorage: ${text(images)}
      diskStorage: ${text(disks)}
${pool === "none" ? "" : `      # Resource pool of the VMs. It must exist.\n      pool: ${text(pool)}\n`}`;
}

export function dnsText(servers: string[]): string {
  return servers.length > 0 ? `\n    # DNS servers for the nodes.\n    dns: ${inline({ servers })}\n` : "";
}

/**
 * @param site paragraphs about the hosts and the network, each with an empty line before it
 * @param release further keys of the release, each in a new line
 */
export function sharedFile(
  answers: Answers,
  site: string,
  release: string,
  {
    talos,
    kubernetes,
    cilium,
    gatewayApi,
  }: Record<"talos" | "kubernetes" | "cilium", string> & { gatewayApi?: string } = firstRelease,
): string {
  return `${schemaLine}
config:
  orrery:shared:
    # Part of the owner of your DNS records. Don't change it, or copy it to another site.
    siteId: "${randomBytes(4).toString("hex")}"
${site}
    # A release is a set of versions that were tested together. Every cluster names one.
    releases:
      stable:
        talos: ${talos}
        kubernetes: ${kubernetes}
        cilium: ${cilium}${gatewayApi ? `\n        gatewayApi: ${gatewayApi}` : ""}
        # Selects the versions and values of the other add-ons. An update of Orrery does not change them.
        defaults: ${firstRelease.defaults}
        image: ${inline(releaseImage(answers))}${release}

    # In a terminal, orrery asks before it reboots, drains or deletes. --yes skips the question.
    confirm: true

    # Backups of all clusters, in a bucket outside the site: node_modules/orrery/docs/backups.md.
    # backup:
    #   endpoint: https://s3.example.net
    #   bucket: backups
    #   accessKeyId: orrery # npx orrery secrets asks for its secret
    #   publicKey: age1... # age-keygen -o ~/backup-key.txt
    #   ping: true # calls Healthchecks or Uptime Kuma while the backups work
`;
}

export function clusterText(answers: Answers, layout: Layout): string {
  const overrides = block(layout.overrides ?? {}, 6);
  return clusterFile(
    answers,
    `${networkText(answers, layout)}

    controlPlanes: ${inline(layout.controlPlanes)}
    workers:
      wk: ${inline(layout.workers)}${overrides && `\n    overrides:${overrides}`}`,
  );
}

/**
 * @param nodes the network and the nodes
 * @param machine further keys of `machine`
 */
export function clusterFile(answers: Answers, nodes: string, machine: object = {}): string {
  return `${schemaLine}
config:
  orrery:cluster:
    id: ${answers.id}
    release: stable

${nodes}${machineText(answers, entriesOf(machine))}

    # Every cluster also has Cilium and the Gateway API. node_modules/orrery/docs/reference/add-ons.md lists all add-ons.
    addons:
      coredns: true
      metrics-server: true
      kubelet-csr-approver: true
`;
}

function networkText(answers: Answers, { link, workers }: Layout): string {
  const { id, network = "vlan" } = answers;
  if (network === "vlan") {
    return `    # Your router must have 10.${id}.0.254/24 and fd00:${id}::fffe/64 in VLAN ${id}.
    network: ${inline({ mode: "vlan", ...link })}`;
  }
  return `    # Control planes get the addresses from number 11 of the range, and workers those from number ${workers.firstSuffix ?? 21},
    # unless overrides has others. They must be free, and outside the range of DHCP.
${externalNetworkText(answers, link)}`;
}

export function externalNetworkText({ network = "", gateway, vip }: Answers, link: Partial<Layout["link"]>): string {
  const isInTen = network.startsWith("10.");
  return `    network:
      mode: external${block(link, 6)}
      nodeSubnets: [${network}]
      gateways: [${addressText(gateway)}]
      vip: ${addressText(vip)}
      podSubnets: [${isInTen ? "172.20.0.0/16" : "10.244.0.0/16"}]
      serviceSubnets: [${isInTen ? "172.21.0.0/16" : "10.96.0.0/16"}]`;
}

function addressText(address = ""): string {
  return /^\d+(\.\d+){3}$/.test(address) ? address : text(address);
}
