import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandTable } from "../../../src/cli/dispatch/command-table.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";

const draft = (id: number, more = "") =>
  `config:\n  orrery:cluster:\n    id: ${id}\n    release: stable\n    network: { mode: vlan }\n${more}`;
const typo = draft(51, "    addon:\n      coredns: true\n");

describe("a mistake in the stack file of another cluster", () => {
  const site = twoNodeSite();
  const neighbor = (text: string) => writeFileSync(join(site.folder, "Pulumi.y.yaml"), text);
  const places: Record<string, string> = { OUT: join(site.folder, "out"), FILE: join(site.folder, "support.txt") };

  async function expectCode(expected: number, line: string): Promise<string> {
    const words = line.split(" ").map((word) => places[word] ?? word);
    const { code, stdout, stderr } = await runInLab(site.folder, words);
    assert.equal(code, expected, stdout + stderr);
    return stdout + stderr;
  }

  const working: [line: string, says: RegExp][] = [
    ["status luna", /2 of 2 nodes ready.*ignoring errors in Pulumi\.y\.yaml/s],
    ["status", /2 of 2 nodes ready.*ignoring errors in Pulumi\.y\.yaml/s],
    ["status luna --wait", /2 of 2 nodes ready/],
    ["exec --stack luna kubectl get nodes", /lunacp01 +Ready/],
    ["exec --stack luna pulumi stack output", /ignoring errors in Pulumi\.y\.yaml/],
    ["kubeconfig", /luna: /],
    ["credentials luna alice", /alice/],
    ["doctor luna", /warned +stack files\n +warning: \S*Pulumi\.y\.yaml/],
    ["support luna --to FILE", /support\.txt/],
    ["report --to OUT", /index\.html/],
    ["machine-config luna lunacp01", /type: controlplane/],
    ["network luna routes", /ignoring errors in Pulumi\.y\.yaml/],
    ["images", /shared/],
    ["backup luna --policy", /Statement/],
    ["backup luna", /snapshot/],
    ["drill luna --key KEY --no-data", /luna/],
    ["reboot luna lunawk01", /lunawk01/],
    ["defragment luna", /lunacp01/],
    ["maintain pve03 --yes", /pve03/],
    ["resume pve03", /pve03/],
    ["update-hosts --run true --dry-run", /pve01/],
    ["shutdown luna --yes", /luna/],
    ["power-on luna", /luna/],
    ["rotate luna --talos --yes", /luna/],
    ["recover luna --key KEY --dry-run", /ignoring errors in Pulumi\.y\.yaml/],
    ["replace luna lunawk01 --yes", /ignoring errors in Pulumi\.y\.yaml/],
  ];
  const refusing = [
    "up luna --yes",
    "preview luna",
    "exec --stack luna pulumi up --yes",
    "upgrade luna",
    "drift luna",
    "images --prune",
    "render luna --to OUT",
    "outdated",
    "tokens",
    "status --strict",
    "recover --key KEY --dry-run",
  ];

  before(async () => {
    places.KEY = await addBucket(site);
    await site.succeed("up luna");
  });
  beforeEach(() => neighbor(typo));
  after(() => site.remove());

  it("has a row for each command that works on a deployed cluster in the lab", () => {
    const lines = [...working.map(([line]) => line), ...refusing, "restore", "destroy"];
    const others = [...commandTable.keys()].filter((name) => !lines.some((line) => line.split(" ")[0] === name));
    // These create or check a site, have no --lab, or need a host that is lost.
    const expected = "completion forget-host import init secrets setup stages start validate";
    assert.equal(others.sort().join(" "), expected);
  });

  for (const [line, says] of working) {
    it(`does not stop \`${line}\``, async () => assert.match(await expectCode(0, line), says));
  }

  it("lets `restore` get as far as its check of etcd", async () => {
    assert.match(await expectCode(1, "restore luna --from latest --key KEY --yes"), /etcd has a quorum on lunacp01/);
  });

  for (const line of refusing) {
    it(`stops \`${line}\`, which needs that file`, async () => {
      assert.match(await expectCode(2, line), /Pulumi\.y\.yaml.*addon: unknown key/);
    });
  }

  const mistakes = {
    "no YAML": "config: [",
    "a copied ID": draft(102),
    "no release": draft(51).replace("stable", "x"),
  };
  for (const [mistake, text] of Object.entries(mistakes)) {
    it(`shows the other clusters if the file has ${mistake}`, async () => {
      neighbor(text);
      assert.match(await expectCode(0, "status"), /2 of 2 nodes ready.*ignoring errors in .*Pulumi\.y\.yaml/s);
    });
  }

  it("does not let `replace` deploy a cluster that conflicts with another one", async () => {
    neighbor(draft(102));
    assert.match(await expectCode(2, "replace luna lunawk01 --yes"), /is also the ID of stack/);
  });

  it("does not stop the recovery of a lost cluster, or its destroy", async () => {
    neighbor("config: [");
    await loseEverything(site);
    await expectCode(0, "recover luna --key KEY --yes");
    await expectCode(0, "destroy luna --yes");
  });
});
