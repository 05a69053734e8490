/** Checks which of the words after `@needs` this machine provides. */
import { spawnSync } from "node:child_process";
import { lookup } from "node:dns/promises";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { missingPlugins } from "../../../setup/plugins.js";
import { findOnPath } from "../../../setup/programs.js";
import { findChromium } from "../../../tools/chromium.js";

type Check = (env: NodeJS.ProcessEnv) => boolean | Promise<boolean>;

/** Needs that are not a program of the same name. */
const checks: Record<string, Check> = {
  "cgroup-v2": () => existsSync("/sys/fs/cgroup/cgroup.controllers"),
  charts: (env) => Boolean(env.ORRERY_TEST_SOURCES) || hasInternet(env),
  chromium: (env) => findChromium(env) !== undefined,
  docker: succeeds("docker", "info"),
  internet: hasInternet,
  "ipxe.efi": ({ ORRERY_TEST_SOURCES = "" }) => existsSync(join(ORRERY_TEST_SOURCES, "ipxe.efi")),
  "kubernetes-provider": hasPlugin("kubernetes"),
  namespaces: succeeds("unshare", "--user", "--map-root-user", "--net", "ip", "link"),
  ovmf: (env) => existsSync(env.ORRERY_TALOS_OVMF ?? "/usr/share/OVMF"),
  "pdns-backend-pgsql": hasProgram("pdns_server"),
  "pdns-recursor": hasProgram("pdns_recursor"),
  "pdns-server": hasProgram("pdns_server"),
  postgresql: hasProgram("initdb"),
  root: () => process.getuid?.() === 0,
  "talos-provider": hasPlugin("talos"),
};

/** Returns a function that filters needs, and checks each of them only once. */
export function missingIn(env: NodeJS.ProcessEnv): (needs: string[]) => Promise<string[]> {
  const present = new Map<string, boolean>();
  return async (needs) => {
    for (const need of needs) {
      if (!present.has(need)) present.set(need, await (checks[need] ?? hasProgram(need))(env));
    }
    return [...new Set(needs)].filter((need) => !present.get(need));
  };
}

function hasProgram(name: string): Check {
  return (env) => findOnPath(name, env) !== undefined;
}

function hasPlugin(name: string): Check {
  return (env) => !missingPlugins(env).some((plugin) => plugin.name === name);
}

function succeeds(program: string, ...args: string[]): Check {
  return (env) => spawnSync(program, args, { env, stdio: "ignore" }).status === 0;
}

/** Behind a proxy, only the proxy resolves public names. */
async function hasInternet(env: NodeJS.ProcessEnv): Promise<boolean> {
  if (env.HTTPS_PROXY || env.https_proxy) return true;
  return await lookup("github.com").then(Boolean, () => false);
}
