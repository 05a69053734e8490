import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { readStackFiles } from "../../../config/load.ts";
import { talosctlPath } from "../../../machines/tools/required-tools.ts";
import type { PublishedImage } from "../../../model/facts.ts";
import type { Open } from "./support/client.ts";
import { siteOfSuite, target } from "./support/suite.ts";

describe("import of a VM that was created by hand", () => {
  const site = siteOfSuite(["shared"]);
  const { api, admin, hosts, pool, id, firstVmId, bridge, diskStorage } = target;
  const [suffix, address, gateway] = [800, `10.${id}.0.50`, `10.${id}.0.1`];
  const vmid = firstVmId + suffix;
  const cwd = join(site.files.folder, "talos");
  const command = `import home --talosconfig ${join(cwd, "talosconfig")} --node ${address} --id ${id}`;

  /** Without an administrator, the VM has to be in the pool from the start. */
  async function createVm({ fileIds }: PublishedImage): Promise<void> {
    await (admin ?? api).change("POST", `/nodes/${hosts[0]}/qemu`, {
      ...{ vmid, name: "ctrl", description: "my notes", sockets: 2, cores: 1, memory: 2048, cpu: "x86-64-v2-AES" },
      ...{ bios: "ovmf", efidisk0: `${diskStorage.name}:1,efitype=4m`, virtio0: `${diskStorage.name}:10` },
      ...{ ide0: `${fileIds[hosts[0]]},media=cdrom`, ide2: `${diskStorage.name}:cloudinit` },
      ...{ net0: `virtio,bridge=${bridge},tag=${id}`, ipconfig0: `gw=${gateway},ip=${address}/24` },
      ...(admin ? {} : { pool }),
    });
    await (admin ?? api).change("POST", `/nodes/${hosts[0]}/qemu/${vmid}/status/start`);
    await site.untilListed(vmid, "running");
  }

  /** With the installer of the release, the first `up` needs no upgrade. */
  async function createCluster({ installer }: PublishedImage): Promise<void> {
    const { talos, kubernetes } = readStackFiles(site.files.folder).shared.releases.stable;
    const link = {
      deviceSelector: { physical: true },
      addresses: [`${address}/24`],
      routes: [{ network: "0.0.0.0/0", gateway }],
    };
    const patches = [
      { machine: { network: { interfaces: [link] } } },
      { apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "off", hostname: "ctrl" },
    ].map((patch) => `--config-patch ${JSON.stringify(patch)}`);
    const versions = `--kubernetes-version ${kubernetes} --install-image ${installer} --install-disk /dev/vda`;
    await run(talosctlPath(talos), `gen config home https://${address}:6443 ${versions} ${patches.join(" ")}`);
    const { nodes, world } = site.environment;
    await nodes.follow();
    for (const step of ["apply-config --insecure --file controlplane.yaml", `bootstrap -e ${address}`]) {
      await world.clock.sleep(180_000);
      await run("talosctl", `--talosconfig talosconfig -n ${address} ${step}`);
    }
    await world.clock.sleep(180_000);
  }

  async function run(program: string, line: string, folder = "."): Promise<string> {
    const options = { cwd: join(cwd, folder), env: site.environment.env };
    return (await promisify(execFile)(program, line.split(" "), options)).stdout;
  }

  before(async () => {
    mkdirSync(cwd);
    // The VM has no port for the guest agent.
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { extensions: [] }));
    await site.succeed("up shared");
    const { images } = JSON.parse(await run("pulumi", "stack output --json --stack shared", "../.orrery/work"));
    await createVm(images.stable);
    await createCluster(images.stable);
  });

  it("refuses a VM outside the pool before it writes anything", async function () {
    if (!admin) this.skip();
    assert.match(await site.fail(command), new RegExp(`fix: pveum pool modify ${pool} --vms ${vmid}`));
    assert.ok(!existsSync(join(site.files.folder, "Pulumi.home.yaml")));
    await admin.change("PUT", "/pools", { poolid: pool, vms: vmid });
  });

  it("counts the cores of all sockets, and the first up keeps the hardware", async () => {
    const hardware = ({ digest: _digest, scsihw: _scsihw, ostype: _ostype, ...config }: Open) => config;
    const before = await site.vm(suffix);
    await site.succeed(command);
    const { cores, sockets } = parse(site.files.read("Pulumi.home.yaml")).config["orrery:cluster"].overrides.homecp01;
    assert.deepEqual({ cores, sockets }, { cores: 2, sockets: 2 });
    await site.succeed("up home --only");
    const after = await site.vm(suffix);
    assert.deepEqual(hardware(after.config), hardware(before.config));
    assert.deepEqual(
      after.pending.filter((key) => !["scsihw", "ostype"].includes(key)),
      [],
    );
  });
});
