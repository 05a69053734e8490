/** Follows docs/reference/advisories.md for a stack whose secrets version 1.5 has stored as plain text. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { types } from "../../../src/model/resource-types.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { runInLab } from "../support/lab-command.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { storedSite } from "../support/stored-site.ts";

const program = `import { Network, PlatformAddons, program, TalosCluster, TalosImage } from ${JSON.stringify(join(projectFolder, "src/program/public.ts"))};
function compose(plan) {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  return { platform: new PlatformAddons(plan.name, { plan, cluster }) };
}
export default () => program({ folder: import.meta.dirname, compose });`;

const page = readFileSync(join(projectFolder, "docs/reference/advisories.md"), "utf8");
const [section = ""] = /^### A program stored all secrets in plain text.*?(?=^##)/ms.exec(page) ?? [];
const [up, clean, setSecret, newKeys] = [...section.matchAll(/```sh\n *(.*)\n/g)].map(([, line]) =>
  line.replaceAll("luna", "sol").replaceAll("/clusters/", "/orrery/"),
);

describe("a stack whose program has returned PlatformAddons with version 1.5", function () {
  this.timeout(900_000);
  const { site } = storedSite("d6f2a041-leak");
  const backend = join(site.folder, ".orrery/lab/state");
  const leaked = new Set<string>();
  const leakedIn = (text: string): string[] => [...leaked].filter((secret) => text.includes(secret));
  const filesWithSecrets = (): string[] =>
    globSync(".pulumi/**/*", { cwd: backend }).filter(
      (file) =>
        statSync(join(backend, file)).isFile() && leakedIn(readFileSync(join(backend, file), "utf8")).length > 0,
    );

  async function orrery(line: string): Promise<string> {
    const words = line.replace("~/backup-key.txt", join(site.folder, "key.txt")).split(" ").slice(2);
    const { code, stdout, stderr } = await runInLab(site.folder, words);
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  }

  before(() => {
    writeFileSync(join(site.folder, "index.ts"), program);
    const [stack] = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/sol.json")).checkpoint.latest
      .resources;
    JSON.stringify(stack.outputs.platform, (name, value) => {
      const isSecret = /^(key|clientKey|secret|token)$|(Secret|Token|Password|_ACCESS_KEY|api-token)$/.test(name);
      // Taints also have a `key`.
      if (isSecret && typeof value === "string" && value.length > 20 && !value.includes("kubernetes.io"))
        leaked.add(value);
      return value;
    });
    assert.ok(leaked.size >= 17, `only ${leaked.size} secrets`);
  });

  it("prints no secret in a preview, except with plain Pulumi and its outputs", async () => {
    assert.deepEqual(leakedIn(await orrery("npx orrery preview sol --only --verbose")), []);
    const preview = async (...flags: string[]) =>
      leakedIn((await pulumiCli(site, ["preview", "-s", "sol", ...flags], { entry: program })).output);
    assert.notDeepEqual(await preview(), []);
    assert.deepEqual(await preview("--suppress-outputs", "--diff"), []);
  });

  it("has no secret in the backend after the first two steps", async () => {
    // The stored site accepts its open decisions.
    await site.succeed("preview sol --only");
    assert.deepEqual(leakedIn(await orrery(up)), []);
    assert.notDeepEqual(filesWithSecrets(), []);
    execFileSync("sh", ["-c", clean], { cwd: backend });
    assert.deepEqual(filesWithSecrets(), []);
  });

  it("uses none of the leaked secrets after the other steps", async () => {
    const inUse = async () => {
      const { stdout } = await runInLab(site.folder, "exec pulumi stack export --show-secrets -s sol".split(" "));
      // That record and that output keep the old passwords, which only open the old backups.
      const resources = JSON.parse(stdout).deployment.resources.filter(({ type }) => type !== types.earlierKeys);
      return leakedIn(
        JSON.stringify(resources, (key, value) => (key === "earlierBackupPasswords" ? undefined : value)),
      );
    };
    assert.equal((await inUse()).length, leaked.size);
    for (const key of ["cloudflareToken", "backupSecretKey"])
      await orrery(`${setSecret.replace("cloudflareToken", key)} new-${key}`);
    await orrery(up);
    assert.match(await orrery(`${newKeys} --yes`), /sol: recovered with new keys/);
    assert.deepEqual(await inUse(), []);
    assert.deepEqual(filesWithSecrets(), []);
  });
});
