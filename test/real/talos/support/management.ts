/** The servers of a management cluster: an API server, with Cluster API and Sveltos as processes. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stringify } from "yaml";
import { certificate } from "../../../unit/machines/proxmox/test-certificate.ts";
import { openRelay } from "../../proxmox/support/relay.ts";
import { target as findTarget } from "../../proxmox/support/target.ts";
import { named } from "../../servers/example.ts";
import { Servers } from "../../servers/servers.ts";
import { startProviders } from "../../servers/support/cluster-api-providers.ts";
import { localSource } from "../../servers/support/controllers.ts";
import { createTemplateByApi, deleteClones, ImageRecorder } from "../../servers/support/proxmox-clones.ts";
import { serveFiles, startSveltos } from "../../servers/support/sveltos.ts";
import { ContainerGuests } from "./container-guests.ts";
import { gateway, planOf, writeSite } from "./downstream-site.ts";
import { describeDriver } from "./driver.ts";
import { serveProxmox, standInToken } from "./stand-in-proxmox.ts";

/** The token of Cluster API for Proxmox VE. */
export const token = process.env.ORRERY_PROXMOX_CLUSTER_API_TOKEN || standInToken;

/** Nothing restarts a controller that has crashed, so a later step would fail without naming the cause. */
class WatchedServers extends Servers {
  override start(...args: Parameters<Servers["start"]>): ChildProcess {
    const child = super.start(...args);
    return child.on("exit", (code, signal) => {
      if (!child.killed) console.error(`${child.spawnfile} has ended unexpectedly (${signal ?? code})`);
    });
  }
}

/**
 * Starts the servers, and writes the stack files and the file `kubeconfig` into a folder.
 * @param cleanUp gets functions that delete and stop everything in reverse order, even if the start fails
 */
export async function startManagement(folder: string, cleanUp: (() => unknown)[]): Promise<void> {
  const target = await (token === standInToken ? serveProxmox() : findTarget());
  const driver = await describeDriver();
  const servers = new WatchedServers();
  cleanUp.push(() => servers.stop());
  const recorder = new ImageRecorder(target.api.endpoint, token);
  const relay = await openRelay({ ...target, api: recorder }, async () => {});
  cleanUp.push(relay.close);
  const [tokenId] = token.split("=");
  const pool = process.env.ORRERY_PROXMOX_MACHINE_POOL || "downstream";
  writeSite(folder, target, driver, { url: relay.url, authority: certificate, tokenId, pool });
  const plan = planOf(folder);
  cleanUp.push(await createTemplateByApi(target, plan.downstream.templates[0] ?? assert.fail()));
  cleanUp.push(() => deleteClones(target, token));

  writeFileSync(join(folder, "kubeconfig"), await startApi(servers), { mode: 0o600 });
  await startProviders(servers);
  if (driver.canRunCilium) await startSveltos(servers, named(plan.addons, "sveltos"));

  const guests = new ContainerGuests(driver.canRunCilium ? await serveManifests(servers, plan) : {});
  let isOver = false;
  // Mocha reports an unhandled rejection as a failure of the current test.
  const following = (async () => {
    for (; !isOver; await sleep(1000)) await guests.follow([...recorder.running.values()]);
  })();
  cleanUp.push(async () => {
    isOver = true;
    await following.catch(() => {});
    await guests.follow([]);
  });
}

/** Returns a kubeconfig with a client certificate, as Talos does. */
async function startApi(servers: Servers): Promise<string> {
  const admin = servers.certificate("admin");
  await servers.startKubernetes([`--client-ca-file=${admin.certificate}`]);
  servers.kubectl("create clusterrolebinding admin --clusterrole=cluster-admin --user=admin");
  const encoded = (file: string): string => readFileSync(file, "base64");
  const cluster = { server: servers.endpoint, "certificate-authority-data": encoded(servers.authority) };
  const user = { "client-certificate-data": encoded(admin.certificate), "client-key-data": encoded(admin.key) };
  const name = "admin@sol";
  return stringify({
    ...{ apiVersion: "v1", kind: "Config", clusters: [{ name: "sol", cluster }], users: [{ name, user }] },
    ...{ contexts: [{ name, context: { cluster: "sol", user: name } }], "current-context": name },
  });
}

/** Serves the manifests for Talos that `ORRERY_TEST_SOURCES` has. Returns their addresses, by the public ones. */
async function serveManifests(servers: Servers, plan: ReturnType<typeof planOf>): Promise<Record<string, string>> {
  const { folder, address } = await serveFiles(servers, gateway);
  const addresses: Record<string, string> = {};
  for (const url of JSON.stringify(plan.media.steps).match(/https:[\w/.-]+\.yml/g) ?? []) {
    const source = localSource(basename(url));
    if (!source) continue;
    copyFileSync(source, join(folder, basename(url)));
    addresses[url] = `${address}/${basename(url)}`;
  }
  return addresses;
}
