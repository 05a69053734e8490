/** The words that a test file can list after `@needs`, and how a hosted runner of GitHub gets each of them. */
import { readFileSync } from "node:fs";
import manifest from "../../../package.json" with { type: "json" };
import talosSdk from "../../../sdks/talos/package.json" with { type: "json" };
import { kubernetesForTests as kubernetes } from "../../../tools/test-tools.js";

export interface Source {
  /** Package of Ubuntu. */
  apt?: string;
  /** Package of conda-forge. */
  conda?: string;
  /** Line of test/real/servers/images.txt. */
  image?: string;
  /** Commands that run in the shell of the test. */
  commands?: string[];
  asRoot?: boolean;
}

const preinstalled = ["cgroup-v2", "curl", "docker", "git", "go", "ip", "jq", "kind", "micromamba", "openssl", "tar"];
const packages = ["busybox", "genisoimage", "ovmf", "pdns-backend-pgsql", "pdns-recursor", "pdns-server", "postgresql"];
const images = readFileSync(new URL("../../real/servers/images.txt", import.meta.url), "utf8").match(/^\w.*/gm) ?? [];

const server: Source = { conda: `kubernetes-server=${kubernetes}` };
const installPlugin = "npx orrery exec pulumi plugin install resource";

export const ipxe =
  "https://raw.githubusercontent.com/tinkerbell/tinkerbell/v0.25.0/smee/internal/ipxe/binary/file/ipxe.efi";

export const sources: Record<string, Source> = {
  ...Object.fromEntries(preinstalled.map((name) => [name, {}])),
  ...Object.fromEntries(packages.map((apt) => [apt, { apt }])),
  ...Object.fromEntries(images.map((image) => [image.split(" ")[0], { image }])),
  dig: { apt: "bind9-dnsutils" },
  dnsmasq: { apt: "dnsmasq-base" },
  "qemu-system-x86_64": { apt: "qemu-system-x86" },
  etcd: { conda: "etcd=3.4.16" },
  // Helm 3.17 or a later 3.
  helm: { conda: "kubernetes-helm=3.19.0" },
  "kube-apiserver": server,
  "kube-controller-manager": server,
  "kube-scheduler": server,
  kubectl: { conda: `kubernetes-client=${kubernetes}` },
  "redis-server": { conda: "redis-server" },
  restic: { conda: "restic" },
  socat: { conda: "socat" },
  "kubernetes-provider": { commands: [`${installPlugin} kubernetes ${manifest.dependencies["@pulumi/kubernetes"]}`] },
  "talos-provider": { commands: [`${installPlugin} talos ${talosSdk.version} --server ${talosSdk.pulumi.server}`] },
  "ipxe.efi": {
    commands: [
      'export ORRERY_TEST_SOURCES="$RUNNER_TEMP/sources"',
      `curl --fail --location --create-dirs --output "$ORRERY_TEST_SOURCES/ipxe.efi" ${ipxe}`,
    ],
  },
  // `tools/run.js` installs it.
  chromium: {},
  internet: {},
  // Charts and manifests of other projects, from the Internet or the folder `ORRERY_TEST_SOURCES`.
  charts: {},
  root: { asRoot: true },
  // User namespaces, with unshare, nsenter and ip. Ubuntu restricts them for other users than root.
  namespaces: { asRoot: true },
};
