/** Follows "They knew the passphrase" in docs/security.md in the order of the page, with the real Pulumi CLI and age. */
import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandsIn, sectionOf, stepsIn } from "../../support/page-commands.ts";
import { OperatorSite } from "../support/operator-site.ts";

describe("offboarding someone who knew the passphrase", function () {
  this.timeout(1_200_000);
  const operator = new OperatorSite();
  const [known, changed] = ["known to the leaver", "new passphrase"];
  const stacks = ["shared", "luna"];
  const encrypted = () => [...operator.objects("recovery/"), ...operator.objects("etcd/")];
  let ownKey: string;
  let earlier: string[];

  /** Edits the files as a step describes, and types its commands. The lab cannot revoke access or tokens. */
  async function follow(step: string): Promise<void> {
    const [, link] =
      /\]\(((?:state\.md#change-the-passphrase|[\w-]+\.md#a-bucket-access-key)[\w-]*)\)/.exec(step) ?? [];
    for (const linked of link ? stepsIn(sectionOf(`docs/${link}`)) : []) await follow(linked);
    if (/Remove their age key/.test(step))
      operator.site.edit("shared", ({ backup }) => Object.assign(Object(backup), { publicKey: ownKey }));
    if (/Update the file .* that holds the passphrase/.test(step))
      writeFileSync(join(operator.backend, "passphrase"), `${changed}\n`);
    for (const command of commandsIn(step)) {
      const answer = command.includes("config set") ? "new-secret" : changed;
      // There is no terminal for the confirmation.
      const confirmed = command.replace(/orrery (up|rotate)\b/, "$& --yes");
      for (const line of new Set(stacks.map((stack) => confirmed.replace("<stack>", stack))))
        await operator.type(`echo '${answer}' | ${line}`);
    }
  }

  before(async () => {
    ownKey = operator.createKey("own.txt");
    await operator.deploy([ownKey, operator.createKey("leaver.txt")], known);
    await operator.type("npx orrery backup luna");
    earlier = encrypted();
    for (const step of stepsIn(sectionOf("docs/security.md#they-knew-the-passphrase"))) await follow(step);
  });
  after(() => operator.remove());

  it("leaves the leaver's age key only the backups from before", () => {
    const later = encrypted().filter((object) => !earlier.includes(object));
    for (const object of earlier) operator.decrypt(object, "leaver.txt");
    for (const object of later) {
      assert.throws(() => operator.decrypt(object, "leaver.txt"), /no identity matched/, `the key opens ${object}`);
      operator.decrypt(object, "own.txt");
    }
    assert.deepEqual(new Set(later.map((object) => object.split("/")[0])), new Set(["recovery", "etcd"]));
  });

  it("saves the new passphrase in the latest recovery file", () => {
    const folder = operator.extract(operator.objects("recovery/").at(-1) ?? "", "own.txt");
    assert.equal(readFileSync(join(folder, "passphrase"), "utf8"), changed);
  });

  it("has no state or stack file that the old passphrase opens", async () => {
    const file = join(operator.backend, "passphrase");
    const lines = [
      ...stacks.map((stack) => `npx orrery exec pulumi stack export --show-secrets -s ${stack} >/dev/null`),
      "npx orrery exec pulumi config get orrery:backupSecretKey -s shared",
    ];
    cpSync(file, `${file}.own`);
    writeFileSync(file, known);
    try {
      for (const line of lines) assert.match(await operator.type(`! ${line}`), /incorrect passphrase/);
    } finally {
      cpSync(`${file}.own`, file);
    }
    const outputs = [];
    for (const line of lines) outputs.push(await operator.type(line));
    assert.equal(outputs.at(-1), "new-secret\n");
  });

  it("rejects the talosconfig in the leaver's last recovery file", async () => {
    const folder = operator.extract(earlier.findLast((object) => object.startsWith("recovery/")) ?? "", "leaver.txt");
    const version = "npx orrery exec --stack luna talosctl version -n fd00:102::11";
    await operator.type(version);
    assert.match(await operator.type(`${version} --talosconfig '${folder}/luna/talosconfig'`, 1), /certificate/);
  });
});
