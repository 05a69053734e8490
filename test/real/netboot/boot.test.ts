/**
 * Boots QEMU machines from the real Tinkerbell. `npm run test:real -- netboot` gives it its own network namespace.
 * uefi.test.ts has UEFI.
 * @needs etcd kube-apiserver kubectl tinkerbell dnsmasq qemu-system-x86_64 namespaces
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { controlPlane, metalCluster, planNetboot, withTinkerbell, worker } from "../../support/netboot.ts";
import { eventually, Servers } from "../servers/servers.ts";

const [router, address] = ["192.168.1.1", "192.168.1.230"];
const factoryUrl = "http://factory.example.net:8080";
const script = /^\/pxe\/[0-9a-f]{64}\/v1\.12\.0\/metal-amd64$/;

describe("machines that boot from the real Tinkerbell", () => {
  const servers = new Servers();
  const requests: { from: string; path: string }[] = [];
  /** Answers like an Image Factory, but has no kernel. Source: siderolabs/image-factory, internal/frontend/http/standard.ipxe. */
  const factory = createServer(({ url: path = "", socket }, response) => {
    requests.push({ from: socket.remoteAddress ?? "", path });
    if (!script.test(path)) response.statusCode = 404;
    response.end(`#!ipxe\n\nimgfree\nkernel ${factoryUrl}/kernel talos.platform=metal\nboot\n`);
  });
  let running: ChildProcess[] = [];
  const stop = (children: ChildProcess[]) =>
    Promise.all(children.map((child) => child.exitCode === null && child.kill("SIGKILL") && once(child, "exit")));

  before(async () => {
    assert.equal(
      JSON.parse(servers.run(["ip", "-json", "link"])).filter(({ link_type }) => link_type === "ether").length,
      0,
      "needs an empty network namespace",
    );
    const links = [
      "link set lo up",
      "link add switch up type bridge",
      "tuntap add machine mode tap",
      "link set machine up master switch",
    ];
    for (const [name, own] of Object.entries({ router, tinkerbell: address })) {
      links.push(`link add ${name} up type veth peer name ${name}-port`, `link set ${name}-port up master switch`);
      links.push(`address add ${own}/24 dev ${name}`);
    }
    servers.run(["ip", "-batch", "-"], {}, links.join("\n"));
    await once(factory.listen(8080, router), "listening");
    await servers.startKubernetes();
    servers.kubectl("create namespace tinkerbell");
  });
  after(async () => {
    factory.close();
    await servers.stop();
  });

  async function serve(mode: string): Promise<void> {
    await stop(running);
    const leases = [
      "--dhcp-range=192.168.1.0,static",
      `--dhcp-host=${worker.macAddress},192.168.1.21`,
      "--leasefile-ro",
    ];
    const disabled = ["tink-server", "tink-controller", "rufio-controller", "secondstar", "ui"];
    const dnsmasq = "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --bind-interfaces --interface=router";
    const tinkerbell = `tinkerbell --dhcp-mode=${mode} --dhcp-bind-interface=tinkerbell --bind-address=0.0.0.0`;
    running = [
      servers.start([
        ...dnsmasq.split(" "),
        `--host-record=factory.example.net,${router}`,
        ...(mode === "proxy" ? leases : []),
      ]),
      servers.start([
        ...tinkerbell.split(" "),
        `--backend-kube-config=${servers.env.KUBECONFIG}`,
        `--public-ipv4=${address}`,
        ...disabled.map((part) => `--enable-${part}=false`),
      ]),
    ];
    const home = metalCluster("home", 1, [controlPlane, { ...worker, netboot: "home" }], withTinkerbell(mode));
    const url = factoryUrl.replace("http:", "https:");
    const planned = planNetboot("home", { home }, { image: { source: "factory", url } });
    // iPXE only trusts public certificate authorities.
    const hardware = JSON.parse(JSON.stringify(planned.hardware).replaceAll(url, factoryUrl));
    // The API server rejects fields that the definitions, which Tinkerbell registers, do not have.
    await eventually(() => servers.apply(...hardware));
    await eventually(() =>
      servers.run(["curl", "-fsS", `http://${address}:7080/ipxe/script/${worker.macAddress}/auto.ipxe`]),
    );
  }

  /** Runs a machine whose firmware tries the network first, until its console or the factory show the expected result. */
  async function boot(options: string[], isDone: (output: string) => boolean): Promise<void> {
    requests.length = 0;
    const machine = spawn("qemu-system-x86_64", [
      ...["-m", "512", "-nographic", "-nodefaults", "-serial", "stdio", ...options],
      ...["-netdev", "tap,id=lan,ifname=machine,script=no,downscript=no"],
      ...["-device", `virtio-net-pci,netdev=lan,mac=${worker.macAddress},bootindex=1`],
    ]);
    let output = "";
    for (const stream of [machine.stdout, machine.stderr]) stream.on("data", (data) => (output += data));
    for (let second = 0; second < 270 && !isDone(output) && machine.exitCode === null; second++) await setTimeout(1000);
    await stop([machine]);
    assert.ok(isDone(output), output);
  }

  /** Returns a disk with a boot sector that prints `installed`. */
  function installedDisk(): string[] {
    const sector = Buffer.alloc(1024 ** 2);
    const print = [..."installed"].flatMap((letter) => [0xb0, letter.charCodeAt(0), 0xee]);
    sector.set([0xba, 0xf8, 0x03, ...print, 0xf4]);
    sector.set([0x55, 0xaa], 510);
    const file = join(servers.folder, "disk");
    writeFileSync(file, sector);
    return ["-drive", `if=none,id=disk,format=raw,file=${file}`, "-device", "ide-hd,drive=disk,bootindex=2"];
  }

  for (const mode of ["reservation", "proxy"]) {
    describe(`in mode ${mode}`, () => {
      before(() => serve(mode));

      it("an empty machine with BIOS asks the factory for Talos from the node's address, and tries again", async () => {
        await boot([], () => requests.length >= 3);
        assert.deepEqual(
          requests.slice(0, 3).map(({ from, path }) => [from, path.replace(script, "script")]),
          ["script", "/kernel", "script"].map((path) => ["192.168.1.21", path]),
        );
      });

      it("an installed machine with BIOS gets the script, and boots from its disk", async () => {
        await boot(installedDisk(), (output) => /Press i to skip.*installed/s.test(output));
        assert.deepEqual(requests, []);
      });

      it("serves no script to another machine", () => {
        const url = `http://${address}:7080/ipxe/script/a0:36:9f:00:00:99/auto.ipxe`;
        assert.equal(servers.run(["curl", "-sw", "%{http_code}", url]), "404");
      });
    });
  }
});
