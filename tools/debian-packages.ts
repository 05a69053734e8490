/**
 * Unpacks Debian's packages into a folder instead of installing them. This needs no root, runs no maintainer script, and
 * therefore starts no service. It also works with the packages of Ubuntu.
 */
import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

/**
 * Unpacks packages into `<prefix>/root`, with the dependencies that this machine lacks. `<prefix>/bin` gets a script for
 * each of their programs.
 * @throws Error if apt or dpkg fails
 */
export function unpackDebianPackages(prefix: string, packages: string[]): void {
  const [apt, root, bin] = [path.join(prefix, "apt"), path.join(prefix, "root"), path.join(prefix, "bin")];
  for (const folder of [`${apt}/lists/partial`, `${apt}/archives/partial`, bin]) mkdirSync(folder, { recursive: true });
  const options = [`Dir::State::Lists=${apt}/lists`, `Dir::Cache=${apt}`, "Debug::NoLocking=true"];
  const aptGet = ["-qq", ...options.flatMap((option) => ["--option", option])];
  run("apt-get", [...aptGet, "update"]);
  run("apt-get", [...aptGet, "install", "--download-only", "--reinstall", "--no-install-recommends", ...packages]);
  for (const archive of globSync("archives/*.deb", { cwd: apt })) {
    run("dpkg-deb", ["--extract", path.join(apt, archive), root]);
  }
  rmSync(apt, { recursive: true });

  const libraries = globSync("{,usr/}lib/*-linux-gnu{,/frr}", { cwd: root }).map((folder) => `$root/${folder}`);
  for (const program of globSync("{{,usr/}{bin,sbin},usr/lib/frr}/*", { cwd: root })) {
    const start = `LD_LIBRARY_PATH="${libraries.join(":")}" exec "$root/${program}" "$@"`;
    const script = `#!/bin/sh\nroot='${root.replaceAll("'", "'\\''")}'\n${start}\n`;
    writeFileSync(path.join(bin, path.basename(program)), script, { mode: 0o755 });
  }
}

function run(program: string, args: string[]): void {
  const { status, error, stderr } = spawnSync(program, args, { encoding: "utf8" });
  if (status !== 0) throw new Error(error ? `${program} is not on the PATH; use Debian or Ubuntu` : stderr.trim());
}
