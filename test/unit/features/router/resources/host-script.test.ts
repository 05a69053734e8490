import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hostScript } from "../../../../../src/features/router/resources/host-script.ts";

const hostAddresses = ["10.0.0.1", "fd00::1", "10.0.0.2"];

describe("script for Proxmox hosts", () => {
  it("changes and applies nothing while the SDN or any host's network has pending changes", () => {
    const etc = mkdtempSync(join(tmpdir(), "host-"));
    try {
      for (const folder of ["frr", "pve/sdn", "network/interfaces.d"])
        mkdirSync(join(etc, folder), { recursive: true });
      for (const tool of ["ifreload", "pvesh"])
        writeFileSync(join(etc, tool), `#!/bin/sh\necho ${tool}\n`, { mode: 0o755 });
      const write = (file: string, seconds: number) => {
        writeFileSync(join(etc, file), "text");
        utimesSync(join(etc, file), seconds, seconds);
      };
      const env = { ORRERY_ETC: etc, PATH: `${etc}:${process.env.PATH}` };
      const input = hostScript({ vnet: "vnet10", frr: "", hostAddresses });
      const run = () => execFileSync("sh", { env, input, encoding: "utf8", stdio: "pipe" });
      write("pve/sdn/zones.cfg", 100);
      assert.throws(run, /the SDN has changed since it was last applied/);
      assert.deepEqual(readdirSync(join(etc, "frr")), []);
      write("pve/sdn/.running-config", 100);
      write("pve/sdn/ipams.cfg", 200);
      assert.equal(run(), "ifreload\npvesh\n");
      write("pve/sdn/vnets.cfg", 200);
      assert.throws(run, /the SDN has changed/);
      write("pve/sdn/.running-config", 300);

      const member = (id: number, online: number) =>
        `  "pve0${id}": { "id": ${id}, "online": ${online}, "ip": "192.0.2.${id}"}`;
      const members = [member(1, 1), member(2, 1), member(3, 0)].join(",\n");
      writeFileSync(join(etc, "pve/.members"), `{\n"nodename": "pve01",\n"nodelist": {\n${members}\n  }\n}\n`);
      mkdirSync(join(etc, "pve/nodes/pve02"), { recursive: true });
      write("pve/nodes/pve02/ssh_known_hosts", 0);
      const answer = (status: number) =>
        writeFileSync(join(etc, "ssh"), `#!/bin/sh\necho ssh "$@"\nexit ${status}\n`, { mode: 0o755 });
      answer(0);
      assert.match(
        run(),
        /^ssh -n .*HostKeyAlias=pve02 .*pve02\/ssh_known_hosts .* root@192.0.2.2 test ! -e \/etc\/network\/interfaces.new\nifreload\npvesh\n$/,
      );
      answer(1);
      assert.throws(run, /pve02 has pending network changes/);
      answer(255);
      assert.throws(run, /cannot check pve02 for pending network changes/);
      answer(0);
      write("network/interfaces.new", 0);
      assert.throws(run, /this host has pending network changes/);
    } finally {
      rmSync(etc, { recursive: true });
    }
  });

  it("can be repeated, and keeps the lines of the user and of other clusters", () => {
    const etc = mkdtempSync(join(tmpdir(), "host-"));
    try {
      for (const folder of ["frr", "network/interfaces.d"]) mkdirSync(join(etc, folder), { recursive: true });
      for (const tool of ["ifreload", "pvesh", "sysctl"]) {
        writeFileSync(join(etc, tool), `#!/bin/sh\necho ${tool} "$@"\n`, { mode: 0o755 });
      }
      const file = join(etc, "frr/frr.conf.local");
      const env = { ORRERY_ETC: etc, PATH: `${etc}:${process.env.PATH}` };
      const run = (vnet: string, frr: string) =>
        execFileSync("sh", {
          env,
          input: hostScript({ vnet, peer: "fe80::1", frr, zone: "z1", hostAddresses }),
          encoding: "utf8",
          stdio: "pipe",
        });
      writeFileSync(file, "mine");
      run("vnet10", "old\n");
      run("vnet102", "other\n");
      assert.equal(run("vnet10", "new $x\n"), "ifreload -a\npvesh set /cluster/sdn\n");
      const block = (vnet: string, text: string) => `! begin of orrery ${vnet}\n${text}\n! end of orrery ${vnet}\n`;
      assert.equal(readFileSync(file, "utf8"), `mine\n${block("vnet102", "other")}${block("vnet10", "new $x")}`);
      assert.match(readFileSync(join(etc, "network/interfaces.d/orrery-vnet10"), "utf8"), /address fe80::1\/64/);

      // At each start of the bridge, addresses that another host has too are added again without detection.
      const failed = "7: vnet10 inet6 fe80::1/64 scope link dadfailed tentative";
      const ip = `#!/bin/sh\ncase "$*" in *show*) echo ${failed};; *) echo ip "$@";; esac\n`;
      writeFileSync(join(etc, "ip"), ip, { mode: 0o755 });
      const [, hook = "false"] =
        /post-up (.*)/.exec(readFileSync(join(etc, "network/interfaces.d/orrery-vnet10"), "utf8")) ?? [];
      assert.deepEqual(
        execFileSync("sh", ["-c", hook.replace(etc, '"$ORRERY_ETC"')], { env, encoding: "utf8" })
          .trim()
          .split("\n"),
        [
          "sysctl -qw net.ipv6.conf.vnet10.accept_dad=0",
          "ip address del fe80::1/64 dev vnet10",
          "ip address add fe80::1/64 dev vnet10 nodad",
          "sysctl -qw net.ipv4.ip_forward=1",
          "sysctl -qw net.ipv6.conf.all.forwarding=1",
        ],
      );

      // This exit node has the first two addresses, and already has the rule for IPv6.
      const tools = {
        ip: 'case "$*" in *show*2) ;; *) echo ip "$@";; esac',
        iptables: '[ "$4" = -A ] && echo iptables "$@"',
        ip6tables: '[ "$4" = -C ]',
      };
      for (const [tool, text] of Object.entries(tools)) {
        writeFileSync(join(etc, tool), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
      }
      const start = (name: string) =>
        execFileSync(join(etc, "network/if-up.d/orrery-z1"), { env: { ...env, IFACE: name }, encoding: "utf8" });
      assert.equal(start("vmbr0"), "");
      assert.equal(start("vrf_z1"), start("xvrfp_z1"));
      assert.deepEqual(start("xvrfp_z1").trim().split("\n"), [
        "iptables -w -t raw -A PREROUTING -i xvrfp_z1 -j CT --notrack",
        "ip route replace 10.0.0.1 via 10.255.255.1 dev xvrfp_z1 vrf vrf_z1",
        "ip route replace fd00::1 via fe80::1 dev xvrfp_z1 vrf vrf_z1",
      ]);
      writeFileSync(file, "! begin of orrery vnet10\nmine\n");
      assert.throws(() => run("vnet10", "new\n"), /only one of the lines/);
    } finally {
      rmSync(etc, { recursive: true });
    }
  });
});
