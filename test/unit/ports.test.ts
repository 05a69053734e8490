import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { nodeFlags } from "../../tools/node-flags.ts";
import { freePort } from "../support/ports.ts";

describe("the ports that tests choose in advance", () => {
  it("are outside the range from which Linux assigns ports, and differ between processes", async () => {
    const own = await Promise.all([freePort(), freePort()]);
    const code = `import { freePort } from ${JSON.stringify(new URL("../support/ports.ts", import.meta.url))};
      process.stdout.write(String(await freePort()));`;
    const other = await promisify(execFile)(process.execPath, [...nodeFlags, "--input-type=module", "--eval", code]);
    const ports = [...own, Number(other.stdout)];
    assert.equal(new Set(ports).size, 3);
    for (const port of ports) assert.ok(port > 1023 && port < 32_768, String(port));
  });
});
