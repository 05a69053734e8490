/** Follows "Use a KMS as the secrets provider" in docs/state.md, with the real Pulumi CLI and the lab's transit engine. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandsIn, sectionOf } from "../../support/page-commands.ts";
import { OperatorSite } from "../support/operator-site.ts";

describe("a site whose secrets provider is a KMS", function () {
  this.timeout(1_200_000);
  const operator = new OperatorSite();
  const commands = commandsIn(sectionOf("docs/state.md#use-a-kms-as-the-secrets-provider"));
  const recover = "npx orrery recover --yes --key ~/backup-key.txt";

  before(async () => {
    await operator.deploy([operator.createKey("backup-key.txt")], "first passphrase");
    for (const command of commands.slice(0, -1))
      for (const line of new Set(["shared", "luna"].map((stack) => command.replace("<stack>", stack))))
        await operator.type(line);
    rmSync(join(operator.backend, "passphrase"));
  });
  after(() => operator.remove());

  it("has a recovery file with plain secrets and a talosconfig, and without a passphrase", () => {
    const latest = operator.objects("recovery/").at(-1) ?? "";
    assert.doesNotMatch(latest, /unrelated/);
    const folder = operator.extract(latest, "backup-key.txt");
    assert.match(readFileSync(join(folder, "shared/state.json"), "utf8"), /"plaintext": ?"\\"of-the-bucket/);
    assert.deepEqual(
      ["passphrase", "luna/talosconfig"].map((name) => existsSync(join(folder, name))),
      [false, true],
    );
  });

  it("is recovered on a new laptop, but only with access to the KMS", async () => {
    for (const folder of [operator.backend, join(operator.site.folder, ".orrery")]) rmSync(folder, { recursive: true });
    assert.match(await operator.type(`VAULT_SERVER_TOKEN=revoked ${recover}`, 1), /permission denied/);
    assert.match(await operator.type(recover), /restored the state of luna, shared/);
    assert.match(await operator.type("npx orrery preview"), /luna: no changes/);
  });

  it("uses the KMS for a new stack that is created as on the page", async () => {
    const cluster = {
      id: 103,
      release: "stable",
      network: { mode: "vlan", bridge: "vmbr0" },
      controlPlanes: { count: 1 },
    };
    const text = `config:\n  orrery:cluster: ${JSON.stringify(cluster)}\n`;
    writeFileSync(join(operator.site.folder, "Pulumi.terra.yaml"), text);
    await operator.type(commands.at(-1) ?? "");
    await operator.type("npx orrery up terra --only --yes");
    const { deployment } = JSON.parse(await operator.type("npx orrery exec pulumi stack export -s terra"));
    assert.equal(deployment.secrets_providers.state.url, "hashivault://orrery");
  });
});
