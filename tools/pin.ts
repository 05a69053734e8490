#!/usr/bin/env node
/**
 * `npm run pin -- talosctl v1.13.9`, `npm run pin -- pulumi 3.279.0`: creates a Go module in src/setup/pinned that pins a
 * tool with all its dependencies. Further arguments raise dependencies whose version the Go module proxy does not have:
 * `github.com/siderolabs/go-kubernetes@v0.2.39`. `<module>=<module>@<version>` replaces one, also with an older version.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { toolModule } from "../src/setup/places.js";

const modules = new Map([
  ["talosctl", "github.com/siderolabs/talos"],
  ["pulumi", "github.com/pulumi/pulumi/pkg/v3"],
  ["helm", "helm.sh/helm/v3"],
]);

const [tool = "", version = "", ...others] = process.argv.slice(2);
const source = modules.get(tool);
const number = version.replace(/^v/, "");
if (!source || !/^\d+\.\d+\.\d+(-[a-z]+\.\d+)?$/.test(number)) {
  console.error("usage: npm run pin -- talosctl|pulumi|helm <version> [[<module>=]<module>@<version> ...]");
  process.exit(2);
}

const name = tool === "talosctl" ? `talosctl-v${number}` : tool;
const folder = toolModule(name);
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
const go = (...args: string[]) => {
  const { status, stdout } = spawnSync("go", args, {
    cwd: folder,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, GOWORK: "off", GOFLAGS: "" },
  });
  if (status === 0) return stdout;
  // Set-up would try to build an incomplete module.
  rmSync(folder, { recursive: true });
  console.error(`${stdout ?? ""}cannot pin ${name}: go ${args.join(" ")} failed`);
  process.exit(1);
};
go("mod", "init", `orrery.invalid/tools/${name}`);
// Without the patch number, any Go of this minor version can build the tool.
go("mod", "edit", "-go=1.27");
for (const replacement of replacements()) go("mod", "edit", `-replace=${replacement}`);
for (const module of others) go("mod", "edit", `${module.includes("=") ? "-replace" : "-require"}=${module}`);
go("get", "-tool", `${source}/cmd/${tool}@v${number}`);

/**
 * Copies the tool's own `replace` directives, which Go ignores in a dependency. Without them, talosctl is built with
 * other libraries than Talos' releases: v1.11.5 then prints every resource with an empty spec. Skips replacements with
 * a folder of the tool's repository, because the published module has the same code. Also skips
 * Talos' fork of containerd, which only makes the binary smaller (siderolabs/talos issue 11296) and is not on every proxy.
 */
function replacements(): string[] {
  const { GoMod } = JSON.parse(go("mod", "download", "-json", `${source}@v${number}`));
  const { Replace }: { Replace?: { Old: Target; New: Target }[] | null } = JSON.parse(
    go("mod", "edit", "-json", GoMod),
  );
  const used = (Replace ?? []).filter(
    ({ Old, New }) => New.Version && Old.Path !== "github.com/containerd/containerd/v2",
  );
  return used.map((line) => `${text(line.Old)}=${text(line.New)}`);
}

type Target = { Path: string; Version?: string };

function text({ Path, Version }: Target): string {
  return Version ? `${Path}@${Version}` : Path;
}
