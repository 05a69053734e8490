/** `init` reads one machine in maintenance mode, and needs no cluster. A container has no disks, firmware or PCI devices. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { readStackFiles } from "../../../src/config/load.ts";
import { messageOf } from "../../../src/model/message.ts";
import { readEmptyMachine } from "../../../src/operations/observed/empty-machine.ts";
import { inTests } from "../../../src/setup/in-tests.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { talosctlPath } from "../../../src/util/required-tools.ts";
import { run } from "../../../src/util/run-tool.ts";
import { describeDriver, driver } from "./support/driver.ts";
import { within } from "./support/wait.ts";

const [node, macAddress, address, gateway] = ["empty", "02:00:00:66:00:65", "10.102.0.101", "10.102.0.254"];
const { talos = "v1.14.1" } = (await describeDriver()).release;

describe(`init with real Talos ${talos} in maintenance mode`, () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-init-"));
  const env = { [inTests]: "1", PATH: [dirname(talosctlPath(talos, true)), process.env.PATH].join(delimiter) };
  const init = (...args: string[]) =>
    run(process.execPath, [join(projectFolder, "tools/orrery.js"), "init", "--yes", "--folder", folder, ...args], {
      env: { ...process.env, ...env },
      timeoutSeconds: 300,
    });

  before("boots the machine", async () => {
    await driver("start", node, macAddress, `${address}/24`, gateway, "", talos, "");
    await within(300, () =>
      readEmptyMachine(address, talos).then(
        () => [],
        (error: unknown) => [messageOf(error)],
      ),
    );
  });
  after(async () => {
    await driver("remove", node);
    rmSync(folder, { recursive: true });
  });

  it("reads its version, architecture, memory and firmware", async () => {
    const machine = await readEmptyMachine(address, talos);
    const architecture = process.arch === "x64" ? "amd64" : process.arch;
    assert.deepEqual([machine.talos, machine.architecture, machine.enforcesSecureBoot], [talos, architecture, false]);
    assert.ok(Number(machine.memoryMiB) > 1024 && Number(machine.memoryMiB) < 2 ** 24, `${machine.memoryMiB} MiB`);
  });

  it("writes a site with its NIC and its network, and leaves it in maintenance mode", async () => {
    const { code, stdout, stderr } = await init("--machines", address, "--backend", "login");
    assert.equal(code, 0, stderr);
    assert.match(stdout, /lunacp01 {2}10\.102\.0\.11 \(now 10\.102\.0\.101\)/);
    const { shared, clusters } = readStackFiles(folder);
    assert.deepEqual(Object.keys(shared.proxmox.hosts), []);
    assert.partialDeepStrictEqual(clusters.luna, {
      network: { nodeSubnets: ["10.102.0.0/24"], gateways: [gateway], vip: "10.102.0.10" },
      metal: [{ role: "controlplane", suffix: 11, macAddress, maintenanceAddress: address }],
    });
    assert.equal((await readEmptyMachine(address, talos)).link.macAddress, macAddress);
  });
});
