import assert from "node:assert/strict";
import type { Open } from "./support/client.ts";
import { siteOfSuite, target } from "./support/suite.ts";

const { hosts, api } = target;
const reboot = process.env.ORRERY_PROXMOX_REBOOT ?? "";

(hosts.length < 3 || !reboot ? describe.skip : describe)("update-hosts", () => {
  const site = siteOfSuite();
  const [first = "", second = ""] = hosts;
  // The hosts need real time, and the lab counts polls.
  const slowPolling = { ORRERY_POLL_INTERVAL_MS: "2500" };
  const update = (command: string) => site.run(["update-hosts", "--yes", "--run", command], slowPolling);
  async function states(): Promise<string[]> {
    const vms = await Promise.all([11, 12, 13].map((suffix) => site.vm(suffix)));
    return vms.map(({ host, status, config }) => `${host} ${status.status} ${config.onboot} ${config.tags}`);
  }
  async function rebootedSince(startMs: number): Promise<string[]> {
    const all = await Promise.all(hosts.map((host) => api.get(`/nodes/${host}/status`)));
    return hosts.filter((_, index) => all[index].uptime * 1000 < Date.now() - startMs);
  }
  async function deploy(settings: object): Promise<string[]> {
    site.edit("luna", ({ controlPlanes }) => Object.assign(controlPlanes, { count: 3, ...settings }));
    const { code, output, stderr } = await site.run("up luna", { ORRERY_POLL_INTERVAL_MS: "1000" });
    assert.equal(code, 0, `${JSON.stringify(output)}\n${stderr.slice(-2000)}`);
    return states();
  }

  it("reboots all hosts in turn, and continues after a failed command", async () => {
    const usual = await deploy({});
    const startMs = Date.now();
    const failed = await update(`test "$ORRERY_HOST" != ${second} || exit 7; ${reboot}`);
    assert.match(failed.output.error, new RegExp(`^the command for ${second} has exited with 7\n`), failed.stderr);
    assert.deepEqual([failed.code, failed.output.updated, await rebootedSince(startMs)], [1, [first], [first]]);
    const continuedMs = Date.now();
    const { code, output, stderr } = await update(reboot);
    assert.equal(code, 0, `${output.error}\n${stderr}`);
    assert.deepEqual([output.skipped, output.updated], [[first], hosts.slice(1)]);
    assert.deepEqual([await rebootedSince(continuedMs), await states()], [hosts.slice(1), usual]);
  });

  it("reboots the hosts of control planes with high availability", async function () {
    const granted = (await api.get("/access/permissions?path=/"))["/"] ?? {};
    if (!("Sys.Console" in granted) || !target.diskStorage.shared) this.skip();
    const usual = await deploy({ ha: true });
    const startMs = Date.now();
    const { code, output, stderr } = await update(reboot);
    assert.equal(code, 0, `${output.error}\n${stderr}`);
    for (const { steps } of output.plan as Open[]) assert.match(steps[0].reason, /rule for high availability/);
    assert.deepEqual([output.updated, await rebootedSince(startMs), await states()], [hosts, hosts, usual]);
    await deploy({ ha: false });
  });
});
