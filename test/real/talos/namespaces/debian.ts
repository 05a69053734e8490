/** The Debian system that stands in for the C programs of Talos and of the images. */
import { hash } from "node:crypto";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { toolsFolder } from "../../../../src/setup/places.js";
import { runTasks } from "../../../../src/setup/progress.ts";
import { runQuietly } from "../../../../src/setup/run-quietly.ts";
import { debianRoot, installTestTools } from "../../../../tools/test-tools.ts";

const packages = "busybox-static clang-22 containernetworking-plugins iproute2 ipset iptables jq kmod mount runc";
const excluded = ["/usr/share/doc/*", "/usr/share/man/*", "/usr/share/locale/*", "*.a"];

const options = [
  "--mode=root",
  "--variant=essential",
  `--include=${packages}`,
  ...excluded.map((path) => `--dpkgopt=path-exclude=${path}`),
  "bookworm",
];

export const debianFolder = join(
  toolsFolder(process.env),
  "test/programs",
  `debian-${hash("sha256", options.join()).slice(0, 12)}`,
);

export async function installDebian(signal: AbortSignal): Promise<void> {
  if (existsSync(debianFolder)) return;
  const [problem] = installTestTools(["debian-bootstrap"]);
  if (problem) throw new Error(problem);
  const tools = debianRoot("debian-bootstrap");
  const keyring = `--keyring=${join(tools, "usr/share/keyrings/debian-archive-keyring.gpg")}`;
  const partial = `${debianFolder}.partial`;
  const run = async (report: (step: string) => void): Promise<void> => {
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(dirname(partial), { recursive: true });
    // In a mount namespace, an interrupted installation leaves nothing mounted in that folder.
    await runQuietly("unshare", ["--mount", "mmdebstrap", keyring, ...options, partial], {
      cwd: dirname(partial),
      env: { ...process.env, PATH: [join(tools, "usr/bin"), process.env.PATH].join(delimiter) },
      signal,
      what: "installing Debian's packages",
      onLine: (line: string) => line.startsWith("I: ") && report(line.slice(3)),
    });
    renameSync(partial, debianFolder);
  };
  await runTasks([{ title: "debian", run }], process.stderr, signal);
}
