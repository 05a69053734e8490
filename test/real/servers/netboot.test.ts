/**
 * Boots QEMU machines with BIOS from iPXE and the planned script.
 * Stand-ins: QEMU's own DHCP server and a web server replace Tinkerbell's Smee and the Image Factory. Debian's iPXE is too
 * old for the part of the script that UEFI runs.
 * @needs ipxe
 * @slow
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { valueAt } from "../../../src/config/schema-tree.ts";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { debianRoot } from "../../../tools/test-tools.ts";
import { controlPlane, metalCluster, planNetboot, withTinkerbell, worker } from "../../support/netboot.ts";
import { Servers } from "./servers.ts";

const scriptPath = /^\/pxe\/[0-9a-f]{64}\/v[\d.]+\/metal-amd64$/;
const firmware = ["usr/share/qemu", "usr/share/seabios", "usr/lib/ipxe/qemu"].flatMap((folder) => [
  "-L",
  join(debianRoot("debian-networks"), folder),
]);

describe("machines that boot from the network with BIOS", () => {
  const servers = new Servers();
  const requests: string[] = [];
  /** Answers like an Image Factory, but has no kernel. Source: siderolabs/image-factory, internal/frontend/http/standard.ipxe. */
  const factory = createServer(({ url: path = "" }, response) => {
    requests.push(path.replace(scriptPath, "script"));
    if (!scriptPath.test(path)) response.statusCode = 404;
    response.end("#!ipxe\n\nimgfree\nkernel /kernel talos.platform=metal\nboot\n");
  });
  let listening: Awaited<ReturnType<typeof listenOnLoopback>>;

  before(async () => {
    listening = await listenOnLoopback(factory);
    const home = metalCluster("home", 1, [controlPlane, { ...worker, netboot: "home" }], withTinkerbell("proxy"));
    const [hardware] = planNetboot("home", { home }, { image: { source: "factory", url: "https://factory" } }).hardware;
    const [link] = valueAt(hardware, ["spec", "interfaces"]) as object[];
    const script = String(valueAt(link, ["netboot", "ipxe", "contents"]));
    // QEMU emulates the machine's network, and connects this address to loopback.
    const url = listening.url.replace("127.0.0.1", "10.0.2.2");
    servers.file("auto.ipxe", `#!ipxe\n${script.replace("https://factory", url)}\n`);
  });
  after(async () => {
    listening?.close();
    await servers.stop();
  });

  /** Runs a machine whose firmware tries the network first, until its console or the factory show the expected result. */
  async function boot(options: string[], isDone: (output: string) => boolean): Promise<void> {
    requests.length = 0;
    const machine = spawn("qemu-system-x86_64", [
      ...[...firmware, "-m", "128", "-nographic", "-nodefaults", "-serial", "stdio", ...options],
      ...["-netdev", `user,id=lan,ipv6=off,tftp=${servers.folder},bootfile=auto.ipxe`],
      ...["-device", `virtio-net-pci,netdev=lan,mac=${worker.macAddress},bootindex=1`],
    ]);
    let output = "";
    for (const stream of [machine.stdout, machine.stderr]) stream.on("data", (data) => (output += data));
    for (let second = 0; second < 270 && !isDone(output) && machine.exitCode === null; second++) await setTimeout(1000);
    if (machine.kill("SIGKILL")) await once(machine, "exit");
    assert.ok(isDone(output), output);
  }

  it("an empty machine asks the factory for Talos, and tries again", async () => {
    await boot([], () => requests.length >= 3);
    assert.deepEqual(requests.slice(0, 3), ["script", "/kernel", "script"]);
  });

  it("an installed machine gets the script, and boots from its disk", async () => {
    // The boot sector prints `installed` to the serial port.
    const sector = Buffer.alloc(1024 ** 2);
    const print = [..."installed"].flatMap((letter) => [0xb0, letter.charCodeAt(0), 0xee]);
    sector.set([0xba, 0xf8, 0x03, ...print, 0xf4]);
    sector.set([0x55, 0xaa], 510);
    const file = join(servers.folder, "disk");
    writeFileSync(file, sector);
    const disk = ["-drive", `if=none,id=disk,format=raw,file=${file}`, "-device", "ide-hd,drive=disk,bootindex=2"];
    await boot(disk, (output) => /Press i to skip.*installed/s.test(output));
    assert.deepEqual(requests, []);
  });
});
