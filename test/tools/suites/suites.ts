/** How the nightly workflow and `npm run test:suites` run one file of each folder in `test`. */
import manifest from "../../package.json" with { type: "json" };

export interface TestFile {
  /** Such as `test/talos/restore.test.ts`. */
  path: string;
  /** Such as `restore`. */
  name: string;
  /** Value of the tag `@driver`. */
  driver?: string;
}

export interface Run {
  commands: string[];
  /** Needs of the commands, in addition to those of the file. */
  needs?: string[];
  /** Commands that only a hosted runner runs first, because they change the machine. */
  setUp?: string[];
  /** Runs afterwards on a developer's machine, even after a failure. */
  cleanUp?: string;
  /** Distinguishes several runs of one file, which only differ in `setUp`. */
  variant?: string;
  /** A hosted runner runs the commands as root, although they do not require it. */
  asRoot?: boolean;
  /** @default 60 */
  minutes?: number;
}

/** Folders that `npm test` and `npm run test:long` run. */
export const labSuites = ["lab", "unit"];

const withServices =
  "node tools/run.js node_modules/mocha/bin/mocha.js --no-config --require ./test/support/functions.ts --require ./test/support/named-files.ts --fail-zero --timeout 600000 --exit";

/** Each entry returns the runs of a file, or is the reason why a hosted runner can run no file of the folder. */
export const suites: Record<string, string | ((file: TestFile) => Run[])> = {
  install: ({ path }) =>
    [10, 11, 12].map((major) => ({
      variant: `npm ${major}`,
      setUp: [`npm install --global npm@${major}`],
      commands: [scriptFor("test:install", path)],
    })),
  netboot: ({ path }) => {
    // The namespace of the test has no network, so a dry run installs the tools.
    const setUp = `node tools/run.js node_modules/mocha/bin/mocha.js --no-config --dry-run --exit ${path}`;
    return [{ commands: [setUp, scriptFor("test:netboot", path)] }];
  },
  packets: ({ path }) => [{ commands: [scriptFor("test:packets", path)] }],
  proxmox: "it needs Proxmox VE hosts",
  pulumi: ({ path }) => [{ commands: [scriptFor("test:pulumi", path)] }],
  real: (file) => [withKubernetes(file)],
  services: ({ path }) => [{ commands: [`${withServices} ${path} --forbid-pending`], asRoot: true }],
  talos: (file) => [withTalos(file)],
  website: ({ path }) => [{ commands: [scriptFor("test:website", path)] }],
};

/** Returns the command of an npm script, with one file in place of its last argument. */
function scriptFor(script: keyof typeof manifest.scripts, path: string): string {
  return manifest.scripts[script].replace(/\S+$/, path);
}

function withKubernetes({ path, name }: TestFile): Run {
  if (name === "gitops") return { commands: ["npm run test:real -- --gitops"] };
  const option = { charts: "", catalogue: " --catalogue", "own-flux": " --own-flux" }[name];
  if (option === undefined) throw new Error(`${path} has no command; add it to test/nightly/suites.ts`);
  const kubeconfig = '"$RUNNER_TEMP/kubeconfig"';
  return {
    commands: [`test/real/kind.sh ${kubeconfig}`, `npm run test:real -- --kubeconfig ${kubeconfig}${option}`],
    needs: ["docker", "kind", "kubectl", "charts"],
    cleanUp: "kind delete cluster --name orrery",
  };
}

function withTalos({ path, name, driver = "qemu" }: TestFile): Run {
  // Only root can use KVM on a hosted runner.
  const needs = { docker: ["docker"], qemu: ["qemu-system-x86_64", "ovmf", "genisoimage", "dnsmasq", "root"] }[driver];
  if (!needs) throw new Error(`${path}: @driver must be docker or qemu, got "${driver}"`);
  const command = `ORRERY_TALOS_DRIVER=test/talos/${driver}.sh npm run test:talos -- ${name}`;
  return { commands: [command], needs: [...needs, "kubectl", "internet"], minutes: 180 };
}
