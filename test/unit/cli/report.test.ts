import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import report from "../../../src/cli/commands/report.ts";
import { expiryOf, viewOf } from "../../../src/cli/report/fleet-view.ts";
import { impactsOf } from "../../../src/cli/report/host-failure.ts";
import { findingsOf } from "../../../src/cli/report/overview.ts";
import { renderPage } from "../../../src/cli/report/page.ts";
import { clusterIn, daysFromNow, now, statusOf } from "../../support/fleet-status.ts";

const impacts = (status, host) => impactsOf(host, viewOf(status, now));
const findings = (status) => findingsOf(viewOf(status, now)).map(({ subject, text }) => `${subject} ${text}`);

describe("the failure of a host in the report", () => {
  it("keeps the quorum of three control planes on three hosts", () => {
    const [{ etcd, workers, losesQuorum, losesAllWorkers }] = impacts(statusOf(1), "pve01");
    assert.deepEqual(etcd, { members: 3, left: 2 });
    assert.deepEqual(workers, { all: 3, lost: 1, left: 2 });
    assert.deepEqual([losesQuorum, losesAllWorkers, findings(statusOf(1))], [false, false, []]);
  });

  it("follows VMs that were migrated", () => {
    const status = statusOf(1);
    status.stacks[0].dataCenter.guests = clusterIn(status, "luna")
      .summary.nodes.filter(({ name }) => name !== "lunacp03")
      .map(({ vmId, name }) => ({ vmId, name, host: "pve09" }));
    const [{ etcd, losesQuorum, losesAllWorkers }] = impacts(status, "pve09");
    assert.deepEqual([etcd.left, losesQuorum, losesAllWorkers], [1, true, true]);
    assert.deepEqual(findings(status), ["pve09 must not fail: luna would lose etcd quorum"]);
  });

  it("counts control planes that are down already", () => {
    const [notReady, offline] = [statusOf(1), statusOf(1)];
    clusterIn(notReady, "luna").summary.nodes[0].state = "not ready";
    offline.stacks[0].dataCenter.hosts[0].state = "offline";
    for (const status of [notReady, offline]) {
      const losses = ["pve01", "pve02", "pve03"].map((host) => impacts(status, host)[0].losesQuorum);
      assert.deepEqual(losses, [false, true, true]);
    }
    assert.equal(findings(notReady)[0], "luna has 1 node down: lunacp01");
  });

  it("is not an error once all its nodes are marked as offline, or the host itself if it has none", () => {
    const status = statusOf(1);
    const { hosts } = status.stacks[0].dataCenter;
    const levelOf = (host) => findingsOf(viewOf(status, now)).find(({ subject }) => subject === host).level;
    hosts[0].state = "offline";
    for (const node of clusterIn(status, "luna").summary.nodes.filter(({ host }) => host === "pve01")) {
      assert.equal(levelOf("pve01"), "bad");
      Object.assign(node, { offline: true, state: "offline" });
    }
    hosts.push({ ...hosts[0], name: "empty" }, { ...hosts[0], name: "marked", offline: true });
    assert.deepEqual(["pve01", "empty", "marked"].map(levelOf), ["info", "bad", "info"]);
  });

  it("needs more than half of the members", () => {
    const status = statusOf(1);
    clusterIn(status, "luna").summary.nodes.splice(2, 1);
    const [{ etcd, losesQuorum }] = impacts(status, "pve01");
    assert.deepEqual([etcd, losesQuorum], [{ members: 2, left: 1 }, true]);
  });

  it("includes the machines of downstream clusters, and no other guests", () => {
    const status = statusOf(3);
    const [vmId] = clusterIn(status, "sol").details.planned.downstream.find(({ name }) => name === "media").vmIds;
    status.stacks[0].dataCenter.guests = [
      { vmId, name: "media-control-plane-x7k2p", host: "pve02" },
      { vmId: vmId + 1, name: "media-workers-x7k2p-9fj4d", host: "pve03" },
      { vmId: 100, name: "nas", host: "pve02" },
    ];
    const { stack, losesQuorum, nodes } = impacts(status, "pve02").find(({ cluster }) => cluster === "media");
    assert.deepEqual([stack, losesQuorum, nodes.length], ["sol", true, 1]);
    assert.deepEqual(
      viewOf(status, now).others.map(({ name }) => name),
      ["nas"],
    );
  });
});

describe("the page of the report", () => {
  it("shows the age of the newest backup", () => {
    const status = statusOf(1);
    clusterIn(status, "luna").summary.backup = { location: "s3://b/etcd/luna/", newest: { ageSeconds: 720 } };
    assert.match(renderPage(status, now), /etcd backup.*12 min old, in s3:\/\/b\/etcd\/luna\//);
  });

  it("marks a cluster without a backup, but not one whose bucket was not checked", () => {
    const shown = (change) => {
      const status = statusOf(1);
      Object.assign(clusterIn(status, "luna").summary, change);
      const page = renderPage(status, now);
      return [page.includes("No backup"), /etcd backup<\/dt><dd>(?:<[^>]+>)?([^<]+)/.exec(page)?.[1]];
    };
    const location = "s3://b/etcd/luna/";
    assert.deepEqual(shown({ addons: [] }), [true, "none scheduled; see docs/backups.md"]);
    assert.deepEqual(shown({ backup: { location } }), [true, `none found, in ${location}`]);
    assert.deepEqual(shown({ backup: { location, newest: { ageSeconds: 60 } } }), [false, `1 min old, in ${location}`]);
    assert.deepEqual(shown({ addons: [{ name: "talos-backup", delivery: "direct" }] }), [false, "not checked"]);
  });

  it("has the warnings of status about the recovery file", () => {
    const problem = { message: "the recovery file is missing", fix: "set backup" };
    const exposures = [{ message: "a key can read it", fix: "replace the key" }];
    const status = { ...statusOf(1), recoveryFile: { state: "missing" as const, problem, exposures } };
    assert.deepEqual(findings(status), [
      "shared the recovery file is missing; set backup",
      "shared a key can read it; replace the key",
    ]);
    assert.match(renderPage(status, now), /Needs attention.*the recovery file is missing/s);
  });

  it("distinguishes clusters that do not answer, are not deployed, and cannot be read", () => {
    const status = statusOf(3);
    for (const node of clusterIn(status, "luna").summary.nodes) node.state = "unknown";
    Object.assign(clusterIn(status, "sol"), { result: "absent", summary: undefined });
    const failure = { causes: [{ message: "incorrect passphrase" }] };
    Object.assign(clusterIn(status, "terra"), { result: "failed", summary: undefined, details: undefined, failure });
    const health = viewOf(status, now).clusters.map(({ health }) => health.text);
    assert.deepEqual(health, ["No answer", "Not deployed", "Not read"]);
    assert.deepEqual(findings(status), ["luna does not answer", "terra incorrect passphrase"]);
    assert.deepEqual(
      impacts(status, "pve01").map(({ cluster }) => cluster),
      ["luna"],
    );
    assert.doesNotMatch(renderPage(status, now).split("<script")[0], /undefined|NaN|\[object/);
  });

  it("reports downstream clusters with machines that are not ready", () => {
    const status = statusOf(3);
    clusterIn(status, "sol").summary.downstream[0] = {
      name: "media",
      state: "no machines",
      machines: { ready: 0, total: 0 },
    };
    assert.deepEqual(findings(status), ["sol has the downstream cluster media with no machines"]);
  });

  it("marks certificates in their last 60 and 30 days", () => {
    const notes = [3650, 61, 60, 30, -1].map((days) => Object.values(expiryOf(daysFromNow(days), now)).join(" "));
    assert.deepEqual(notes, [
      "ok 10 years left",
      "ok 61 days left",
      "warn 60 days left",
      "bad 30 days left",
      "bad expired",
    ]);
  });

  it("is smaller than 500 kB with 30 clusters, and has a target for each link", () => {
    const page = renderPage(statusOf(30), now);
    assert.ok(Buffer.byteLength(page) < 500_000);
    const ids = [...page.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id);
    assert.equal(new Set(ids).size, ids.length);
    const index = JSON.parse(/id="index">(.*?)<\/script>/.exec(page)[1]);
    const links = [...[...page.matchAll(/href="#([^"]+)"/g)].map(([, id]) => id), ...index.map(([id]) => id)];
    assert.deepEqual([...new Set(links).difference(new Set(ids))], []);
  });
});

describe("the command report", () => {
  it("refuses a file as its folder, and keeps the page of another program", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-report-"));
    const file = join(folder, "index.html");
    const run = (to) => report.run({ names: [], options: { to, lab: true, folder } });
    try {
      writeFileSync(file, "mine");
      await assert.rejects(run(file), { message: `cannot write to --to ${file}: it is not a folder` });
      await assert.rejects(run(folder), {
        message: `${file} exists and is not a report; delete it, or use another folder`,
      });
      assert.equal(readFileSync(file, "utf8"), "mine");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
