import assert from "node:assert/strict";
import {
  causesIn,
  describeCause,
  diagnoseUplink,
  type NodeReport,
} from "../../../../src/operations/observed/node-causes.ts";

const [schematic, digest] = ["b92fda38".repeat(8), "21074258".repeat(8)];
const image = `factory.talos.dev/nocloud-installer/${schematic}@sha256:${digest}`;
const url = `https://factory.talos.dev/v2/nocloud-installer/${schematic}/manifests/sha256:${digest}`;

/** Lines in the format of `talosctl dmesg` on Talos 1.14.1. */
const log = (...lines: string[]) =>
  lines.map((line) => `fd00:102::11: user: warning: [2026-12-27T10:43:30.804456771Z]: [talos] ${line}\n`).join("");
const pull = (cause: string) =>
  `retrying error: failed to pull image "${image}": failed to resolve reference "${image}": ${cause}`;
const time = (error: string) =>
  `time query error {"component": "controller-runtime", "controller": "time.SyncController", "server": "time.cloudflare.com", "error": "${error}"}`;

const installing: NodeReport["status"] = { stage: "installing", unmetConditions: [] };
const obstaclesIn = (log: string, hasTime: boolean, status = installing): string[] =>
  causesIn({ name: "a", address: "192.0.2.9" }, { status, log, hasTime }).map(describeCause);

describe("the causes that Talos reports", () => {
  it("reads the failed lookup of Talos 1.13, and tells a wrong name from a silent DNS server", () => {
    const causeOf = (error: string) =>
      obstaclesIn(
        log(`failed looking up "ntp", ignored {"error": "lookup ntp on 127.0.0.53:53: ${error}"}`),
        false,
      ).join();
    assert.match(causeOf("server misbehaving"), /reach its DNS servers.*`dnsServers`/);
    assert.match(causeOf("no such host"), /check the name of its NTP servers, or set `ntpServers`/);
  });

  it("names a blocked port of NTS although plain NTP works, until a session is established", async () => {
    const blocked = time("NTS session for time.cloudflare.com: dial tcp 192.0.2.1:4460: i/o timeout");
    const established = 'established NTS session {"server": "time.cloudflare.com"}';
    const causesAfter = async (...lines: string[]): Promise<string> => {
      const servers = JSON.stringify({ spec: { timeServers: ["time.cloudflare.com"] } });
      const call = async (_: unknown, [verb]: string[]) => ({
        code: 0,
        stdout: verb === "get" ? servers : log(...lines),
      });
      return (await diagnoseUplink({ name: "a", address: "192.0.2.9" }, { call, tryCall: call } as never))
        .map(describeCause)
        .join();
    };
    assert.match(
      await causesAfter(established, blocked),
      /^its clock does not synchronize: .*allow TCP port 4460 .*`ntpServers`/,
    );
    assert.equal(await causesAfter(blocked, established), "");
    assert.equal(await causesAfter(time("read udp: i/o timeout")), "");
  });

  it("names the first unmet condition, and no pull that has failed long ago", () => {
    const unmetConditions = [
      { name: "services", reason: "kubelet not running" },
      { name: "staticPods", reason: "kube-system/kube-apiserver-a not ready" },
    ];
    const lines = log(pull("EOF")) + log("service[kubelet](Waiting)").replace("12-27", "12-28");
    assert.deepEqual(obstaclesIn(lines, true, { stage: "running", unmetConditions }), [
      'Talos reports "kubelet not running" (if that lasts, see `talosctl -n 192.0.2.9 services`)',
    ]);
  });

  it("shows neither the credentials in a URL nor control characters", () => {
    const [text = ""] = obstaclesIn(log(pull('Get "https://me:secret@example.net/a?token=secret": \u001b[2J')), true);
    assert.ok(text.includes('Get "https://example.net/a": \\u001b[2J'), text);
  });

  it("has the last error of a pull, without repetitions", () => {
    const lines = [pull("EOF"), pull(`unexpected status from HEAD request to ${url}: 503 Service Unavailable`)];
    assert.deepEqual(obstaclesIn(log(...lines), true), [
      'its last pull has failed: "factory.talos.dev/nocloud-installer/b92fda38...@sha256:21074258...": unexpected status from HEAD request to ' +
        "https://factory.talos.dev/v2/nocloud-installer/b92fda38.../manifests/sha256:21074258...: 503 Service Unavailable (check the registry)",
    ]);
  });

  for (const [cause, advice] of [
    ["dial tcp: lookup factory.talos.dev on 127.0.0.53:53: server misbehaving", /reach its DNS servers/],
    ["dial tcp 192.0.2.1:443: i/o timeout", /reach the registry, which needs a route or NAT/],
    ["tls: failed to verify certificate: x509: certificate has expired or is not yet valid", /check the clock/],
  ] as const) {
    it(`says what to check after: ${cause}`, () => {
      assert.match(obstaclesIn(log(pull(`failed to do request: Head "${url}": ${cause}`)), true).join(), advice);
    });
  }

  it("ignores a pull that Talos has canceled itself", () => {
    for (const cause of ["context canceled", `failed commit on ref "manifest-sha256:${digest}": commit failed: EOF`]) {
      const line = `retrying error: failed to pull image "registry.k8s.io/etcd:3.7.1": ${cause}`;
      assert.deepEqual(obstaclesIn(log(line), true), []);
    }
    assert.match(
      obstaclesIn(log(pull(`failed to do request: Head "${url}": EOF`)), true).join(),
      /last pull has failed/,
    );
  });

  it("reports an NTP server only while the node has no time", () => {
    const lines = log(time("dial tcp 192.0.2.1:4460: i/o timeout"));
    assert.match(obstaclesIn(lines, false).join(), /^it has no time: dial tcp 192.0.2.1:4460: .*reach its NTP servers/);
    assert.deepEqual(obstaclesIn(lines, true), []);
  });

  for (const failing of ["dmesg", "logs", "get"]) {
    it(`warns that DNS and NTP are not checked if \`talosctl ${failing}\` fails`, async () => {
      const call = async (_: unknown, [verb]: string[]) =>
        verb === failing ? assert.fail("timeout") : { code: 0, stdout: failing === "get" ? log(time("EOF")) : "" };
      const lines: string[] = [];
      const node = { name: "a", address: "192.0.2.9" };
      assert.deepEqual(await diagnoseUplink(node, { call } as never, (line) => lines.push(line)), []);
      assert.deepEqual(lines, ["cannot check whether a reaches its DNS and NTP servers: timeout"]);
    });
  }
});
