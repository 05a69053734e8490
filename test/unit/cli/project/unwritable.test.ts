import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { mock } from "node:test";
import { explainedFileError, writeObstacle } from "../../../../src/cli/project/unwritable.ts";
import { table } from "../../../support/tables.ts";

const folder = import.meta.dirname;
const errorOf = (fields: object) => Object.assign(new Error("raw"), fields);

function obstacleWith({ code, uid = 1000, ...disk }): string | undefined {
  mock.method(fs, "accessSync", () => code && assert.fail(errorOf({ code })));
  mock.method(fs, "statfsSync", () => ({
    blocks: 9,
    bsize: 2 ** 20,
    bfree: 5,
    bavail: 1,
    files: 9,
    ffree: 1,
    ...disk,
  }));
  mock.method(process, "getuid", () => uid);
  syncBuiltinESMExports();
  try {
    return writeObstacle(join(folder, ".orrery", "work"))?.message;
  } finally {
    mock.restoreAll();
    syncBuiltinESMExports();
  }
}

table("src/cli/project: why a folder is not writable", obstacleWith, [
  ["it has just enough room", {}, undefined],
  ["read-only", { code: "EROFS" }, `cannot write to ${folder}: its file system is read-only`],
  ["no permission", { code: "EACCES" }, `cannot write to ${folder}: permission denied`],
  ["another error proves nothing", { code: "EIO" }, undefined],
  ["no blocks", { bavail: 0 }, `cannot write to ${folder}: its disk is full`],
  ["root has reserved blocks", { bavail: 0, uid: 0 }, undefined],
  ["no inodes", { ffree: 0 }, /its disk is full/],
  ["no limits", { blocks: 0, bavail: 0, files: 0, ffree: 0 }, undefined],
]);

table("src/cli/project: errors of files", (fields) => explainedFileError(errorOf(fields)).message, [
  ["read-only", { code: "EROFS", path: "a.yaml" }, "cannot write to a.yaml: its file system is read-only"],
  ["a quota", { code: "EDQUOT", syscall: "write" }, "cannot write to a file: your disk quota is used up"],
  ["no permission", { code: "EACCES", path: "a.yaml" }, "cannot access a.yaml: permission denied"],
  ["not that of a program", { code: "EACCES", syscall: "spawn git" }, "raw"],
  ["not another code", { code: "ENOENT" }, "raw"],
]);
