/** Simulated `docker` and `crane`, with the commands for building and pushing images with Talos' imager. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { sha256 } from "../../util/checksums.ts";
import { lastOf, parseFlags } from "../tools/flags.ts";
import { type Tool, ToolFailure } from "../tools/tool.ts";
import type { World } from "../world/world.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** Container registries: digest by reference. */
    registries: Record<string, string>;
  }
}

const buildMs = 90_000;
const pushMs = 20_000;

const runFlags = { values: "volume", switches: "rm tty privileged", short: { v: "volume", t: "tty" } };
const buildFlags = { values: "platform arch system-extension-image extra-kernel-arg", switches: "", short: {} };

/** `docker run ... ghcr.io/siderolabs/imager:<version> iso|installer ...`: writes its arguments to the output file. */
export function dockerTool(world: World): Tool {
  return async ({ args: [verb = "", ...args], cwd = "" }) => {
    if (verb !== "run") throw new ToolFailure(`docker: '${verb}' is not a docker command.`, 125);
    const at = args.findIndex((argument, index) => !argument.startsWith("-") && args[index - 1] !== "-v");
    const mounts = parseFlags(args.slice(0, at), runFlags).values.volume ?? [];
    const [image = "", kind = "", ...rest] = args.slice(at);
    const version = /^ghcr\.io\/siderolabs\/imager:(v\d+\.\d+\.\d+)(@sha256:[0-9a-f]{64})?$/.exec(image)?.[1];
    if (!version) {
      throw new ToolFailure(`Unable to find image '${image}' locally\ndocker: manifest unknown`, 125);
    }
    if (kind !== "iso" && kind !== "installer") throw new ToolFailure(`Error: unknown base profile: ${kind}`);
    const parsed = parseFlags(rest, buildFlags);
    const { "system-extension-image": extensions = [], "extra-kernel-arg": kernelArguments = [] } = parsed.values;
    const [platform, arch] = [lastOf(parsed, "platform") ?? "metal", lastOf(parsed, "arch") ?? "amd64"];
    const out = mounts.find((mount) => mount.endsWith(":/out"))?.replace(/:\/out$/, "");
    if (!out || !existsSync(path.resolve(cwd, out))) {
      throw new ToolFailure("error: open /out: no such file or directory");
    }
    await world.clock.sleep(buildMs);
    const file = kind === "iso" ? `${platform}-${arch}.iso` : `installer-${arch}.tar`;
    const content = { version, kind, platform, arch, extensions, kernelArguments };
    writeFileSync(path.resolve(cwd, out, file), `${JSON.stringify(content)}\n`);
    world.record("imager.built", `${kind} ${version} ${platform}`, { extensions });
    return `output asset path: /out/${file}\n`;
  };
}

/** `crane push <file> <reference>` and `crane digest <reference>`. */
export function craneTool(world: World): Tool {
  return async ({ args, cwd = "" }) => {
    const registries = world.part("registries", () => ({}));
    const [verb, name = "", reference = ""] = args;
    if (verb === "digest") {
      if (registries[name]) return `${registries[name]}\n`;
      throw new ToolFailure(`Error: GET https://${urlOf(name)}: MANIFEST_UNKNOWN: manifest unknown`);
    }
    if (verb !== "push") throw new ToolFailure(`Error: unknown command "${args.join(" ")}" for "crane"`);
    const file = path.resolve(cwd, name);
    if (!existsSync(file)) {
      throw new ToolFailure(`Error: loading ${name} as tarball: open ${name}: no such file or directory`);
    }
    await world.clock.sleep(pushMs);
    const digest = `sha256:${sha256(readFileSync(file))}`;
    registries[reference] = digest;
    world.record("registry.pushed", reference, { digest });
    return `${reference.replace(/:[^:/]+$/, "")}@${digest}\n`;
  };
}

function urlOf(reference: string): string {
  const [name = "", tag = "latest"] = reference.split(/:(?=[^:/]+$)/);
  const [registry = "", ...repository] = name.split("/");
  return `${registry}/v2/${repository.join("/")}/manifests/${tag}`;
}
