import assert from "node:assert/strict";
import {
  DownstreamMoves,
  downstreamMachines,
} from "../../../src/features/downstream/operations/downstream-machines.ts";
import { DownstreamStart } from "../../../src/features/downstream/operations/downstream-start.ts";
import { requireLoss } from "../../../src/features/hosts/cli/forget-hosts.ts";
import { HostUpdate } from "../../../src/features/hosts/operations/host-update.ts";
import { PowerOn } from "../../../src/features/hosts/operations/power-on.ts";
import { findStrayVms } from "../../../src/features/hosts/operations/stray-vms.ts";
import { serveHttp } from "../../../src/lab/loopback.ts";
import { managementIdOf } from "../../../src/model/reserved-vm-ids.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { formerGroup } from "../../../src/program/proxmox-groups.ts";
import { checkCopy } from "../../../src/program/read/guests.ts";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { HaMembership } from "../../../src/proxmox/ha/membership.ts";
import { VmControl } from "../../../src/proxmox/vms/vm-control.ts";
import { freePort } from "../../support/ports.ts";

describe("operations with several endpoints", () => {
  const vmId = 50_501;
  const control = { signal: new AbortController().signal, done: () => {} };
  let servers: Record<string, { url: string; close: () => void }>;
  let changes: string[];
  let vms: VmControl;
  const hosted = (nodes = []) => ({
    ...{ vms, log: () => {}, progress: () => {}, healthTimeoutSeconds: 0, tag: "x" },
    ...{ cluster: { name: "x", nodes }, management: { id: managementIdOf(vmId), hosts: ["b"] } },
  });
  const serve = async (node: string, guest: object) =>
    serveHttp(
      ({ method, url = "" }, response) => {
        if (method !== "GET") changes.push(`${node} ${url.replace("/api2/json", "")}`);
        const replies = {
          nodes: [{ node, status: "online" }],
          resources: [{ type: "qemu", vmid: vmId, node, ...guest }],
          config: { description: "worker of pool wk of cluster y" },
          current: { status: "stopped" },
          rules: [],
        };
        response.end(JSON.stringify({ data: replies[url.replace(/.*\/|\?.*/g, "")] ?? { failback: 0 } }));
      },
      await freePort(),
    );
  beforeEach(async () => {
    changes = [];
    servers = {
      a: await serve("a", { name: "other", tags: "talos;worker" }),
      b: await serve("b", { name: "app-1", tags: "app;orrery-template;workers", hastate: "stopped" }),
    };
    const hosts = { a: { endpoint: servers.a.url }, b: { endpoint: servers.b.url } };
    vms = new VmControl(new ProxmoxApi({ insecure: false, hosts }, { PROXMOX_VE_API_TOKEN: "token" }));
  });
  afterEach(() => {
    for (const server of Object.values(servers)) server.close();
  });

  it("start and migrate a downstream machine, and not a VM with its ID in another group", async () => {
    const hosts: string[] = [];
    const record = async ({ host }) => void hosts.push(host);
    Object.assign(vms, { start: record, migrate: record, isRunning: async () => true });
    const inventory = await vms.inventory();
    await new PowerOn(hosted()).start(downstreamMachines(hosted(), inventory)[0].node);
    const moves = new DownstreamMoves(hosted(), "b");
    await moves.plan(inventory, { choose: async () => ({ target: "c" }) });
    await moves.leave(control);
    assert.deepEqual(hosts, ["b", "b"]);
  });

  it("keep the high availability of a VM whose ID another group uses", async () => {
    await (await new HaMembership(vms.api).keep(vmId, "b"))();
    assert.deepEqual(changes, [`b /cluster/ha/resources/vm:${vmId}`]);
  });

  for (const failing of ["/cluster/resources", "/status/current"]) {
    it(`do not move a VM with high availability if ${failing} fails`, async () => {
      const api = vms.api.of("b");
      const call = async (method, path) => (path.includes(failing) ? assert.fail("timeout") : api.call(method, path));
      await assert.rejects(new HaMembership({ call }).keep(vmId, "b"), /timeout/);
    });
  }

  it("find a stray VM with the ID of a known one", async () => {
    const [stray] = await findStrayVms([hosted()], await vms.inventory(), vms);
    assert.equal(stray?.vm.host, "a");
  });

  it("report downstream machines whose endpoint is down", async () => {
    servers.b.close();
    const { failures } = await new DownstreamStart(hosted(), assert.fail).finish();
    assert.match(String(failures[0]?.error), /host b cannot be read/);
  });

  it("unset noout only in the Proxmox cluster in which the update has set it", async () => {
    const current = { phase: "return", baseline: { ceph: {} }, others: [] };
    const journal = { current, ownsNoout: true, nooutHosts: ["b"], save: () => {} };
    for (const host of ["a", "b"]) {
      const update = new HostUpdate({ ...hosted(), ...control, journal, clusters: [], timeoutSeconds: 0 }, host);
      update.health.reasons = async () => [];
      await update.run();
    }
    assert.deepEqual([changes, journal.ownsNoout], [["b /cluster/ceph/flags/noout"], false]);
  });

  it("forget a host only while another endpoint answers", async () => {
    const [a, b] = Object.entries(servers).map(([host, { url }]) => ({ hosts: [host], endpoint: url }));
    await assert.rejects(requireLoss(b, [a]), /b is not lost/);
    servers.b.close();
    await requireLoss(b, [a]);
    servers.a.close();
    await assert.rejects(requireLoss(b, [a]), /no other endpoint answers/);
    await requireLoss(b, []);
  });

  it("let the first host of a site join another group once its own settings are forgotten", async () => {
    const resources = (suffix: string) =>
      [
        [types.localCommand, "data-center-firewall"],
        [types.securityGroup, "x-security-group"],
        [types.usbMapping, "mapping-stick"],
      ].map(([type, name]) => ({
        type,
        urn: `urn:pulumi:x::orrery::${type}::${name}${suffix}`,
        outputs: { name: "stick" },
      }));
    const join = (left) =>
      formerGroup({ name: "proxmox", hosts: ["a"] }, { proxmox: { hosts: { a: {} } } }, StoredResources.of(left));
    for (const own of resources("")) await assert.rejects(join([own]), /forget-host a/);
    await join(resources("-b"));
  });

  it("warn of a running copy of a node in another group, and refuse a VM that was moved there", () => {
    const node = { kind: "VM", vmId, name: "wk", host: "a" };
    const check = (other: object, guests = [node]) => checkCopy({ ...node, host: "b", ...other }, [node], guests);
    assert.match(check({}), /if it is a copy, stop it/);
    assert.deepEqual([check({ isOff: true }), check({ name: "other" }, [])], [undefined, undefined]);
    assert.throws(() => check({}, []), /is on b instead of a/);
  });
});
