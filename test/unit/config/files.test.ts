import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { select } from "../../../src/cli/cluster-state/stack-selection.ts";
import { aboutStack } from "../../../src/config/hint-context.ts";
import { checkStackFiles, readStackFiles } from "../../../src/config/index.ts";
import { readSite } from "../../../src/program/plan/plan.ts";
import { fleet } from "../../support/fleet.ts";
import { problemLines } from "../../support/problem-lines.ts";
import { sharedValue } from "../../support/site.ts";

describe("stack files", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-files-"));
    write("Pulumi.shared.yaml", { config: { "orrery:shared": sharedValue() } });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(file: string, content: unknown): void {
    writeFileSync(
      join(folder, file),
      typeof content === "string" || Buffer.isBuffer(content) ? content : stringify(content),
    );
  }

  const refused = () => problemLines(() => readStackFiles(folder));

  it("names the stack of a file in its hints, even if plain Pulumi runs another stack", () => {
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 102, owner: { secure: "v1:a:b" } } } });
    const lines = aboutStack({ name: "shared" }, refused).join("\n");
    assert.match(lines, /use a flat key: npx orrery exec --stack luna pulumi config set/);
  });

  it("reads the example's files", () => {
    const { shared, clusters } = readStackFiles(fleet);
    assert.deepEqual(Object.keys(clusters), ["luna", "sol", "terra"]);
    assert.deepEqual(
      Object.values(clusters).map(({ id }) => id),
      [102, 101, 103],
    );
    assert.deepEqual(Object.keys(shared.releases), ["stable", "downstream"]);
    assert.deepEqual(
      Object.values(clusters).map(({ network }) => network.mode),
      ["vlan", "vlan", "vlan"],
    );
  });

  it("only reads stack files, and only their object", () => {
    write("Pulumi.yaml", "name: orrery\nruntime: nodejs\n");
    write("Pulumi.luna.yaml.bak", "config: {}");
    write("Pulumi.luna.yaml", {
      encryptionsalt: "v1:abc",
      config: {
        "orrery:cluster": { id: 102, release: "stable" },
        "orrery:proxmoxCsiToken": { secure: "v1:x" },
        "aws:region": "eu-central-1",
      },
    });
    assert.deepEqual(refused(), []);
    assert.deepEqual(Object.keys(readStackFiles(folder).clusters), ["luna"]);
  });

  it("accepts the user's own keys, unless they have a secret", () => {
    const config = {
      "orrery:cluster": { id: 102, release: "stable" },
      "orrery:replicas": 3,
      "orrery:shop": { size: "s" },
    };
    write("Pulumi.luna.yaml", { config });
    assert.deepEqual(refused(), []);
    for (const own of [{ "orrery:shopPassword": 1234 }, { "orrery:shop": { token: "abc" } }]) {
      write("Pulumi.luna.yaml", { config: { ...config, ...own } });
      assert.match(refused().join(), /orrery:shop\w*: is a secret in plain text/);
    }
  });

  it("reports the problems of all files together", () => {
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 102, release: "stable", purpse: "x" } } });
    write("Pulumi.sol.yaml", { config: { "orrery:cluster": { id: 300, release: "stable" } } });
    const found = refused();
    assert.equal(found.length, 2);
    assert.match(
      found[0] ?? "",
      /^Pulumi\.luna\.yaml: orrery:cluster\.purpse: unknown key .*did you mean "purpose"\?\)$/,
    );
    assert.equal(found[1], "Pulumi.sol.yaml: orrery:cluster.id: is too large (found 300, expected 1 to 254)");
  });

  it("keeps valid parts of invalid files", () => {
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 102, release: "stable" } } });
    write("Pulumi.sol.yaml", { config: { "orrery:cluster": {} } });
    const { shared, clusters, problems } = checkStackFiles(folder);
    assert.ok(shared);
    assert.deepEqual(Object.keys(clusters), ["luna"]);
    assert.deepEqual(
      problems.map(({ file }) => file),
      ["Pulumi.sol.yaml", "Pulumi.sol.yaml"],
    );
  });

  it("leaves a file with only Pulumi's settings to the runs that need its cluster", () => {
    write("Pulumi.luna.yaml", { encryptionsalt: "v1:abc", config: { "orrery:token": { secure: "x" } } });
    assert.deepEqual(Object.keys(readStackFiles(folder).clusters), []);
    const missing = /Pulumi\.luna\.yaml: config: orrery:cluster is missing/;
    assert.throws(() => readSite("luna", folder), missing);
    assert.throws(() => select(folder, { verb: "up", stacks: ["luna"], lab: true }), missing);
    assert.equal(readSite("luna", folder, undefined, { id: 102, release: "stable" }).clusters.luna?.id, 102);
  });

  it("refuses a cluster that both the program and its stack file define", () => {
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 102, release: "stable" } } });
    assert.throws(
      () => readSite("luna", folder, undefined, { id: 102, release: "stable" }),
      /Pulumi\.luna\.yaml: config: defines the same cluster as the program/,
    );
  });

  const good = "config:\n  orrery:cluster:\n    id: 102\n    release: stable\n";
  const invalid: { name: string; content: unknown; says: string | string[] }[] = [
    {
      name: "a misspelt key",
      content: { config: { "orrery:clusters": { id: 1 } } },
      says: 'orrery:clusters: unknown key (did you mean "orrery:cluster"?)',
    },
    {
      name: "no object",
      content: { config: { id: 102 } },
      says: "config: orrery:cluster is missing",
    },
    { name: "an empty file", content: "", says: "is empty (expected config with orrery:cluster)" },
    {
      name: "an object next to config",
      content: { "orrery:cluster": { id: 1, release: "stable" } },
      says: "config: orrery:cluster is missing (orrery:cluster is next to config; move it inside)",
    },
    {
      name: "a key without the project's name",
      content: { config: { cluster: { id: 1, release: "stable" } } },
      says: "config: orrery:cluster is missing (write orrery:cluster instead of cluster)",
    },
    {
      name: "a key with another spelling",
      content: good.replace("orrery:cluster", "Orrery.Cluster"),
      says: "config: orrery:cluster is missing (write orrery:cluster instead of Orrery.Cluster)",
    },
    {
      name: "a key in two parts",
      content: { config: { orrery: { cluster: { id: 1 } } } },
      says: "config: orrery:cluster is missing (write orrery:cluster as one key)",
    },
    {
      name: "both objects in one file",
      content: { config: { "orrery:cluster": {}, "orrery:shared": {} } },
      says: "orrery:cluster: is set together with orrery:shared (expected one of the two in a file; orrery:shared belongs in Pulumi.shared.yaml)",
    },
    {
      name: "a second file with orrery:shared",
      content: { config: { "orrery:shared": sharedValue() } },
      says: "orrery:shared: can only be in Pulumi.shared.yaml (expected orrery:cluster, which describes a cluster; move your changes to Pulumi.shared.yaml, or delete this file)",
    },
    {
      name: "a secret in plain text, without repeating it",
      content: good.replace("config:", "config:\n  orrery:routerKey: hunter2"),
      says: "orrery:routerKey: is a secret in plain text (revoke it, and set a new one with pulumi config set --secret orrery:routerKey)",
    },
    {
      name: "a missing bracket",
      content: "config:\n  - [",
      says: "line 2, column 6: a closing ] is missing before this place",
    },
    {
      name: "a key that is set twice",
      content: `${good}    id: 2\n    release: x\n`,
      says: [
        "line 5, column 5: the key id is set twice in the same object (merge the two, or remove one)",
        "line 6, column 5: the key release is set twice in the same object (merge the two, or remove one)",
      ],
    },
    {
      name: "a tab",
      content: good.replace("    id", "\tid"),
      says: "line 3, column 1: is indented with a tab (expected spaces)",
    },
    {
      name: "another indentation",
      content: good.replace("    release", "   release"),
      says: "line 4, column 1: is indented differently from the keys above it (expected the same indentation)",
    },
    {
      name: "a colon in text",
      content: `${good}    purpose: note: this`,
      says: "line 5, column 14: a second colon is in this value, or the next line is indented too far (put a value that contains a colon and a space in quotes)",
    },
    {
      name: "a missing space",
      content: `${good}    owner:platform`,
      says: "line 5, column 5: is not a key with a value (expected a key, a colon, a space and a value)",
    },
    {
      name: "a reserved character",
      content: `${good}    owner: @platform`,
      says: "line 5, column 12: a value cannot start with @ (put the value in quotes)",
    },
    {
      name: "a missing quote",
      content: `${good}    owner: "platform`,
      says: "line 5, column 21: a closing quote is missing before this place",
    },
    {
      name: "an unquoted star",
      content: `${good}    domain: *.example.net`,
      says: "line 5, column 13: YAML reads a value that starts with * as an alias, and no anchor has this name (put the value in quotes if it is text)",
    },
    {
      name: "an alias of itself",
      content: `${good}    labels: &all { a: *all }`,
      says: "line 5, column 23: this alias refers to the value that it is in",
    },
    {
      name: "aliases that expand without end",
      content: `a: &a [${"x,".repeat(20)}]\nb: &b [${"*a,".repeat(20)}]\nc: &c [${"*b,".repeat(20)}]\nd: [${"*c,".repeat(20)}]`,
      says: "cannot be read: Excessive alias count indicates a resource exhaustion attack (write the values out instead of using aliases)",
    },
    {
      name: "an unquoted exclamation mark",
      content: `${good}    purpose: !system_disk`,
      says: "line 5, column 14: YAML reads a value that starts with ! as a tag (put the whole value in quotes)",
    },
    {
      name: "a merge conflict",
      content: `${good}<<<<<<< HEAD\n    name: a\n=======\n    name: b\n>>>>>>> main\n`,
      says: "line 5, column 1: is a merge conflict (resolve the conflict and remove the lines with <<<<<<<, ======= and >>>>>>>)",
    },
    {
      name: "a second document",
      content: `${good}---\n${good}`,
      says: "line 5, column 1: is the beginning of a second document (expected one document in a stack file; remove the line ---, or move the second document to another file)",
    },
    {
      name: "a no-break space as indentation",
      content: good.replace("    id", "\u00a0\u00a0id"),
      says: "line 3, column 7: the line contains a no-break space (U+00A0) (type the line again; it was probably copied from a web page)",
    },
    {
      name: "a zero-width space in a key and in a value",
      content: good.replace("release: stable", "rel\u200bease: sta\u200bble"),
      says: [
        'orrery:cluster.release: contains a zero-width space (U+200B) (found "rel\\u200bease"; type it again; it was probably copied from a web page)',
        'orrery:cluster.release: contains a zero-width space (U+200B) (found "sta\\u200bble"; type it again; it was probably copied from a web page)',
      ],
    },
    {
      name: "typographic quotes",
      content: good.replace("stable", "\u201cstable\u201d"),
      says: 'orrery:cluster.release: is in typographic quotes, which YAML reads as text (found "\u201cstable\u201d"; write "stable")',
    },
    {
      name: "a leading zero",
      content: good.replace("102", "0102"),
      says: "orrery:cluster.id: has a leading zero, which programs read in different ways (found 0102; write 102)",
    },
    {
      name: "a version that YAML reads as a number",
      content: good.replace("stable", "1.30"),
      says: 'orrery:cluster.release: must be text (found 1.30; write it in quotes: "1.30")',
    },
    {
      name: "a version in chart values that YAML reads as a number",
      content: `${good}    addons: { coredns: { values: { image: { tag: 1.10 } } } }`,
      says: 'orrery:cluster.addons.coredns.values.image.tag: is read as the number 1.1 (found 1.10; write it in quotes: "1.10")',
    },
    {
      name: "keys that are not indented",
      content: "config:\n  orrery:cluster:\n  id: 102\n  release: stable\n",
      says: "orrery:cluster: is empty (expected at least id and release; indent the keys of the cluster further than orrery:cluster)",
    },
    {
      name: "a path as a key, as pulumi config set writes it without --path",
      content: `${good}  orrery:cluster.domain: example.net`,
      says: "orrery:cluster.domain: is not a separate key (set domain in orrery:cluster)",
    },
    {
      name: "a setting next to the cluster",
      content: `${good}  orrery:domain: example.net`,
      says: "orrery:domain: is not a separate key (set domain in orrery:cluster)",
    },
    {
      name: "a setting for the other type of file",
      content: `${good}    firewall: { enabled: true }`,
      says: `orrery:cluster.firewall: unknown key ("firewall" belongs in orrery:shared)`,
    },
    {
      name: "a value that begins a comment",
      content: `${good}    owner: #platform`,
      says: "orrery:cluster.owner: is empty, because # begins a comment (found null; put the value in quotes)",
    },
    {
      name: "a space in the name of the object",
      content: good.replace("orrery:cluster", "orrery: cluster"),
      says: "line 2, column 11: has a space before it (expected orrery:cluster:)",
    },
    {
      name: "another name for config",
      content: good.replace("config:", "configuration:"),
      says: "config: orrery:cluster is missing (write config instead of configuration)",
    },
    {
      name: "a file of another tool",
      content: "kind: Cluster\nname: luna\n---\nkind: ControlPlane\n",
      says: "config: orrery:cluster is missing (this is a file of another tool; docs/first-cluster.md shows a stack file)",
    },
    {
      name: "text",
      content: 'cluster_name = "luna"\n',
      says: "contains text instead of keys and values (expected config with orrery:cluster)",
    },
    {
      name: "placeholders",
      content: `${good}    owner: \${OWNER}\n    domain: {{ domain }}`,
      says: [
        `orrery:cluster.owner: contains the placeholder \${OWNER} (write the value itself)`,
        "orrery:cluster.domain: contains the placeholder {{ domain }} (write the value itself)",
      ],
    },
    {
      name: "a secret of a provider",
      content: good.replace("config:", "config:\n  proxmoxve:password: hunter2"),
      says: "proxmoxve:password: is a secret in plain text (remove it and replace the secret; docs/first-cluster.md describes where credentials belong)",
    },
    {
      name: "line endings of CR alone",
      content: good.replaceAll("\n", "\r"),
      says: "has line endings that YAML does not support; save it with LF",
    },
    { name: "UTF-16", content: Buffer.from(good, "utf16le"), says: "is not UTF-8 text; save it as UTF-8" },
    {
      name: "another encoding",
      content: Buffer.from("owner: M\u00fcller", "latin1"),
      says: "is not UTF-8 text; save it as UTF-8",
    },
  ];
  for (const { name, content, says } of invalid) {
    it(`refuses ${name}`, () => {
      write("Pulumi.luna.yaml", content);
      const expected = typeof says === "string" ? [says] : says;
      assert.deepEqual(
        refused(),
        expected.map((line) => `Pulumi.luna.yaml: ${line}`),
      );
    });
  }

  it("rejects a cluster in the shared file", () => {
    write("Pulumi.shared.yaml", good);
    assert.deepEqual(refused(), [
      "Pulumi.shared.yaml: orrery:cluster: is not valid in this file (expected orrery:shared; move the cluster to a file of its name, such as Pulumi.luna.yaml)",
    ]);
  });

  it("rejects a predecessor that does not exist", () => {
    write("Pulumi.luna.yaml", `${good}    after: terra\n`);
    assert.deepEqual(refused(), [
      'Pulumi.luna.yaml: orrery:cluster.after: cluster does not exist (found "terra", expected none, because there is no cluster)',
    ]);
    write("Pulumi.terra.yaml", { config: { "orrery:cluster": { id: 103, release: "stable" } } });
    assert.deepEqual(refused(), []);
  });

  it("rejects a cluster that waits for itself", () => {
    write("Pulumi.luna.yaml", `${good}    after: luna\n`);
    assert.deepEqual(refused(), [
      'Pulumi.luna.yaml: orrery:cluster.after: a cluster cannot wait for itself (found "luna"; name another cluster, or remove it)',
    ]);
  });

  it("rejects clusters that wait for each other", () => {
    write("Pulumi.luna.yaml", `${good}    after: terra\n`);
    write("Pulumi.terra.yaml", { config: { "orrery:cluster": { id: 103, release: "stable", after: "luna" } } });
    assert.deepEqual(refused(), [
      'Pulumi.luna.yaml: orrery:cluster.after: clusters wait for each other: luna -> terra -> luna (found "terra"; remove after from one of them)',
      'Pulumi.terra.yaml: orrery:cluster.after: clusters wait for each other: terra -> luna -> terra (found "luna"; remove after from one of them)',
    ]);
  });

  it("rejects other spellings of file names", () => {
    for (const name of ["Pulumi.luna.yml", "Pulumi.terra.yaml.txt", "pulumi.sol.yaml"]) write(name, good);
    assert.deepEqual(refused(), [
      "Pulumi.luna.yml: must be called Pulumi.luna.yaml",
      "Pulumi.terra.yaml.txt: must be called Pulumi.terra.yaml",
      "pulumi.sol.yaml: must be called Pulumi.sol.yaml",
    ]);
  });

  it("rejects a folder and a broken link with the name of a stack file", () => {
    mkdirSync(join(folder, "Pulumi.luna.yaml"));
    symlinkSync(join(folder, "nowhere"), join(folder, "Pulumi.sol.yaml"));
    assert.deepEqual(refused(), [
      "Pulumi.luna.yaml: is a folder, not a file",
      "Pulumi.sol.yaml: is a link to a file that does not exist",
    ]);
  });

  const accepted = {
    "a byte order mark": `\ufeff${good}`,
    "Windows line ends": good.replaceAll("\n", "\r\n"),
    "a marker before the document": `---\n${good}`,
    "merge keys": `common: &common { environment: test }\n${good}    labels: { <<: *common, team: a }\n`,
  };
  for (const [name, content] of Object.entries(accepted)) {
    it(`accepts ${name}`, () => {
      write("Pulumi.luna.yaml", content);
      assert.deepEqual(refused(), []);
    });
  }

  it("reports a missing shared file", () => {
    rmSync(join(folder, "Pulumi.shared.yaml"));
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 102, release: "stable" } } });
    assert.deepEqual(refused(), ["Pulumi.shared.yaml: does not exist (expected a file with orrery:shared)"]);
  });

  it("reads a file again after a change", () => {
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 102, release: "stable" } } });
    assert.equal(readStackFiles(folder).clusters.luna?.id, 102);
    write("Pulumi.luna.yaml", { config: { "orrery:cluster": { id: 103, release: "stable" } } });
    assert.equal(readStackFiles(folder).clusters.luna?.id, 103);
  });
});
