import assert from "node:assert/strict";
import type { Volume } from "../../../src/operations/clients/talosctl.ts";
import { diskFindings } from "../../../src/operations/pending-settings/volumes.ts";

const gib = 2 ** 30;
const disk = (size: number, path = "/dev/sdb"): Volume => ({ disk: path, format: "gpt", label: "", size: size * gib });
const part = (label: string, index: number, size: number, offset?: number): Volume => ({
  ...{ disk: "/dev/sdb", format: "xfs", label, index, size: size * gib },
  ...(offset === undefined ? {} : { offset: offset * gib + 2 ** 20 }),
});
const system = [disk(10, "/dev/sda"), { ...part("META", 1, 0.001), disk: "/dev/sda" }];

async function reasons(volumes: Volume[], provisioning: object, install?: object): Promise<string[]> {
  const documents = [{ machine: { install } }, { kind: "UserVolumeConfig", name: "a", provisioning }];
  const disks = ["sda", "sdb"].map((name) => ({ dev_path: `/dev/${name}`, size: gib, serial: name }));
  const node = { name: "a", address: "", hasInstallDisk: install !== undefined };
  const text = documents.map((each) => JSON.stringify(each)).join("\n---\n");
  const found = await diskFindings("luna", node, text, { volumes: async () => volumes, disks: async () => disks });
  return found.map(({ reason }) => reason);
}

describe("partitions that differ from their configuration", () => {
  const grows = { grow: true };
  const cases: [string, Volume[], object, string[]][] = [
    ["a gap before the last one", [disk(100), part("u-b", 1, 10, 0), part("u-a", 2, 50, 49.99)], grows, []],
    ["a deleted one, without offsets", [disk(100), part("u-a", 2, 50)], grows, []],
    [
      "a gap behind it",
      [disk(100), part("u-a", 1, 10, 0), part("u-b", 2, 50, 40)],
      grows,
      ["has 10 GiB instead of 40 GiB"],
    ],
    [
      "one from an earlier installation",
      [disk(10), part("u-a", 1, 10)],
      { minSize: "20GiB" },
      ["has 10 GiB, less than its minimum of 20 GiB"],
    ],
    ["its relative size", [disk(100), part("u-b", 1, 20), part("u-a", 2, 40)], { maxSize: "50%" }, []],
    ["another relative size", [disk(100), part("u-a", 1, 50)], { maxSize: "-10GiB" }, ["has 50 GiB instead of 90 GiB"]],
    [
      "a selector that is not simple",
      [disk(10), part("u-a", 1, 10)],
      { diskSelector: { match: "disk.size > 0u || true && system_disk" } },
      [],
    ],
  ];
  for (const [name, volumes, provisioning, says] of cases) {
    it(`${says.length > 0 ? "include" : "do not include"} ${name}`, async () => {
      assert.deepEqual(
        await reasons([...system, ...volumes], provisioning),
        says.map((text) => `the volume a ${text}`),
      );
    });
  }

  it("do not include a system volume that has Talos' own limit", async () => {
    for (const [name, size] of Object.entries({ STATE: 0.1, IMAGECACHE: 1 })) {
      const volumes = [disk(64), part("META", 1, 0.001, 0), part(name, 2, size, 0.001)];
      const text = `{"machine":{}}\n---\n${JSON.stringify({ kind: "VolumeConfig", name })}`;
      const talosctl = { volumes: async () => volumes, disks: async () => [] };
      assert.deepEqual(
        await diskFindings("luna", { name: "a", address: "", hasInstallDisk: false }, text, talosctl),
        [],
      );
    }
  });

  it("include the system disk of bare metal", async () => {
    assert.deepEqual(await reasons(system, {}, { diskSelector: { serial: "sda" } }), []);
    assert.deepEqual(await reasons(system, {}, { diskSelector: { serial: "sdb" } }), [
      "Talos is on /dev/sda, which `installDisk` does not select",
    ]);
  });

  it("do not include those of a container's host", async () => {
    assert.deepEqual(await reasons([disk(100), part("u-a", 1, 10)], grows), []);
  });
});
