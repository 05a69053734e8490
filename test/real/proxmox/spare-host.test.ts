/**
 * Runs `npm run test:host` with simulated nodes, and compares the configuration of the data center before and after.
 * It only runs with `ORRERY_PROXMOX_ADMIN_TOKEN`, and with `ORRERY_PROXMOX_SPARE=true`, because the test PROBES AND USES
 * ADDRESSES IN THE NETWORK OF THE HOSTS.
 */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { firstRelease } from "../../../cli/init/templates.ts";
import { type RunOrrery, runOrrery } from "../spare-host/commands.ts";
import { testHost } from "../spare-host/run.ts";
import { configurationOf } from "./support/configuration.ts";
import { Nodes } from "./support/nodes.ts";
import { openSimulation } from "./support/simulation.ts";
import { target } from "./support/suite.ts";
import { guestsOf } from "./support/target.ts";

/** Simulated nodes run any patch. */
const allPatches = async (version: string) =>
  Array.from({ length: 50 }, (_, patch) => version.replace(/\d+$/, `${patch}`));
const published = {
  talos: () => allPatches(firstRelease.talos),
  kubernetes: () => allPatches(firstRelease.kubernetes),
};

(process.env.ORRERY_PROXMOX_SPARE && target.admin ? describe : describe.skip)("the test on a spare host", () => {
  async function configuration() {
    const paths = ["/access/users?full=1", "/access/roles", "/access/acl", "/pools"];
    const access = await Promise.all(paths.map((path) => target.admin.get(path)));
    const entries = access.flat().map((entry) => JSON.stringify(entry, Object.keys(entry).sort()));
    return { ...(await configurationOf(target)), access: entries.sort() };
  }

  /** @param interrupts is polled during `up` */
  async function run(interrupts: () => Promise<boolean> = async () => false) {
    const before = await configuration();
    const folder = mkdtempSync(join(tmpdir(), "orrery-spare-host-"));
    const signals = new EventEmitter();
    let simulation: Awaited<ReturnType<typeof openSimulation>> | undefined;
    let nodes: Nodes;
    const withNodes: RunOrrery = async (invocation) => {
      const { args, cwd, env } = invocation;
      if (args[0] === "init") return runOrrery(invocation);
      // The lab reads the versions when it opens, and keeps its state.
      simulation = await openSimulation(cwd, target.factory, env, async () => nodes.follow());
      nodes = Object.assign(nodes ?? new Nodes(target, simulation.lab.power), { power: simulation.lab.power });
      const timer = setInterval(async () => (await interrupts()) && signals.emit("SIGINT"), 2000);
      try {
        return await runOrrery({ ...invocation, env: simulation.env });
      } finally {
        clearInterval(timer);
        await simulation.close();
      }
    };
    const report = join(folder, "report.txt");
    const print = (text: string) => process.env.ORRERY_TEST_LOGS?.includes("orrery") && process.stderr.write(text);
    const code = await testHost(
      { address: target.api.endpoint, id: String(target.id), yes: true, report },
      {
        env: { ...process.env, PROXMOX_VE_API_TOKEN: target.admin.token },
        withDialog: (work) => work({ tell: print }),
        ...{ print, signals, runOrrery: withNodes, published },
      },
    );
    const text = readFileSync(report, "utf8");
    rmSync(folder, { recursive: true });
    assert.deepEqual(await configuration(), before);
    return { code, text };
  }

  it("passes, and leaves nothing", async () => {
    const { code, text } = await run();
    assert.equal(code, 0, text);
  });

  it("leaves nothing after an interrupt while the VMs are created", async () => {
    const { code, text } = await run(async () => (await guestsOf(target)).length > 0);
    assert.equal(code, 130, text);
    assert.match(text, /^removed VM \d+$/m);
  });
});
