import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse, parseDocument, stringify } from "yaml";
import { editConfig } from "../../../../src/cli/access/config-file.ts";
import { type Access, mergeKubeconfig, mergeTalosconfig } from "../../../../src/cli/access/merge.ts";
import { readChildren } from "../../../../src/features/downstream/operations/credentials.ts";

function access(name: string, ca = "Y2E=", key = "a2V5"): Access {
  return {
    name,
    kubeconfig: stringify({
      clusters: [{ name, cluster: { server: `https://${name}.invalid`, "certificate-authority-data": ca } }],
      users: [
        { name, user: { "client-certificate-data": "Y3J0", "client-key-data": key, exec: { command: "other" } } },
      ],
    }),
    talosconfig: stringify({ context: "a", contexts: { a: { endpoints: ["node.invalid"], ca, crt: "Y3J0", key } } }),
  };
}

const work = `# my clusters
clusters:
  - { name: work, cluster: { server: "https://work.invalid" } }
contexts:
  - { name: work, context: { cluster: work, user: me } }
current-context: work
users: null
`;

describe("kubeconfig", () => {
  let folder: string;
  let file: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "kubeconfig-"));
    file = join(folder, "config");
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const text = () => readFileSync(file, "utf8");
  const merge = (cluster: Access, replace = false, how: typeof mergeTalosconfig = mergeKubeconfig) =>
    editConfig(file, (document) => how(document, [cluster], replace));
  const results = (...args: Parameters<typeof merge>) =>
    merge(...args)
      .contexts.map(({ result }) => result)
      .join();

  it("keeps other entries, comments, the current context and a link, and copies no command", () => {
    writeFileSync(join(folder, "real"), `\uFEFF${work.replaceAll("\n", "\r\n")}`, { mode: 0o644 });
    symlinkSync("real", file);
    assert.equal(results(access("luna")), "added");
    const { contexts, "current-context": current } = parse(text());
    assert.deepEqual(contexts, [
      ...parse(work).contexts,
      { name: "luna", context: { cluster: "orrery-luna", user: "orrery-luna" } },
    ]);
    assert.equal(current, "work");
    assert.match(text(), /# my clusters/);
    assert.doesNotMatch(text(), /exec/);
    assert.deepEqual([lstatSync(file).isSymbolicLink(), statSync(file).mode & 0o777], [true, 0o600]);
  });

  it("renews credentials, keeps the user's namespace, and adds a context for kubelogin", () => {
    merge(access("luna"));
    writeFileSync(file, text().replace("user: orrery-luna", "user: orrery-luna\n      namespace: shop"));
    assert.equal(results(access("luna")), "unchanged");
    const oidc = { issuerUrl: "https://auth.invalid", clientId: "7", scopes: ["groups", "email"] };
    assert.equal(results({ ...access("luna", undefined, "bmV3"), oidc }), "updated,added");
    assert.match(text(), /namespace: shop/);
    assert.match(text(), /client-key-data: bmV3.*--oidc-issuer-url=https:\/\/auth.invalid/s);
    assert.deepEqual(text().match(/(?<=--oidc-extra-scope=)\w+/g), ["email", "profile", "groups"]);
  });

  for (const how of [mergeKubeconfig, mergeTalosconfig]) {
    it(`${how.name} replaces another cluster of the same name only on request, after a backup`, () => {
      assert.equal(results(access("luna"), false, how), "added");
      assert.equal(results(access("luna"), false, how), "unchanged");
      const before = text();
      assert.equal(results(access("luna", "b3RoZXI="), false, how), "conflict");
      assert.equal(text(), before);
      const { backup = "" } = merge(access("luna", "b3RoZXI="), true, how);
      assert.deepEqual([readFileSync(backup, "utf8"), statSync(backup).mode & 0o777], [before, 0o600]);
      assert.match(text(), /b3RoZXI=/);
    });
  }

  it("does not overwrite or hide a context of the user", () => {
    writeFileSync(file, work);
    assert.equal(results(access("work")), "conflict");
    const hidden = mergeKubeconfig(parseDocument("{}"), [access("work")], true, [parseDocument(work)]);
    assert.deepEqual(hidden, [{ context: "work", result: "conflict" }]);
  });

  it("only writes regular files", () => {
    const makers = [() => execFileSync("mkfifo", [file]), () => mkdirSync(file), () => symlinkSync("missing", file)];
    for (const make of makers) {
      rmSync(file, { recursive: true, force: true });
      mkdirSync(dirname(file), { recursive: true });
      make();
      assert.throws(() => merge(access("luna")), /config: it is not a regular file; name one in KUBECONFIG/);
      assert.equal(lstatSync(file).isFile(), false);
    }
  });

  it("refuses a broken or locked file", () => {
    writeFileSync(file, "token: [secret");
    assert.throws(() => merge(access("luna")), /config: invalid YAML in line 1; repair the file, or move it away$/);
    writeFileSync(`${file}.lock`, "");
    assert.throws(() => merge(access("luna")), /another program is writing it/);
    assert.equal(text(), "token: [secret");
  });

  it("reads downstream clusters, and reports one without credentials", async () => {
    const { found, problems } = await readChildren(async (_, kind, name) => {
      const items = ["media", "new", "odd"].map((each) => ({ metadata: { name: each, namespace: each } }));
      if (kind !== "secret") return JSON.stringify({ items });
      if (name === "new-kubeconfig") throw new Error("not found");
      return JSON.stringify({
        data: name === "media-kubeconfig" ? { value: btoa("contexts: []") } : { talosconfig: btoa("contexts: {}") },
      });
    });
    assert.deepEqual(found, [{ name: "media", kubeconfig: "contexts: []", talosconfig: "contexts: {}" }]);
    assert.deepEqual(problems, [
      "cannot read the kubeconfig of cluster new: not found",
      "cannot read the kubeconfig of cluster odd: its Secret has another format",
    ]);
  });
});
