import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { neighborsIn, readNeighbors } from "../../../../src/cli/init/neighbors.ts";

describe("the addresses that have answered ARP", () => {
  it("are in the table of Linux", () => {
    const table = `IP address       HW type     Flags       HW address            Mask     Device
192.0.2.1        0x1         0x2         02:00:00:00:00:01     *        eth0
192.0.2.11       0x1         0x0         02:00:00:00:00:0b     *        eth0
`;
    assert.deepEqual(neighborsIn(table), ["192.0.2.1"]);
  });

  it("come from the program arp on macOS", async () => {
    const table = `? (192.0.2.1) at 2:0:0:0:0:1 on en0 ifscope [ethernet]
? (192.0.2.11) at (incomplete) on en0 ifscope [ethernet]`;
    const folder = mkdtempSync(join(tmpdir(), "orrery-arp-"));
    try {
      const arp = join(folder, "arp");
      assert.deepEqual(await readNeighbors("darwin", arp), []);
      writeFileSync(arp, `#!/bin/sh\n[ "$1" = -an ] && echo '${table}'\n`, { mode: 0o755 });
      assert.deepEqual(await readNeighbors("darwin", arp), ["192.0.2.1"]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
