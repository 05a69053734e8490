/**
 * Boots QEMU machines with UEFI from Tinkerbell's iPXE and the planned script. dnsmasq and a web server stand in for Smee
 * and the Image Factory. `npm run test:real -- netboot` runs this file in its own network namespace.
 * @needs dnsmasq qemu-system-x86_64 ovmf ipxe.efi namespaces
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { valueAt } from "../../../config/schema-tree.ts";
import { controlPlane, metalCluster, planNetboot, withTinkerbell, worker } from "../../support/netboot.ts";
import { ipxe } from "../../tools/suites/needs.ts";
import { Servers } from "../servers/servers.ts";
import { localSource } from "../servers/support/controllers.ts";

const router = "192.168.2.1";

/** Returns a program for UEFI, in the format PE32+, that prints a text to the serial port. */
function programThatPrints(text: string): Buffer {
  const file = Buffer.alloc(0x400);
  file.write("MZ");
  file.write("PE", 0x40);
  const header = { 60: 0x40, 68: 0x1_8664, 84: 0x22_00f0, 88: 0x20b, 156: 10, 196: 16 };
  const layout = { 104: 0x1000, 120: 0x1000, 124: 0x200, 144: 0x2000, 148: 0x200 };
  const section = { 336: 0x200, 340: 0x1000, 344: 0x200, 348: 0x200, 364: 0x6000_0020 };
  for (const [offset, value] of Object.entries({ ...header, ...layout, ...section })) {
    file.writeUInt32LE(value, Number(offset));
  }
  const print = [...text].flatMap((letter) => [0xb0, letter.charCodeAt(0), 0xee]);
  file.set([0x66, 0xba, 0xf8, 0x03, ...print, 0xeb, 0xfe], 0x200);
  return file;
}

describe("machines that boot from the network with UEFI", () => {
  const servers = new Servers();
  let requests = 0;
  /** Does not know the schematic at the first request. */
  const factory = createServer(({ url }, response) => {
    if (url === "/kernel") response.end(programThatPrints("kernel from the factory"));
    else if (++requests === 1) response.writeHead(404).end();
    else response.end("#!ipxe\nimgfree\nkernel /kernel\nboot\n");
  });

  before(async () => {
    assert.equal(servers.run(["ip", "route", "show", "default"]), "", "needs its own network namespace");
    const links = ["link set lo up", "tuntap add dev uefi mode tap", `address add ${router}/24 dev uefi`];
    servers.run(["ip", "-batch", "-"], {}, [...links, "link set uefi up"].join("\n"));
    await once(factory.listen(8080, router), "listening");
    const [source, file] = [localSource("ipxe.efi"), join(servers.folder, "ipxe.efi")];
    copyFileSync(source ?? assert.fail(`download ${ipxe} to the folder ORRERY_TEST_SOURCES`), file);
    const home = metalCluster("home", 1, [controlPlane, { ...worker, netboot: "home" }], withTinkerbell("proxy"));
    const [hardware] = planNetboot("home", { home }, { image: { source: "factory", url: "https://factory" } }).hardware;
    const [link] = valueAt(hardware, ["spec", "interfaces"]) as object[];
    const script = String(valueAt(link, ["netboot", "ipxe", "contents"]));
    servers.file("auto.ipxe", `#!ipxe\n${script.replace("https://factory", `http://${router}:8080`)}\n`, 0o644);
    servers.start([
      ...["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--bind-dynamic", "--interface=uefi"],
      ...["--dhcp-range=192.168.2.21,192.168.2.21", "--leasefile-ro", "--enable-tftp", `--tftp-root=${servers.folder}`],
      ...["--dhcp-userclass=set:smee,Tinkerbell", "--dhcp-boot=ipxe.efi", "--dhcp-boot=tag:smee,auto.ipxe"],
    ]);
  });
  after(async () => {
    factory.close();
    await servers.stop();
  });

  /** Runs a machine whose firmware only boots from the network, until its console shows a text. */
  async function boot(disk: string, text: string): Promise<void> {
    requests = 0;
    const machine = spawn("qemu-system-x86_64", [
      ...["-machine", "q35", "-m", "512", "-nographic", "-nodefaults", "-serial", "stdio"],
      ...["-bios", "/usr/share/ovmf/OVMF.fd", "-drive", `if=virtio,readonly=on,${disk}`],
      ...["-netdev", "tap,id=lan,ifname=uefi,script=no,downscript=no"],
      ...["-device", `virtio-net-pci,netdev=lan,mac=${worker.macAddress},romfile=,bootindex=1`],
    ]);
    let output = "";
    for (const stream of [machine.stdout, machine.stderr]) stream.on("data", (data) => (output += data));
    // The firmware opens its menu if it cannot boot.
    const hasEnded = () => output.includes(text) || output.includes("UiApp") || machine.exitCode !== null;
    for (let second = 0; second < 270 && !hasEnded(); second++) await setTimeout(1000);
    if (machine.kill("SIGKILL")) await once(machine, "exit");
    assert.ok(output.includes(text), output);
  }

  it("an empty machine repeats a download that has failed", async () => {
    await boot("driver=null-co,read-zeroes=on", "kernel from the factory");
    assert.equal(requests, 2);
  });

  it("an installed machine boots from its disk", async () => {
    const disk = join(servers.folder, "disk");
    mkdirSync(join(disk, "EFI/BOOT"), { recursive: true });
    writeFileSync(join(disk, "EFI/BOOT/BOOTX64.EFI"), programThatPrints("installed system"));
    await boot(`driver=vvfat,label=EFI,dir=${disk}`, "installed system");
    assert.equal(requests, 0);
  });
});
