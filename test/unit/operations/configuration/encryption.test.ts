import assert from "node:assert/strict";
import {
  encryptionProblem,
  userVolumeProblem,
} from "../../../../src/operations/configuration/configuration-problem.ts";

const encryption = "encryption: { provider: luks2 }";
const main = "machine: { type: worker }";
const volume = (name: string, more = "", kind = "VolumeConfig") => `---\nkind: ${kind}\nname: ${name}\n${more}`;
const join = (...documents: string[]) => documents.join("\n");

describe("disk encryption of running nodes", () => {
  const cases: [title: string, running: string, next: string, volumes: string | undefined][] = [
    ["that is unchanged", join(main, volume("STATE", encryption)), join(main, volume("STATE", encryption)), undefined],
    ["with a size", main, join(main, volume("EPHEMERAL", "provisioning: { maxSize: 10GiB }")), undefined],
    [
      "that would be enabled",
      main,
      join(main, volume("STATE", encryption), volume("EPHEMERAL", encryption)),
      "STATE and EPHEMERAL",
    ],
    [
      "that would be enabled by the older setting",
      main,
      join(
        "machine: { systemDiskEncryption: { ephemeral: {} } }",
        volume("EPHEMERAL", "provisioning: { maxSize: 10GiB }"),
      ),
      "EPHEMERAL",
    ],
    ["that would be disabled", join(main, volume("STATE", encryption)), main, "STATE"],
    ["of a new volume", main, join(main, volume("data", encryption, "UserVolumeConfig")), undefined],
    [
      "of an existing user volume",
      join(main, volume("data", "", "UserVolumeConfig")),
      join(main, volume("data", encryption, "UserVolumeConfig")),
      "data",
    ],
  ];
  for (const [title, running, next, volumes] of cases) {
    it(`${volumes ? "refuses" : "accepts"} volumes ${title}`, () => {
      assert.equal(
        encryptionProblem(running, next),
        volumes &&
          `Talos encrypts only empty partitions, so the encryption of ${volumes} cannot change; ` +
            "revert `machine.diskEncryption`, or reset one node at a time: docs/troubleshooting.md, Disk encryption",
      );
    });
  }
});

describe("user volumes of running nodes", () => {
  const data = volume("data", "", "UserVolumeConfig");
  const more = volume("more", "", "UserVolumeConfig");

  it("can be added and changed", () => {
    assert.equal(
      userVolumeProblem(join(main, data), join(main, more, volume("data", "a: 1", "UserVolumeConfig"))),
      undefined,
    );
  });

  it("cannot be removed, renamed or get another file system, because pods would not find their data", () => {
    const ext4 = volume("data", "filesystem: { type: ext4 }", "UserVolumeConfig");
    for (const next of [main, join(main, more), join(main, ext4)]) {
      assert.match(
        userVolumeProblem(join(main, data), next) ?? "",
        /^pods would find an empty folder .* user volume data \(xfs\);/,
      );
    }
  });
});
