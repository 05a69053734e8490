/** The first program in the sandbox. It sets up the nodes' network and registry, and runs the command in its arguments. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { registryUrl, routerAddress } from "./prepare.ts";
import { serveImages } from "./registry.ts";

const run = process.env.ORRERY_TALOS_SANDBOX;
if (!run || process.ppid !== 1) throw new Error("only sandbox.ts can start this file");

// `ip netns` keeps the names of the nodes' namespaces there.
execFileSync("mount", ["-t", "tmpfs", "tmpfs", "/run"]);
const links = [
  "link set lo up",
  "link add nodes address 02:00:00:00:00:01 up type bridge",
  `address add ${routerAddress}/32 dev nodes`,
];
execFileSync("ip", ["-batch", "-"], { input: links.join("\n") });
writeFileSync(join(run, "network"), readlinkSync("/proc/self/ns/net"));
await serveImages(new URL(registryUrl), join(run, "blobs"), JSON.parse(readFileSync(join(run, "images.json"), "utf8")));

const [program = "", ...args] = process.argv.slice(2);
const [code] = await once(spawn(program, args, { stdio: "inherit" }), "exit");
if (!process.env.ORRERY_TALOS_KEEP) process.exit(code ?? 1);
console.error(`The nodes run until you press Ctrl-C. To enter their network, run:
  nsenter --target "$(pgrep --newest --full ${import.meta.filename})" --net --mount --pid --wd`);
