import assert from "node:assert/strict";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { runCli } from "../../../src/cli/backend/cli.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { credentialsIn } from "../../../src/operations/certificates/certificates.ts";
import { ownBackupKey, ownBackupSettings } from "../../support/backup-settings.ts";
import { runCommand } from "../support/certificates.ts";
import { changesOf, importOf } from "../support/import.ts";
import { credentialsOf, errorsOf, rotateLuna } from "../support/rotation.ts";
import { argumentsSeen, holds, secretsOf } from "../support/secrets.ts";
import { TestSite } from "../support/site.ts";
import { addSveltos, authoritiesOfSveltos } from "../support/sveltos.ts";

const both = { apis: ["talos" as const, "kubernetes" as const] };
const unknown = "tls: unknown certificate authority";

function deployed(settings: object): TestSite {
  const site = new TestSite();
  before(async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } }, ...settings }));
    await site.deploy("luna");
  });
  after(() => site.remove());
  return site;
}

function machinesOf(site: TestSite) {
  return Object.values(site.world().parts.talos?.machines ?? {});
}

async function assertUnchanged(site: TestSite) {
  const { luna } = await site.succeed("preview luna --only --refresh");
  assert.deepEqual([luna?.result, luna?.changes], ["unchanged", []]);
}

describe("rotation with three control planes", () => {
  const site = deployed({ addons: {}, rollout: { healthTimeoutSeconds: 200 } });
  const addresses = [11, 12, 13, 21].map((suffix) => `fd00:102::${suffix}`);

  it("changes nothing if a node is down, or without an API", async () => {
    const mark = site.mark();
    const faults: FaultRule[] = [{ provider: "talosctl", subject: "::21", kind: "error", message: "no route to host" }];
    await assert.rejects(rotateLuna(site, both, { faults }), {
      message:
        "no certificate authority of cluster luna was changed: not all nodes are available: talosctl get machineconfig on " +
        "lunawk01 (fd00:102::21) failed: no route to host; start them, or leave out lost ones with --without lunawk01",
    });
    await assert.rejects(rotateLuna(site, { ...both, without: ["x"] }), /--without must be one of lunacp01, .*got "x"/);
    const { code, text } = await runCommand(site, "rotate luna");
    assert.deepEqual([code, text.includes("rotate requires --talos, --kubernetes or both")], [2, true]);
    assert.deepEqual(site.recordsSince(mark, "node.configure"), []);
    await assertUnchanged(site);
  });

  it("refuses `up` after a failure halfway, finishes, and keeps the API and the kubelets working", async () => {
    const leaked = credentialsOf(site);
    const mark = site.mark();
    const lines: string[] = [];
    const log = (line: string) => void lines.push(line);
    const seen = argumentsSeen();
    // The second control plane drops the old authority of Talos, and its response is lost. The third one fails.
    const apply = { provider: "talosctl", operation: "apply-config" };
    const faults: FaultRule[] = [
      { ...apply, subject: "::12", kind: "lost", skip: 2, times: 1 },
      { ...apply, subject: "::13", kind: "error", skip: 2 },
    ];
    await assert.rejects(
      rotateLuna(site, both, { faults, log }),
      /has stopped: .*lunacp03.*the same command continues/,
    );
    const nodes = ["lunacp01", "lunacp02", "lunacp03", "lunawk01"];
    const configured = site.recordsSince(mark, "node.configure").map(({ subject }) => subject);
    assert.deepEqual(configured, [...nodes, ...nodes, "lunacp01", "lunacp02"]);
    assert.deepEqual(await errorsOf(site, addresses, leaked), [unknown, unknown, "", "", ""]);
    assert.deepEqual(await errorsOf(site, addresses), ["", "", "", "", ""]);

    const stopped = site.mark();
    const unfinished =
      /rotation of the Talos certificate authority of luna has not finished; .* luna --talos --kubernetes/;
    await site.withEngine("luna", async (stack, options) => {
      await assert.rejects(stack.up(options, true), unfinished);
      await assert.rejects((await stack.stack()).up({ target: ["**lunacp01"] }), unfinished);
    });
    assert.match((await site.succeed("status luna")).luna?.warnings.join() ?? "", unfinished);
    await assert.rejects(rotateLuna(site, { apis: ["kubernetes"] }), /another rotation has not finished; first run/);
    assert.deepEqual(site.recordsSince(stopped, "node.configure"), []);

    // Before the new authority issues a certificate, all pods have restarted with both.
    const rootCas = () =>
      Object.values(Object.values(site.world().parts.kubernetes?.clusters ?? {})[0]?.objects ?? {})
        .filter(({ metadata }) => metadata.name === "kube-root-ca.crt")
        .map(({ data }) => JSON.stringify(data).match(/BEGIN CERTIFICATE/g)?.length ?? 0);
    const stopAtIssue = (line: string) => {
      log(line);
      if (/^Kubernetes API, step 3/.test(line)) throw new Error("interrupted");
    };
    await assert.rejects(rotateLuna(site, both, { log: stopAtIssue }), /interrupted/);
    assert.deepEqual([...new Set(rootCas())], [2]);
    const rebooted = () => site.recordsSince(mark, "node.reboot").map(({ subject }) => subject);
    assert.deepEqual(rebooted().sort(), nodes);
    await rotateLuna(site, both, { log });
    await seen.close();

    assert.equal(rebooted().length, 4);
    assert.deepEqual([...new Set(rootCas())], [1]);
    assert.deepEqual(await errorsOf(site, addresses, leaked), [unknown, unknown, unknown, unknown, "Unauthorized"]);
    assert.deepEqual(await errorsOf(site, addresses), ["", "", "", "", ""]);
    assert.equal(
      Math.min(...site.recordsSince(mark, "kubernetes.api").map(({ details }) => Number(details?.servers))),
      2,
    );
    assert.deepEqual(site.recordsSince(mark, "kubelet.refused"), []);
    await assertUnchanged(site);

    // The lab's machines and the two files for clients are the only places with keys.
    const configurations = site.files().filter((path) => path.includes("/lab/talos/configurations/"));
    const secrets = [...new Set(configurations.flatMap((path) => secretsOf(readFileSync(path, "utf8"))))];
    const files = site.files().filter((path) => !path.includes("/lab/talos/"));
    const texts = [...lines, ...seen.lines, ...files.map((path) => readFileSync(path, "utf8"))].join("\n");
    assert.deepEqual([secrets.length > 5, secrets.filter((secret) => holds(texts, secret)).length], [true, 0]);
  });

  it("gives the new authorities to a node that is added later, and to one that was left out", async () => {
    site.changeWorld(({ parts }) =>
      Object.assign(parts.talos?.machines["vm/102021"] ?? assert.fail(), { phase: "off" }),
    );
    await rotateLuna(site, { apis: ["talos"], without: ["lunawk01"] });
    await site.replace("luna", "lunawk01");
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 2 } } }));
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(
      luna?.changes.filter(({ operation }) => operation !== "create"),
      [],
    );
    assert.deepEqual(await errorsOf(site, ["fd00:102::21", "fd00:102::22"]), ["", "", ""]);
  });

  it("leaves configurations in which an import finds no change", async () => {
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    await importOf(site, "luna");
    const { luna } = await site.succeed("preview luna --only");
    assert.doesNotMatch(changesOf(luna).join(), /ConfigurationApply/);
  });
});

describe("rotation with one control plane", () => {
  const addons = { cilium: true, "talos-backup": { settings: ownBackupSettings } };
  const site = deployed({ controlPlanes: { count: 1 }, addons });
  const addresses = ["fd00:102::11", "fd00:102::21"];

  it("continues after an interruption at every point, and an earlier snapshot still restores", async () => {
    const { snapshot } = JSON.parse((await runCommand(site, "backup luna --json")).text.replace(/\n}\n.*/s, "}"));
    const leaked = credentialsOf(site);
    const authority = () => atob(credentialsIn(credentialsOf(site).kubeconfig).ca);
    const old = authority();
    site.changeWorld((world) => addSveltos(world, old));
    const trusted = new Set<string>();
    const reached = new Set<string>();
    for (let isFinished = false; !isFinished;) {
      let [step, isStopped] = ["", false];
      const log = (line: string) => {
        if (/^\w+ API, step/.test(line)) step = line;
        // The first wait for a node follows its change.
        const point = `${step} ${line.replace(/(waiting .*?):.*/, "$1")}`;
        isStopped ||= !reached.has(point);
        reached.add(point);
        if (isStopped) throw new Error("interrupted");
      };
      isFinished = await rotateLuna(site, both, { log }).then(Boolean, (error) => {
        assert.match(error.message, /has stopped: .*interrupted/);
        return false;
      });
      trusted.add(authoritiesOfSveltos(site.world()));
    }
    assert.deepEqual([...trusted], [old, old + authority(), authority()]);
    assert.ok(reached.size > 25, [...reached].join("\n"));
    assert.deepEqual(await errorsOf(site, addresses, leaked), [unknown, unknown, "Unauthorized"]);
    assert.deepEqual(Object.values(site.world().parts.kubernetes?.clusters ?? {})[0]?.unschedulable, []);
    await assertUnchanged(site);

    site.changeWorld(({ parts }) => {
      delete parts.talos?.machines["vm/102011"];
      delete parts.proxmox?.vms[102011];
      delete parts.proxmox?.firewall["vm/102011"];
      if (parts.kubernetes) parts.kubernetes.clusters = {};
    });
    assert.match(JSON.stringify((await site.run("up luna --only")).stacks), /has lost its data/);
    const key = join(site.folder, "key.txt");
    writeFileSync(key, ownBackupKey);
    const { code, text } = await runCommand(site, `restore luna --from ${snapshot} --key ${key}`);
    assert.equal(code, 0, text);
    assert.deepEqual(await errorsOf(site, addresses), ["", "", ""]);
  });

  it("removes the lock of a killed run, and an unfinished one can be given up or destroyed", async () => {
    const locks = join(site.folder, ".orrery/lab/state/.pulumi/locks/organization/orrery/luna");
    mkdirSync(locks, { recursive: true });
    const lock = { pid: process.pid + 4_200_000, username: "x", hostname: hostname(), timestamp: new Date() };
    writeFileSync(join(locks, "killed.json"), JSON.stringify(lock));
    const log = (line: string) => assert.doesNotMatch(line, /step 1/, "interrupted");
    await assert.rejects(rotateLuna(site, both, { log }), /has stopped: interrupted/);
    const urn = "urn:pulumi:luna::orrery::orrery:index:Rotation::rotation";
    await site.withEngine("luna", async () => {
      await runCli(["state", "delete", urn, "--yes", "--stack", "luna"], process.cwd());
    });
    await site.succeed("preview luna --only");

    await assert.rejects(rotateLuna(site, both, { log }), /has stopped: interrupted/);
    await site.succeed("destroy luna");
    assert.deepEqual(machinesOf(site), []);
    await site.withEngine("luna", async ({ opened }) => assert.deepEqual(opened.deployment?.resources ?? [], []));
  });
});
