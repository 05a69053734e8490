import assert from "node:assert/strict";
import { maintainHost, resumeHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("the machines of downstream clusters in the commands for hosts", () => {
  const site = new TestSite(["shared", "sol"]);
  const place = { lab: true, folder: site.folder };
  const terminal = { options: { display: () => silent, stop: neverStopped }, log: () => {} };
  before(async () => {
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, overrides: {} });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        domain: "example.net",
        clusters: { media: { id: 1, controlPlanes: 1, workers: 1 } },
      };
    });
    await site.deploy("sol");
  });
  after(() => site.remove());

  const vms = () => Object.values(site.world().parts.proxmox?.vms ?? {}).filter(({ config }) => !config.template);
  const places = () =>
    vms().map(({ config, host, status }) => `${config.name} ${host} ${status} ${config.tags.sort()}`);
  const nameOf = (subject: string) =>
    vms()
      .find(({ vmId }) => subject === `vm/${vmId}`)
      ?.config.name.replace(/-\w+$/, "");
  const order = (mark: number, kinds: RegExp) =>
    site.recordsSince(mark).flatMap(({ kind, subject }) => (kinds.test(kind) ? nameOf(subject) : []));

  it("migrate off a host and back, and are never shut down for it", async () => {
    const initial = places();
    const { host, config } = vms().find((vm) => vm.config.name.startsWith("media-workers")) ?? assert.fail();
    const refused = await maintainHost({ ...place, host, noMigration: true }, terminal);
    assert.match(
      refused.error ?? "",
      /media-workers-\w+ of the downstream cluster media cannot migrate .* shutdown sol`/,
    );
    const { error, others } = await maintainHost({ ...place, host }, terminal);
    assert.deepEqual(
      [error, others, vms().filter((vm) => vm.host === host && vm.status === "running")],
      [undefined, [], []],
    );
    assert.ok((await resumeHost({ ...place, host }, terminal)).returned.includes(config.name));
    assert.deepEqual(places(), initial);
  });

  it("stop after the workers of their management cluster, and start before it", async () => {
    const [initial, mark] = [places(), site.mark()];
    const { ok, done } = await shutDown({ ...place, clusters: ["sol"] }, terminal);
    const stopped = order(mark, /^vm\.(halt|shutdown)$/);
    assert.deepEqual([ok, done.length, stopped[0], stopped[3]], [true, 4, "solwk01", "media-control-plane"]);
    assert.deepEqual(await powerOn(place, terminal), { ok: true, done, failed: [] });
    assert.deepEqual(order(mark, /^vm\.start$/).slice(2), ["solcp01", "solwk01"]);
    assert.deepEqual([places(), site.recordsSince(mark, "machine.remediate")], [initial, []]);
  });
});
