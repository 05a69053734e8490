import assert from "node:assert/strict";
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { clusterFiles, writeClusterFiles } from "../../../../src/cli/cluster-state/cluster-files.ts";
import {
  configKeys,
  copyStackFiles,
  mergeStackFile,
  withChangedStackFiles,
  withoutSecrets,
} from "../../../../src/cli/engine/work-copy.ts";
import { foldersOf } from "../../../../src/cli/project/folders.ts";
import { stackFilesIn } from "../../../../src/config/load.ts";

describe("cli/work-copy", () => {
  const source = "config:\n  orrery:cluster:\n    id: 102 # luna\n";

  it("keeps the engine's changes: the salt and, in the lab, secrets", () => {
    const earlier = [
      "encryptionsalt: v1:abc",
      "config:",
      "  orrery:cluster: { id: 101 }",
      "  orrery:token: { secure: v1:xyz }",
      "  orrery:plain: old",
    ].join("\n");
    assert.deepEqual(parse(mergeStackFile(source, earlier, true)), {
      encryptionsalt: "v1:abc",
      config: { "orrery:cluster": { id: 102 }, "orrery:token": { secure: "v1:xyz" } },
    });
    assert.deepEqual(parse(mergeStackFile(source, earlier, false)), {
      encryptionsalt: "v1:abc",
      config: { "orrery:cluster": { id: 102 } },
    });
  });

  it("prefers the stack file, and does not change its text without a reason", () => {
    const own = "encryptionsalt: v1:own\nconfig:\n  orrery:token: { secure: v1:own }\n";
    const earlier = "encryptionsalt: v1:abc\nconfig:\n  orrery:token: { secure: v1:xyz }\n";
    assert.equal(mergeStackFile(own, earlier, true), own);
    assert.equal(mergeStackFile(source, source, true), source);
    const otherProvider = "secretsprovider: awskms://alias/old\nencryptedkey: abc\n";
    assert.equal(mergeStackFile(own, otherProvider, true), own);
  });

  it("changes copies of the current stack files only", async () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-changed-"));
    const folders = foldersOf(project, true);
    mkdirSync(join(folders.root, "changed"), { recursive: true });
    writeFileSync(join(folders.root, "changed", "Pulumi.removed.yaml"), source);
    writeFileSync(join(project, "Pulumi.luna.yaml"), source);
    const change = (config: object) => Object.assign(config, { "orrery:cluster": { id: 103 } });
    const changed = await withChangedStackFiles(folders, { luna: change }, async (folder) =>
      stackFilesIn(folder).map((file) => parse(readFileSync(join(folder, file), "utf8"))),
    );
    assert.deepEqual(changed, [{ config: { "orrery:cluster": { id: 103 } } }]);
    rmSync(project, { recursive: true });
  });

  it("removes secrets and their key for the lab, and does not change a text without them", () => {
    const own = [
      "encryptionsalt: v1:own",
      "config:",
      "  orrery:cluster: { id: 102 }",
      "  orrery:token: { secure: v1:own }",
    ].join("\n");
    assert.deepEqual(parse(withoutSecrets(own)), { config: { "orrery:cluster": { id: 102 } } });
    assert.equal(withoutSecrets(source), source);
  });

  it("keeps the engine's changes while the stack file is missing, hidden from the program", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-copy-"));
    try {
      const folders = foldersOf(project, true);
      const file = join(project, "Pulumi.luna.yaml");
      const copy = join(folders.work, "Pulumi.luna.yaml");
      writeFileSync(file, source);
      copyStackFiles(folders, true);
      const written = { encryptedkey: "abc", config: { "orrery:token": { secure: "v1:xyz" } } };
      writeFileSync(copy, stringify(written));
      rmSync(file);
      copyStackFiles(folders, true);
      assert.deepEqual(stackFilesIn(folders.work), []);
      writeFileSync(file, source);
      copyStackFiles(folders, true);
      assert.deepEqual(parse(readFileSync(copy, "utf8")), {
        encryptedkey: "abc",
        config: { "orrery:cluster": { id: 102 }, "orrery:token": { secure: "v1:xyz" } },
      });
    } finally {
      rmSync(project, { recursive: true });
    }
  });

  it("is only written again if the stack file has changed", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-copy-"));
    try {
      const folders = foldersOf(project, true);
      const inodeAfter = (text: string): number => {
        writeFileSync(join(project, "Pulumi.luna.yaml"), text);
        copyStackFiles(folders, true);
        return statSync(join(folders.work, "Pulumi.luna.yaml")).ino;
      };
      const first = inodeAfter(source);
      assert.equal(inodeAfter(source), first);
      assert.notEqual(inodeAfter(source.replace("102", "103")), first);
    } finally {
      rmSync(project, { recursive: true });
    }
  });

  it("contains the project's charts and checksums of images; the lab has its own", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-copy-"));
    try {
      const target = (name: string, lab: boolean) => {
        const folders = foldersOf(project, lab);
        for (const _ of [1, 2]) copyStackFiles(folders, lab);
        const path = join(folders.work, name);
        return existsSync(path) ? realpathSync(path) : undefined;
      };
      for (const name of ["vendor/charts", "vendor/images"]) {
        assert.equal(target(name, false), realpathSync(join(project, name)));
        assert.equal(target(name, true), undefined);
      }
    } finally {
      rmSync(project, { recursive: true });
    }
  });

  it("contains the project file of the program, if the folder has none", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-copy-"));
    try {
      const folders = foldersOf(project, true);
      const copied = () => {
        copyStackFiles(folders, true);
        return readFileSync(join(folders.work, "Pulumi.yaml"), "utf8");
      };
      assert.match(copied(), /^main: index\.ts$/m);
      writeFileSync(join(project, "Pulumi.yaml"), "name: orrery\n");
      assert.equal(copied(), "name: orrery\n");
    } finally {
      rmSync(project, { recursive: true });
    }
  });

  it("finds the files of a project folder that was moved", () => {
    const parent = mkdtempSync(join(tmpdir(), "orrery-moved-"));
    try {
      mkdirSync(join(parent, "old"));
      copyStackFiles(foldersOf(join(parent, "old"), false), false);
      renameSync(join(parent, "old"), join(parent, "new"));
      const folders = foldersOf(join(parent, "new"), false);
      copyStackFiles(folders, false);
      assert.equal(realpathSync(join(folders.work, ".orrery")), realpathSync(folders.root));
    } finally {
      rmSync(parent, { recursive: true });
    }
  });

  it("keeps values of merge keys", () => {
    const own = [
      "common: &common { environment: test }",
      "encryptionsalt: v1:own",
      "config:",
      "  orrery:cluster: { id: 102, labels: { <<: *common } }",
    ].join("\n");
    const { config } = parse(withoutSecrets(own));
    assert.deepEqual(config, { "orrery:cluster": { id: 102, labels: { environment: "test" } } });
  });

  it("lists configuration keys", () => {
    assert.deepEqual(configKeys(source), ["orrery:cluster"]);
    assert.deepEqual(configKeys(""), []);
  });
});

describe("src/cli/summary: cluster files", () => {
  it("are replaced, so that an interrupted run leaves no incomplete ones", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-files-"));
    const folders = foldersOf(project, false);
    writeClusterFiles(folders, "luna", { kubeconfig: "old" });
    const opened = openSync(clusterFiles(folders, "luna").kubeconfig, "r");
    writeClusterFiles(folders, "luna", { kubeconfig: "new" });
    assert.equal(readFileSync(opened, "utf8"), "old");
    closeSync(opened);
    rmSync(project, { recursive: true });
  });
});
