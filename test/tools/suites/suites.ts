/** How the nightly workflow and `npm run test:real` run one file of each folder in `test/real`. */

export interface TestFile {
  /** Such as `test/real/talos/restore.test.ts`. */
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

/** Each entry returns the runs of a file, or is the reason why a hosted runner can run no file of the folder. */
export const suites: Record<string, string | ((file: TestFile) => Run[])> = {
  kubernetes: (file) => [withKubernetes(file)],
  netboot: ({ path }) => {
    // The namespace of the test has no network, so a dry run installs the tools.
    const setUp = `node tools/run.js mocha --no-config --dry-run --exit ${path}`;
    return [{ commands: [setUp, `unshare --user --map-root-user --net ${mocha(path, 5, "--no-config")}`] }];
  },
  npm: ({ path }) =>
    [10, 11, 12].map((major) => ({
      variant: `npm ${major}`,
      setUp: [`npm install --global npm@${major}`],
      commands: [mocha(path, 30)],
    })),
  proxmox: "it needs Proxmox VE hosts",
  pulumi: ({ path }) => [{ commands: [mocha(path, 10, "--no-config", "--bail")] }],
  servers: ({ path }) => {
    const command = mocha(path, 10, "--no-config", "--require ./test/support/functions.ts");
    return [{ commands: [`${command} --forbid-pending`], asRoot: true }];
  },
  talos: (file) => [withTalos(file)],
  website: ({ path }) => [{ commands: [mocha(path, 10, "--no-config")] }],
};

/** Returns a command that runs one file, and fails if the file skips all its tests. */
function mocha(path: string, minutesPerTest: number, ...options: string[]): string {
  const strict = "--require ./test/support/named-files.ts --fail-zero";
  return ["node tools/run.js mocha", ...options, strict, `--timeout ${minutesPerTest * 60_000} --exit`, path].join(" ");
}

function withKubernetes({ path, name }: TestFile): Run {
  if (name === "gitops") return { commands: ["npm run test:real:kubernetes -- --gitops"] };
  const option = { charts: "", catalogue: " --catalogue", "own-flux": " --own-flux" }[name];
  if (option === undefined) throw new Error(`${path} has no command; add it to test/tools/suites/suites.ts`);
  const kubeconfig = '"$RUNNER_TEMP/kubeconfig"';
  return {
    commands: [
      `test/real/kubernetes/kind.sh ${kubeconfig}`,
      `npm run test:real:kubernetes -- --kubeconfig ${kubeconfig}${option}`,
    ],
    needs: ["docker", "kind", "kubectl", "charts"],
    cleanUp: "kind delete cluster --name orrery",
  };
}

function withTalos({ path, name, driver = "qemu" }: TestFile): Run {
  // Only root can use KVM on a hosted runner.
  const needs = { docker: ["docker"], qemu: ["qemu-system-x86_64", "ovmf", "genisoimage", "dnsmasq", "root"] }[driver];
  if (!needs) throw new Error(`${path}: @driver must be docker or qemu, got "${driver}"`);
  const command = `ORRERY_TALOS_DRIVER=test/real/talos/${driver}.sh npm run test:real:talos -- ${name}`;
  return { commands: [command], needs: [...needs, "kubectl", "internet"], minutes: 180 };
}
