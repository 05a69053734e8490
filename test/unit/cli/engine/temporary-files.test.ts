import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { openStack, openWorkspace } from "../../../../src/cli/engine/workspace.ts";
import { deleteCopies } from "../../../../src/program/cluster/kubeconfig-copies.ts";

describe("the Kubernetes provider's copies of a kubeconfig", () => {
  const { PATH } = process.env;
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-copies-"));
  });
  afterEach(() => {
    process.env.PATH = PATH;
    rmSync(folder, { recursive: true });
  });

  it("are deleted after each operation of the engine, even if it fails", async () => {
    const script =
      '#!/bin/sh\n[ "$1" = version ] && echo v3.279.0 && exit\nmktemp "$TMPDIR/kubeconfigXXXXXX" >> copies\nexit 1\n';
    writeFileSync(join(folder, "pulumi"), script, { mode: 0o755 });
    process.env.PATH = folder + delimiter + PATH;
    const workspace = await openWorkspace({ program: async () => ({}), workDir: folder, envVars: {} });
    const stack = await openStack("select", "x", workspace);
    for (const operation of ["preview", "up", "refresh", "destroy"]) await assert.rejects(stack[operation]());
    const copies = readFileSync(join(folder, "copies"), "utf8").trim().split("\n");
    assert.deepEqual(copies.map(existsSync), [false, false, false, false]);
  });

  it("are the only files that the program deletes under plain Pulumi", () => {
    const own = "client-key-data: b3du\n";
    const kept = { kubeconfig1: own, kubeconfig222222: "client-key-data: b3RoZXI=\n", kubeconfig333333: own };
    for (const [name, text] of Object.entries({ ...kept, kubeconfig444444: own }))
      writeFileSync(join(folder, name), text);
    utimesSync(join(folder, "kubeconfig333333"), 1, 1);
    deleteCopies([own], folder, 2000);
    assert.deepEqual(readdirSync(folder).sort(), Object.keys(kept));
  });

  it("of a killed run are deleted by the next one, unless a provider from that time still runs", () => {
    const [own, file] = ["client-key-data: b3du\n", join(folder, "kubeconfig333333")];
    writeFileSync(file, own);
    utimesSync(file, 100, 100);
    const provider = (startMs: number) => ({ startMs, text: "/plugins/pulumi-resource-kubernetes\x00127.0.0.1" });
    deleteCopies([own], folder, 200_000, [provider(99_000), provider(201_000)]);
    assert.ok(existsSync(file));
    deleteCopies([own], folder, 200_000, [{ startMs: 0, text: "bash" }, provider(201_000)]);
    assert.ok(!existsSync(file));
  });
});
