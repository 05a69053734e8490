import assert from "node:assert/strict";
import { readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { referenceTo } from "../../src/config/secret-text.ts";
import { withPulumi } from "./support/automation.ts";
import { argumentsSeen, holds, secretsOf } from "./support/secrets.ts";
import { TestSite } from "./support/site.ts";

describe("first up in the lab", () => {
  const site = new TestSite();
  const seen = argumentsSeen();
  after(() => site.remove());

  let output = "";
  before(() =>
    site.edit("luna", (config) => {
      const password = referenceTo("registryPassword");
      config.machine = { registryCredentials: { "registry.example.net": { username: "robot", password } } };
    }),
  );

  it("names the command that deploys shared, because a cluster cannot be previewed without it", async () => {
    const { stacks } = await site.run("preview luna --only");
    assert.equal(
      stacks.find(({ stack }) => stack === "luna")?.skipped,
      "because clusters need the images of shared; deploy it first: " + "npx orrery up shared",
    );
  });

  it("deploys shared, then luna, and every node is ready", async () => {
    const outcomes = await site.succeed("up luna", seen);
    output = JSON.stringify(outcomes);
    const { shared, luna } = outcomes;
    assert.equal(shared?.result, "changed");
    assert.equal(luna?.result, "changed");
    assert.ok(luna.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ name, role, vmId, state }) => [name, role, vmId, state]),
      [
        ["lunacp01", "controlplane", 102011, "ready"],
        ["lunacp02", "controlplane", 102012, "ready"],
        ["lunacp03", "controlplane", 102013, "ready"],
        ["lunawk01", "worker", 102021, "ready"],
        ["lunawk02", "worker", 102022, "ready"],
        ["lunawk03", "worker", 102023, "ready"],
      ],
    );
    assert.deepEqual(luna.warnings, []);
    assert.deepEqual(
      luna.changes.filter(({ operation }) => operation !== "create"),
      [],
    );
  });

  it("writes kubeconfig and talosconfig with access for the owner only", () => {
    for (const file of [".orrery/lab/luna/kubeconfig", ".orrery/lab/luna/talosconfig", ".orrery/lab/vault.key"]) {
      assert.equal(site.mode(file), 0o600, file);
    }
  });

  it("does not change the stack files", () => {
    assert.doesNotMatch(site.read("Pulumi.luna.yaml"), /encryptionsalt|secretsprovider|encryptedkey|secure/);
  });

  it("changes nothing the second time", async () => {
    const { shared, luna } = await site.succeed("up luna");
    assert.equal(shared?.result, "unchanged");
    assert.equal(luna?.result, "unchanged");
    assert.deepEqual(luna.changes, []);
  });

  it("updates a kubeconfig that is older than the state", async () => {
    const path = ".orrery/lab/luna/kubeconfig";
    const newest = site.read(path);
    writeFileSync(join(site.folder, path), "that of an earlier cluster");
    utimesSync(join(site.folder, path), 0, 0);
    const { luna } = await site.succeed("up luna --only");
    assert.equal(luna?.result, "unchanged");
    assert.equal(site.read(path), newest);
  });

  it("shows the same without running the program, also on another machine", async () => {
    rmSync(join(site.folder, ".orrery/lab/luna"), { recursive: true });
    const { luna } = await site.succeed("status luna");
    assert.ok(luna?.summary?.kind === "cluster");
    assert.equal(luna.summary.nodes.filter(({ state }) => state === "ready").length, 6);
  });

  describe("the secrets of the cluster", () => {
    let canaries: string[] = [];
    before(() => {
      const files = site.files().filter((file) => /\.orrery\/lab\/talos\//.test(file));
      const configurations = files.map((file) => readFileSync(file, "utf8")).filter((text) => /machine:/.test(text));
      const kubeconfig = site.read(".orrery/lab/luna/kubeconfig");
      const talosconfig = site.read(".orrery/lab/luna/talosconfig");
      canaries = [
        ...new Set([
          ...configurations.flatMap(secretsOf),
          ...secretsOf(talosconfig),
          ...[...kubeconfig.matchAll(/client-key-data: *(\S+)/g)].map((match) => match[1] ?? ""),
          site.read(".orrery/lab/vault.key").trim(),
        ]),
      ];
    });

    it("are known, so that they can be searched for", () => {
      assert.ok(canaries.length >= 10, `${canaries.length} secrets`);
    });

    it("replace references in the stack file", () => {
      const configurations = site
        .files()
        .filter((file) => /\.orrery\/lab\/talos\//.test(file))
        .map((file) => readFileSync(file, "utf8"));
      const passwords = configurations.flatMap((text) =>
        [...text.matchAll(/^ +password: (\S+)$/gm)].map(([, found]) => found),
      );
      assert.match(passwords[0] ?? "", /^[\w-]{32}$/);
      assert.equal(new Set(passwords).size, 1);
    });

    it("are not in plain text in the state, its backups and history", () => {
      const files = site.files().filter((file) => file.startsWith(join(site.folder, ".orrery/lab/state")));
      assert.ok(files.length >= 3);
      for (const file of files) {
        const text = readFileSync(file, "utf8");
        for (const canary of canaries) assert.ok(!holds(text, canary), `${file} holds a secret in the clear`);
      }
    });

    it("are not in plain text in stack files, outputs and the lab's records", () => {
      const { records } = site.world();
      for (const text of [output, site.read("Pulumi.luna.yaml"), JSON.stringify(records)]) {
        for (const canary of canaries) assert.ok(!holds(text, canary));
      }
    });

    it("are not in debug logs", async () => {
      let log = "";
      const onOutput = (text: string) => {
        log += text;
      };
      const onEvent = (event: object) => onOutput(JSON.stringify(event));
      const errors = await withPulumi(site, "luna", (stack) =>
        stack.up({ debug: true, onEvent, onOutput, onError: onOutput }),
      );
      assert.deepEqual(errors, []);
      assert.match(log, /Invoke RPC finished: tok=talos:client\/getConfiguration/);
      for (const canary of canaries) assert.ok(!holds(log, canary));
    });

    it("are not in the arguments of processes", () => {
      assert.ok(
        [...seen.lines].some((line) => line.includes("talosctl")),
        "tools were running",
      );
      for (const line of seen.lines) for (const canary of canaries) assert.ok(!holds(line, canary), line.slice(0, 200));
    });
  });
});
