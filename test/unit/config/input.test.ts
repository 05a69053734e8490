import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readStackFiles } from "../../../src/config/index.ts";
import { printable } from "../../../src/config/printable.ts";
import { fleet } from "../../support/fleet.ts";
import { problemLines } from "../../support/problem-lines.ts";

describe("stack files as people write them", () => {
  const shared = readFileSync(join(fleet, "Pulumi.shared.yaml"), "utf8");
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-input-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const cluster = (...lines: string[]) =>
    ["config:", "  orrery:cluster:", ...["id: 50", "release: stable", ...lines].map((line) => `    ${line}`), ""].join(
      "\n",
    );
  function read(text: string, sharedText = shared) {
    writeFileSync(join(folder, "Pulumi.shared.yaml"), sharedText);
    writeFileSync(join(folder, "Pulumi.x.yaml"), text);
    const files = readStackFiles(folder);
    return { shared: files.shared, cluster: files.clusters.x };
  }
  const refused = (text: string) => problemLines(() => read(text)).map((line) => line.replace("Pulumi.x.yaml: ", ""));

  for (const [clean, other] of [
    ["talos: v1.14.1", "talos: 1.14.1"],
    ["kubernetes: 1.35.12", "kubernetes: v1.35.12"],
    ["cilium: 1.20.5", "cilium: v1.20.5"],
    ["gatewayApi: 1.6.1", "gatewayApi: v1.6.1"],
    ["pve03: {}", "pve03:"],
    ["pve03: {}", "pve03: # the small one"],
    ["- name: siderolabs/qemu-guest-agent", "- siderolabs/qemu-guest-agent"],
    ["- name: siderolabs/qemu-guest-agent", "- qemu-guest-agent"],
  ]) {
    it(`reads "${other}" as "${clean}"`, () => {
      assert.ok(shared.includes(clean));
      assert.deepEqual(read(cluster(), shared.replace(clean, other)), read(cluster()));
    });
  }

  const metal = (name: string, mac: string) =>
    `metal: [{ name: ${name}, role: worker, suffix: 31, macAddress: "${mac}", installDisk: /dev/sda }]`;
  for (const [clean, other] of [
    ['nodes: { sysctls: { vm.max_map_count: "262144" } }', "nodes: { sysctls: { vm.max_map_count: 262144 } }"],
    ['labels: { capsule: "true", rack: "07", tier: "1.30" }', "labels: { capsule: true, rack: 07, tier: 1.30 }"],
    ["domain: example.net", "domain: Example.NET."],
    [metal("n2", "02:00:00:aa:00:21"), metal("n2", "02:00:00:AA:00:21")],
    [metal("n2", "02:00:00:aa:00:21"), metal("n2", "02-00-00-AA-00-21")],
    [metal("n2", "02:00:00:aa:00:21"), metal("n2", "0200.00aa.0021")],
  ]) {
    it(`reads ${other} as ${clean}`, () => assert.deepEqual(read(cluster(other)), read(cluster(clean))));
  }

  it("leaves the values of charts unchanged", () => {
    const { addons } = read(cluster("addons: { reloader: { values: { labels: { a: 1 }, domain: A } } }")).cluster;
    assert.deepEqual(addons.reloader.values, { labels: { a: 1 }, domain: "A" });
  });

  for (const owner of ["山田\u3000太郎", "担当\uff1a基盤", "علی\u200cرضا", "צוות\u200f 7"]) {
    it(`accepts the owner ${owner}`, () => assert.equal(read(cluster(`owner: ${owner}`)).cluster.owner, owner));
  }

  const cannot = "which the Pulumi CLI cannot read";
  for (const [what, text, message] of [
    [
      "a line with only a tab",
      cluster().replace("    release", "\t\n    release"),
      `line 4, column 1: has a tab, ${cannot} here (remove it, or use spaces)`,
    ],
    [
      "a tab after a dash",
      cluster("contacts:", "  -\ta"),
      `line 6, column 8: has a tab, ${cannot} here (remove it, or use spaces)`,
    ],
    ["%YAML 1.2", `%YAML 1.2\n---\n${cluster()}`, `line 1, column 1: has a directive, ${cannot} (remove the line)`],
    [
      "a control character",
      cluster("owner: a\x1bb"),
      `line 5, column 13: contains an unusual character (U+001B), ${cannot} (remove it)`,
    ],
    [
      "a URL with a query in brackets",
      cluster("contacts: [https://a.example/?b]"),
      `line 5, column 16: a value in brackets has a question mark, ${cannot} (put the value in quotes)`,
    ],
    [
      "an IPv6 address with a leading colon in brackets",
      cluster("contacts: [::1]"),
      `line 5, column 16: a value in brackets starts with a colon, ${cannot} (put the value in quotes)`,
    ],
    [
      "an escaped slash",
      cluster('owner: "a\\/b"'),
      `line 5, column 12: has the escape sequence \\/, ${cannot} (write the character itself)`,
    ],
    [
      "a dot in an anchor",
      cluster("owner: &a.b c"),
      `line 5, column 12: has an anchor with special characters, ${cannot} (expected letters, digits, "-" and "_"; put text that starts with & in quotes)`,
    ],
    [
      "a huge value",
      cluster(`owner: ${"a".repeat(2 ** 22 + 1)}`),
      "line 5, column 12: a value has 4194305 characters (expected at most 4194304)",
    ],
    [
      "20,000 labels",
      cluster("labels:", ...Array.from({ length: 20_000 }, (_, index) => `  l${index}: a`)),
      "line 6, column 7: an object has 20000 entries (expected at most 2000)",
    ],
    [
      "deep nesting",
      cluster(`owner: ${"[".repeat(99)}${"]".repeat(99)}`),
      "line 5, column 73: is nested too deeply (expected at most 64 levels)",
    ],
    [
      "a million nested brackets",
      cluster(`owner: ${"[".repeat(1e6)}${"]".repeat(1e6)}`),
      "line 5, column 73: is nested too deeply (expected at most 64 levels)",
    ],
    [
      "a million nested dashes",
      cluster("owner:", `  ${"- ".repeat(1e6)}a`),
      "line 6, column 129: is nested too deeply (expected at most 64 levels)",
    ],
    [
      "a long list in brackets",
      cluster(`owner: [${"a, ".repeat(5000)}] # the end`),
      "line 5, column 12: a list has 5000 entries (expected at most 2000)",
    ],
    [
      "2001 aliases",
      cluster("owner: &a x", "purpose:", ...Array.from({ length: 2001 }, () => "- *a")),
      "line 2007, column 7: the file has too many aliases (expected at most 2000)",
    ],
    [
      "keys that are the same number",
      cluster("labels: { 1.3: a, 1.30: b }"),
      "line 5, column 23: the key 1.30 is set twice in the same object (merge the two, or remove one)",
    ],
    [
      "a tab that moves a key to another object",
      "name: a\nruntime:\n\tname: b\n",
      "line 3, column 1: is indented with a tab (expected spaces)",
    ],
    ["a huge file", "#".repeat(2 ** 23 + 1), "has 8388609 bytes; a stack file can have 8388608"],
  ]) {
    it(`refuses ${what}`, () => assert.deepEqual(refused(text), [message]));
  }

  for (const [what, line, total] of [
    ["duplicate keys", () => "owner: a", 299],
    ["unknown keys", (index) => `key${index}: a`, 300],
  ]) {
    it(`shows the first 100 of many ${what}`, () => {
      const lines = refused(cluster(...Array.from({ length: 300 }, (_, index) => line(index))));
      assert.deepEqual(lines.slice(100), [`has ${total} problems; only the first 100 are shown`]);
    });
  }

  it("accepts the tabs and directives that the Pulumi CLI reads", () => {
    const text = `%YAML 1.1\n---\n${cluster("owner:\ta\t# b", "purpose: |", "  a", "  \tb")}`;
    const { owner, purpose } = read(text).cluster;
    assert.deepEqual({ owner, purpose }, { owner: "a", purpose: "a\n\tb\n" });
  });

  for (const tokenId of [
    "12345678-1234-1234-1234-123456789012",
    "a@pve!b 12345678-1234-1234-1234-123456789012",
    "1234567890",
  ]) {
    it(`does not print the secret in tokenId: ${tokenId}`, () => {
      const lines = refused(
        cluster(`downstream: { clusters: {}, proxmox: { url: "https://a", tokenId: ${tokenId} } }`),
      );
      assert.match(lines.join(), /downstream\.proxmox\.tokenId: /);
      assert.doesNotMatch(lines.join(), /12345678/);
    });
  }

  it("prints control characters as text", () => {
    assert.equal(printable("a\x1b[2Jb\r\x9b\u202e\n山"), "a\\u001b[2Jb\\u000d\\u009b\\u202e\n山");
    assert.ok(!refused(cluster('addons: { "a\\e[2J": 1 }', 'after: "\\e]0;x"')).join().includes("\x1b"));
  });
});
