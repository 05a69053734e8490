/** The words that a test file can list after `@needs`, and where each of them comes from. */
import manifest from "../../../package.json" with { type: "json" };
import type { installEnvironments } from "../../../tools/test-tools.ts";

type Environment = Parameters<typeof installEnvironments>[0][number];

export interface Source {
  /** Entry of tools/test-tools.ts, which `npm run test:real` and the nightly workflow install. */
  environment?: Environment;
  /** Package of Ubuntu. Only the nightly workflow provides this and the following keys. */
  apt?: string;
  /** Commands that run in the shell of the test. */
  commands?: string[];
  asRoot?: boolean;
}

const each = (names: string[], source: Source): Record<string, Source> =>
  Object.fromEntries(names.map((name) => [name, source]));

const kubernetesProvider = manifest.dependencies["@pulumi/kubernetes"];

const sources: Record<string, Source> = {
  // docs/development/contributing.md requires these, or a hosted runner of GitHub has them.
  ...each(["docker", "git", "internet", "ip", "openssl"], {}),
  // `tools/run.js` installs it.
  chromium: {},

  ...each(["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"], { environment: "kubernetes" }),
  ...each(["busybox", "pdns_recursor", "pdns_server", "prometheus", "promtool"], { environment: "debian-servers" }),
  ...each(["bird", "frr", "ipxe"], { environment: "debian-networks" }),
  etcd: { environment: "etcd" },
  helm: { environment: "helm" },
  postgres: { environment: "postgresql" },
  restic: { environment: "restic" },
  sops: { environment: "sops" },
  vault: { environment: "vault" },
  weed: { environment: "conda" },

  dnsmasq: { apt: "dnsmasq-base" },
  genisoimage: { apt: "genisoimage" },
  ovmf: { apt: "ovmf" },
  "qemu-system-x86_64": { apt: "qemu-system-x86" },
  "kubernetes-provider": {
    commands: [`npx orrery exec pulumi plugin install resource kubernetes ${kubernetesProvider}`],
  },
  // Charts and manifests of other projects, from the Internet or the folder `ORRERY_TEST_SOURCES`.
  charts: {},
  root: { asRoot: true },
};

/** @throws Error for a word without a source */
export function sourcesOf({ name, needs }: { name: string; needs: string[] }): (Source & { need: string })[] {
  return [...new Set(needs)].map((need) => {
    const source = sources[need];
    if (!source) throw new Error(`${name} needs "${need}"; add it to test/tools/suites/needs.ts`);
    return { ...source, need };
  });
}

/** @throws Error if a file needs something that only the nightly workflow provides */
export function environmentsOf(files: { name: string; needs: string[] }[]): Environment[] {
  const environments = files.flatMap((file) =>
    sourcesOf(file).flatMap(({ need, environment, ...forNightly }) => {
      if (Object.keys(forNightly).length === 0) return environment ?? [];
      throw new Error(`${file.name} needs "${need}", which only the nightly workflow provides`);
    }),
  );
  return [...new Set(environments)];
}
