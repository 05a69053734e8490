import assert from "node:assert/strict";
import { systemDiskProblem } from "../../../../src/operations/configuration/configuration-problem.ts";

const main = "machine: {}\n";
const limit = "---\nkind: VolumeConfig\nname: EPHEMERAL\nprovisioning: { maxSize: 40GiB }\n";
const volume = (match: string) =>
  `---\nkind: UserVolumeConfig\nname: data\nprovisioning: { diskSelector: { match: "${match}" } }\n`;

describe("a new volume of a running node", () => {
  it("is refused on a system disk that EPHEMERAL has filled", () => {
    assert.match(
      systemDiskProblem(main, main + limit + volume("system_disk")) ?? "",
      /^EPHEMERAL already fills the system disk and cannot shrink, so the volume data would get no space; /,
    );
  });

  it("is accepted next to a limited EPHEMERAL, and on another disk", () => {
    assert.equal(systemDiskProblem(main + limit, main + limit + volume("system_disk")), undefined);
    assert.equal(systemDiskProblem(main, main + volume("!system_disk")), undefined);
  });
});
