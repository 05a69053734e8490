import assert from "node:assert/strict";
import { describe, it } from "mocha";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import { deployedIn } from "../../../../stacks/read/deployed.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { sharedValue, testCluster, testShared } from "../../../support/site.ts";

const component = "urn:pulumi:luna::orrery::orrery:index:TalosCluster";
const type = "proxmoxve:index/vmLegacy:VmLegacy";
const disk = (name: string, size: number) => ({ interface: name, size, datastoreId: "disks" });

/** State of two workers with a system disk of 64 GiB and a data disk of 100 GiB each. */
const deployed = deployedIn(
  Object.fromEntries(
    ["lunawk01", "lunawk02"].map((name, index) => [
      `${component}$${type}::${name}`,
      { type, outputs: { vmId: 102_021 + index, disks: [disk("scsi0", 64), disk("scsi1", 100)] } },
    ]),
  ),
);

function problems(config: Record<string, unknown>): string[] {
  const proxmox = sharedValue().proxmox as { storages: object };
  const storages = { ...proxmox.storages, fast: { shared: true, content: ["images"] } };
  const { wk, ...others } = config;
  const workers = { wk: { count: 2, dataDisksGiB: [100], ...(wk as object) } };
  const luna = testCluster({ id: 102, ...others, workers }, "luna");
  const files = { shared: testShared({ proxmox: { ...proxmox, storages } }), clusters: { luna } };
  return problemLines(() => planCluster("luna", files, { deployed })).map((line) =>
    line.replace("Pulumi.luna.yaml: orrery:cluster.", ""),
  );
}

describe("disks of a deployed cluster", () => {
  const smaller = "for smaller disks, add a pool with them, deploy it, then remove this one";
  const cases: [config: Record<string, unknown>, says: string[]][] = [
    [{}, []],
    [{ wk: { diskGiB: 80, dataDisksGiB: [100, 50] } }, []],
    [
      { wk: { diskGiB: 32 } },
      [
        `workers.wk.diskGiB: cannot shrink the disk scsi0 of lunawk01, which has 64 GiB (found 32, expected 64 or more; ${smaller})`,
      ],
    ],
    [
      { overrides: { lunawk02: { dataDisksGiB: [50] } } },
      [
        `overrides.lunawk02.dataDisksGiB: cannot shrink the disk scsi1 of lunawk02, which has 100 GiB (found 50, expected 100 or more; ${smaller})`,
      ],
    ],
    [
      { wk: { dataDisksGiB: undefined } },
      [
        "workers.wk.dataDisksGiB: cannot remove the disk scsi1 of lunawk01, because its data would be lost (to use fewer disks, add a pool with them, deploy it, then remove this one)",
      ],
    ],
    [
      { nodes: { storage: "fast" } },
      [
        'nodes.storage: cannot move the disk scsi0 of lunawk01 to another storage while the VM runs (found "fast", expected disks; move scsi0 and scsi1 of lunawk01, scsi0 and scsi1 of lunawk02 in Proxmox VE (Hardware > Disk Action > Move Storage), run pulumi refresh, then run `up`, which drains and restarts each VM to move its EFI disk and cloud-init drive)',
      ],
    ],
  ];
  for (const [config, says] of cases) {
    it(says[0] ?? `accepts ${JSON.stringify(config)}`, () => assert.deepEqual(problems(config), says));
  }
});
