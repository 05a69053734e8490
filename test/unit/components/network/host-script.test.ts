import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hostPreparation } from "../../../../components/network/host-script.ts";

describe("script for Proxmox hosts", () => {
  it("prepares a host through a pipe, and adds its settings once", () => {
    const etc = mkdtempSync(join(tmpdir(), "host-"));
    try {
      mkdirSync(join(etc, "sysctl.d"));
      for (const [tool, text] of Object.entries({ "apt-get": "cat >/dev/null", systemctl: "", sysctl: 'cat "$2"' })) {
        writeFileSync(join(etc, tool), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
      }
      const env = { ORRERY_ETC: etc, PATH: `${etc}:${process.env.PATH}` };
      const run = () => execFileSync("bash", { env, input: hostPreparation, encoding: "utf8" });
      const settings = "net.ipv4.conf.all.rp_filter=0\nnet.ipv4.conf.default.rp_filter=0\n";
      assert.deepEqual([run(), run()], [settings, settings]);
    } finally {
      rmSync(etc, { recursive: true });
    }
  });
});
