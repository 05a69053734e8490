import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { checkSelection } from "../../../../src/cli/cluster-state/stack-selection.ts";
import { foldersOf } from "../../../../src/cli/project/folders.ts";
import { filesWith } from "../../../../src/cli/project/own-files.ts";
import { beginRehearsal } from "../../../../src/features/backups/cli/recover/rehearsal.ts";
import { checkOwnFiles, type Purpose } from "../../../../src/program/plan/neighbor-files.ts";
import { canKeepRelease } from "../../../../src/program/shared/images.ts";
import { externalNetwork, sharedValue } from "../../../support/site.ts";

describe("the stack files of a command that reads or rescues a cluster", () => {
  let folder: string;
  const write = (stack: string, cluster: object | string, to = folder) =>
    writeFileSync(
      join(to, `Pulumi.${stack}.yaml`),
      typeof cluster === "string"
        ? cluster
        : stringify({ config: { "orrery:cluster": { release: "stable", ...cluster } } }),
    );
  /** Returns the stacks whose problems stop the command, and those whose problems it ignores. */
  const verdict = (purpose: Purpose | undefined, stacks = ["x"]) => {
    const { problems, selection } = checkSelection(folder, { verb: "status", stacks, lab: true, purpose });
    const names = (files: string[]) =>
      files
        .map((file) => file.split(".")[1])
        .sort()
        .join();
    return problems.length > 0
      ? `stops: ${names(filesWith(problems))}`
      : `ignores: ${names(filesWith(selection?.ignored ?? []))}`;
  };
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-own-files-"));
    write("shared", stringify({ config: { "orrery:shared": sharedValue() } }));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const typo = { id: 51, addon: {} };
  const rows: [name: string, x: object, y: object | string, read: string, rescue: string][] = [
    ["no mistake", {}, { id: 51 }, "ignores: ", "ignores: "],
    ["a neighbor's typo", {}, typo, "ignores: y", "ignores: y"],
    ["a neighbor's broken YAML", {}, "config: [", "ignores: y", "ignores: y"],
    ["a broken neighbor that it waits for", { after: "y" }, "config: [", "ignores: x,y", "ignores: x,y"],
    ["an unknown cluster that it waits for", { after: "z" }, { id: 51 }, "stops: x", "stops: x"],
    ["a neighbor with its name", {}, { id: 51, name: "x" }, "ignores: y", "stops: y"],
    ["its own typo", { addon: {} }, { id: 51 }, "stops: x", "stops: x"],
    ["its own unknown release", { release: "old" }, { id: 51 }, "stops: x", "stops: x"],
  ];
  for (const [name, x, y, read, rescue] of rows) {
    it(`with ${name}`, () => {
      write("x", { id: 50, ...x });
      write("y", y);
      assert.deepEqual([verdict("read"), verdict("rescue")], [read, rescue]);
    });
  }

  it("must all be valid for other commands, and so must that of shared", () => {
    write("x", { id: 50 });
    write("y", typo);
    assert.equal(verdict(undefined), "stops: y");
    write("shared", stringify({ config: { "orrery:shared": { ...sharedValue(), relase: {} } } }));
    assert.equal(verdict("read"), "stops: shared,y");
  });

  it("give no plan to a cluster with a mistake, if the command names no cluster", () => {
    write("x", { id: 50 });
    write("y", typo);
    write("z", { id: 52, release: "old" });
    const { selection } = checkSelection(folder, { verb: "status", stacks: [], lab: true, purpose: "read" });
    assert.deepEqual(selection?.stacks.toSorted(), ["shared", "x", "y", "z"]);
    assert.deepEqual(Object.keys(selection?.plans ?? {}), ["x"]);
  });

  /** Leaves the copy of an earlier command. */
  const writeCopy = (stack: string, cluster: object) => {
    const { work } = foldersOf(folder, true);
    mkdirSync(work, { recursive: true });
    write(stack, cluster, work);
  };

  it("must include a current version of each neighbor to deploy a cluster that boots their machines", () => {
    write("x", { id: 50, addons: { tinkerbell: true } });
    write("y", typo);
    const stops = () => filesWith(checkOwnFiles(foldersOf(folder, true), ["x"], "rescue").problems).join();
    assert.equal(stops(), "Pulumi.y.yaml");
    writeCopy("y", { id: 51 });
    assert.equal(stops(), "");
    writeCopy("y", { id: 53 });
    assert.equal(stops(), "Pulumi.y.yaml");
    write("y", "config: [");
    assert.equal(stops(), "Pulumi.y.yaml");
  });

  it("do not let a neighbor's typo hide its addresses from a rescue", () => {
    const elsewhere = { nodeSubnets: ["192.168.2.0/24"], gateways: ["192.168.2.1"], vip: "192.168.2.10" };
    const loadBalancerRanges = ["10.9.0.0/24"];
    write("x", { id: 50, network: { ...externalNetwork, loadBalancerRanges } });
    write("y", { ...typo, network: { ...externalNetwork, ...elsewhere } });
    assert.equal(verdict("rescue"), "ignores: y");
    write("y", { ...typo, network: { ...externalNetwork, ...elsewhere, loadBalancerRanges } });
    assert.equal(verdict("rescue"), "stops: x,y");
    writeCopy("y", { id: 51, network: { ...externalNetwork, ...elsewhere } });
    assert.deepEqual([verdict("read"), verdict("rescue")], ["ignores: y", "stops: x,y"]);
  });

  it("do not let shared delete the boot image of a neighbor whose old copy waits for no release", () => {
    write("x", { id: 50 });
    write("y", { ...typo, after: "x" });
    writeCopy("y", { id: 51 });
    const { problems, clusters } = checkOwnFiles(foldersOf(folder, true), ["shared"], "rescue");
    assert.deepEqual([problems, canKeepRelease(clusters.y)], [[], true]);
  });

  it("do not let a rehearsal start in the clone of a neighbor with an invalid file", () => {
    write("x", { id: 50 });
    write("y", "config: [");
    mkdirSync(join(foldersOf(folder, true).root, "y"), { recursive: true });
    const request = { folder, lab: true, json: false, clusters: ["x"] };
    assert.throws(
      () => beginRehearsal(request),
      /needs a new clone of the site, because this one is used for cluster y/,
    );
  });
});
