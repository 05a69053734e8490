import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { tokenKey, tokenVariable } from "../../../machines/proxmox/credentials.ts";
import { types } from "../../../model/resource-types.ts";
import { Nodes } from "./support/nodes.ts";
import { openRelay, type Relay } from "./support/relay.ts";
import { siteOfSuite, target } from "./support/suite.ts";
import { discover, guestsOf, type Target } from "./support/target.ts";

const {
  ORRERY_PROXMOX_OTHER_ENDPOINT: endpoint,
  ORRERY_PROXMOX_OTHER_TOKEN: token = "",
  ORRERY_PROXMOX_OTHER_BRIDGE: bridge,
} = process.env;

(endpoint ? describe : describe.skip)("a cluster on two hosts that know nothing of each other", () => {
  const site = siteOfSuite();
  let [other, nodes, relay, host] = [] as unknown as [Target, Nodes, Relay, string];
  /** The host behind the current endpoint of the second host. */
  let behind: Target;
  /** Gives the second host an endpoint with a new port. */
  async function connect(): Promise<void> {
    behind = { ...other };
    relay = await openRelay(behind, () => nodes.follow());
    const { diskStorage, imageStorage } = other;
    site.edit("shared", ({ proxmox }) => {
      for (const { name, shared } of [diskStorage, imageStorage])
        proxmox.storages[name] = { shared, content: ["iso", "images"] };
      proxmox.hosts[host] = {
        endpoint: relay.url,
        bridge: other.bridge,
        diskStorage: diskStorage.name,
        imageStorage: imageStorage.name,
      };
    });
  }
  /** Refreshes while the endpoint in the state leads to the first host, as after the second has left their Proxmox cluster. */
  async function refreshAtFormerEndpoint(): Promise<void> {
    const authorization = `PVEAPIToken=${process.env.PROXMOX_VE_API_TOKEN}`;
    behind.api = Object.create(target.api);
    behind.api.forward = (method, url, headers, body) =>
      target.api.forward(method, url, { ...headers, authorization }, body);
    await site.refresh("luna", types.vm);
    relay.close();
    await connect();
  }
  const worker = (part: string) => other.api.get(`/nodes/${host}/qemu/${other.firstVmId + 21}/${part}`);
  const processes = async () => [(await site.vm(11)).status.pid, (await worker("status/current")).pid];

  before(async () => {
    other = await discover({
      ...process.env,
      PROXMOX_VE_ENDPOINT: endpoint,
      PROXMOX_VE_API_TOKEN: token,
      ORRERY_PROXMOX_BRIDGE: bridge,
    });
    [host] = other.hosts;
    nodes = new Nodes(other, site.environment.nodes.power);
    site.environment.env[tokenVariable(host)] = token;
    await connect();
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1, hosts: [host], memoryMiB: 2048, diskGiB: 10 } };
    });
  });
  after("leaves no VM on the second host", async () => {
    relay.close();
    assert.deepEqual(await guestsOf(other), []);
  });

  it("creates each VM with the token, the bridge and the storage of its host", async () => {
    await site.succeed("up");
    assert.equal((await site.guests()).length, 1);
    const { net0, scsi0 } = await worker("config");
    assert.deepEqual([/bridge=(\w+)/.exec(net0)?.[1], scsi0.split(":")[0]], [other.bridge, other.diskStorage.name]);
    const state = site.files.files().find((path) => /\/stacks\/.*luna\.json$/.test(path)) ?? assert.fail();
    assert.doesNotMatch(readFileSync(state, "utf8"), /"apiToken":/);
  });

  it("keeps all VMs while an endpoint is down, and when endpoints are added or changed", async () => {
    const before = await processes();
    relay.close();
    try {
      assert.match(await site.fail("up --refresh"), /cannot refresh until the endpoint of \S+ answers/);
      const { result, warnings } = await site.succeed("up");
      assert.deepEqual([result, /until the endpoint answers/.test(warnings.join())], ["unchanged", true]);
    } finally {
      await connect();
    }
    site.edit("shared", ({ proxmox }) => {
      for (const name of target.hosts) proxmox.hosts[name].endpoint = site.environment.env.PROXMOX_VE_ENDPOINT;
    });
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(await processes(), before);
    assert.match(await site.fail(`forget-host ${host} --yes`), /is not lost/);
  });

  it("imports a lost state with a token from the stacks, and finds a VM in another group than planned", async () => {
    const before = await processes();
    delete site.environment.env[tokenVariable(host)];
    for (const stack of ["shared", "luna"]) await site.setSecret(stack, tokenKey(host), token);
    const setHosts = (hosts: string[]) => site.edit("luna", ({ workers }) => Object.assign(workers.wk, { hosts }));
    setHosts([...target.hosts, host]);
    rmSync(join(site.files.folder, "state/.pulumi"), { recursive: true });
    await site.succeed("import luna");
    await site.succeed("up");
    assert.deepEqual(await processes(), before);
    setHosts([host]);
  });

  it("records a VM again that a refresh has not found at a former endpoint", async () => {
    const before = await processes();
    await refreshAtFormerEndpoint();
    assert.match((await site.succeed("up luna --only")).warnings.join(), /exists on \S+, but not in the state/);
    assert.deepEqual(await processes(), before);
  });

  it("leaves the VM unchanged that such a refresh has found instead", async () => {
    const before = await processes();
    const foreign = { vmid: target.firstVmId + 21, name: "database", pool: target.pool };
    await target.api.change("POST", `/nodes/${target.hosts[0]}/qemu`, foreign);
    const { path, config } = await site.vm(21);
    try {
      await refreshAtFormerEndpoint();
      assert.match(await site.fail("preview luna --only"), /has mistaken VM \d+ "database"/);
      await site.succeed("up");
      assert.deepEqual([await processes(), (await site.vm(21)).config], [before, config]);
    } finally {
      await target.api.change("DELETE", path);
    }
  });
});
