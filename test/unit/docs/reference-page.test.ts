import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isCiliumTestedWith, kubernetesRange, supportedTalos } from "../../../src/config/compatibility.ts";

const root = resolve(import.meta.dirname, "../../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const reference = read("docs/reference/general.md");

function variablesIn(text: string): string[] {
  // The name of a host can follow that of the token.
  return text.match(/\b(ORRERY|PROXMOX_VE)_(API_TOKEN_|[A-Z_]+)/g) ?? [];
}

describe("docs/reference/general.md", () => {
  it("lists every variable that the manual or the help of a command tells users to set", () => {
    const forContributors = ["docs/development/contributing.md", "docs/development/design.md"];
    const commands = "src/{cli,features/*/cli}/commands/*.ts";
    const files = globSync(["docs/**/*.md", commands, "src/proxmox/credentials.ts"], { cwd: root });
    const named = files.filter((file) => !forContributors.includes(file)).flatMap((file) => variablesIn(read(file)));
    const listed = variablesIn(reference);
    assert.deepEqual(
      [...new Set(named)].filter((name) => !listed.includes(name)),
      [],
    );
  });

  it("has the versions that the program supports", () => {
    const rows = [...reference.matchAll(/^\| (1\.\d+) \| (.+?) \| \|(?: (1\.\d+))? \|(?: (.+?))? \|$/gm)];
    assert.deepEqual(
      rows.map(([, talos, kubernetes]) => `Kubernetes ${kubernetes} on Talos ${talos}`),
      supportedTalos.map((talos) => kubernetesRange(talos)?.text),
    );
    const versions = Array.from({ length: 100 }, (_, minor) => `1.${minor}`);
    for (const [, , , cilium = "", kubernetes] of rows.filter((row) => row[3])) {
      const tested = versions.filter((version) => isCiliumTestedWith(cilium, version));
      assert.equal(kubernetes, `${tested[0]} to ${tested.at(-1)}`, `Cilium ${cilium}`);
    }
  });
});
