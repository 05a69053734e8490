import assert from "node:assert/strict";
import { revertedSettings } from "../../../../src/proxmox/vms/manual-settings.ts";

describe("settings of an administrator that an update of an imported VM would revert", () => {
  const cpu = { cores: 2, sockets: 1, type: "qemu64", flags: [], numa: false, limit: 0, hotplugged: 0, units: 1024 };
  const old = { cpu, memory: { dedicated: 4096, floating: 0 } };
  const [cores, memory] = [{ cpu: { cores: 4 } }, { memory: { dedicated: 8192 } }];
  const cases: [next: object, config: Record<string, string | number>, reverted: string[]][] = [
    [{ ...cores, ...memory }, {}, []],
    [cores, { cpu: "cputype=qemu64", sockets: 1, numa: 0, cpulimit: "0", balloon: 1024 }, []],
    [cores, { cpu: "host,flags=+aes", numa: 1, cpulimit: "1.5" }, ["cpu", "cpu flags", "numa", "cpulimit"]],
    [cores, { sockets: 2, vcpus: 3, cpuunits: 200 }, ["cpuunits", "sockets", "vcpus"]],
    [memory, { cpu: "host", balloon: 1024 }, ["balloon"]],
    [old, { cpu: "host", balloon: 1024 }, []],
  ];
  for (const [next, config, reverted] of cases) {
    it(`are [${reverted}] for ${Object.keys(next)} with ${JSON.stringify(config)}`, async () => {
      assert.deepEqual(await revertedSettings(old, next, true, async () => config), reverted);
    });
  }

  it("are none after a refresh", async () => {
    const refreshed = { cpu: { ...cpu, type: "host", flags: ["+aes", "-pcid"], numa: true, limit: 1.5 } };
    const config = { cpu: "host,flags=+aes;-pcid", numa: 1, cpulimit: "1.5" };
    assert.deepEqual(await revertedSettings(refreshed, cores, true, async () => config), []);
  });
});
