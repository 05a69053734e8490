import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { tokenVariable } from "../../machines/proxmox/credentials.ts";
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
  /** Gives the second host an endpoint with a new port. */
  async function connect(): Promise<void> {
    relay = await openRelay(other, () => nodes.follow());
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
      assert.match(await site.fail("up luna --only --refresh"), /connection refused/);
      const { result, warnings } = await site.succeed("up luna --only");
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
});
