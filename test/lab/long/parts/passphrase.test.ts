import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { cliAccepts, decryptWithCli, fitsSalt } from "../../../../src/cli/backend/any-salt.ts";
import { createLocalStack } from "../../../../src/cli/backend/local-backend.ts";
import { createWithSharedSalt } from "../../../../src/cli/backend/shared-salt.ts";
import { Engine } from "../../../../src/cli/engine/engine.ts";
import { foldersOf } from "../../../../src/cli/project/folders.ts";
import { type ExportedState, outputsIn, withResources } from "../../../../src/cli/state/format.ts";
import { decryptWithPassphrase, saltOf } from "../../../../src/cli/state/passphrase.ts";
import { asSecret } from "../../../../src/cli/state/secrets.ts";
import { exampleKey } from "../../../../src/config/backup.ts";
import { saveInPath } from "../../../../src/features/backups/cli/recovery-file/save.ts";
import { lastExport } from "../../../../src/features/backups/cli/recovery-file/status.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { revealed } from "../../../../src/model/secret-marks.ts";
import { startsDuring } from "../../support/starts.ts";

describe("stacks with a passphrase, and the real Pulumi CLI", () => {
  const outputs = { plain: 1, text: asSecret("<ä>\n"), nested: asSecret({ list: [asSecret("key"), null, 1.5] }) };
  const settings = "# A comment.\nconfig:\n  site:size:   1\n";
  let original: NodeJS.ProcessEnv;
  let folder: string;
  let backend: string;
  let salt: string;

  const engine = () => new Engine({ ...foldersOf(folder, false), work: folder });
  const fileOf = (name: string) => join(folder, `Pulumi.${name}.yaml`);
  const stateOf = async (name: string) => (await engine().readState(name)) ?? assert.fail();
  const read = async (name: string) => (await engine().openOrCreate(name)).state.read({ showSecrets: true });
  const startsToRead = (name: string) =>
    startsDuring(async () => assert.deepEqual(revealed(outputsIn(await read(name))), revealed(outputs)));

  /** Creates a stack with secret outputs, and returns its salt. */
  async function create(name: string, text = settings): Promise<string | undefined> {
    writeFileSync(fileOf(name), text);
    const stack = await engine().openOrCreate(name);
    const urn = `urn:pulumi:${name}::site::${types.stack}::site-${name}`;
    const state = withResources(await stack.state.read(), [{ urn, type: types.stack, outputs }]);
    await engine().run(name, ["stack", "import"], JSON.stringify(state));
    return saltOf(await stateOf(name));
  }

  function setBackend(url: string): void {
    writeFileSync(join(folder, "Pulumi.yaml"), JSON.stringify({ name: "site", runtime: "nodejs", backend: { url } }));
  }

  function resetEnvironment(): void {
    setBackend("file://~/.orrery/sites/site/state");
    delete process.env.PULUMI_OPTION_SECRETS_PROVIDER;
    const own = { PULUMI_BACKEND_URL: pathToFileURL(backend).href, PULUMI_CONFIG_PASSPHRASE: "first" };
    Object.assign(process.env, own, { HOME: folder, PULUMI_HOME: join(folder, "home") });
  }

  before(async () => {
    original = { ...process.env };
    folder = mkdtempSync(join(tmpdir(), "orrery-passphrase-"));
    backend = join(folder, ".orrery/sites/site/state");
    mkdirSync(backend, { recursive: true });
    resetEnvironment();
    salt = (await create("luna")) ?? assert.fail();
    await create("shared");
  });
  beforeEach(resetEnvironment);
  after(() => {
    for (const name of Object.keys(process.env)) if (!(name in original)) delete process.env[name];
    Object.assign(process.env, original);
    rmSync(folder, { recursive: true, force: true });
  });

  it("have one salt, whichever of them is created first", async () => {
    assert.deepEqual([saltOf(await stateOf("shared")), await create("sol")], [salt, salt]);
    writeFileSync(fileOf("terra"), settings);
    await createLocalStack(folder, "terra");
    assert.equal(readFileSync(fileOf("terra"), "utf8"), `${settings}encryptionsalt: ${salt}\n`);
  });

  it("are decrypted without the CLI, with the same result", async () => {
    const stack = await engine().openOrCreate("luna");
    const reported = async (...args: string[]) => JSON.parse(await stack.run(["stack", ...args, "--show-secrets"]));
    const [state, values] = [await reported("export"), await reported("output", "--json")];
    const compare = async () => assert.deepEqual([await read("luna"), await stack.outputs()], [state, values]);
    assert.deepEqual(await startsDuring(compare), []);
  });

  it("can be checked and decrypted by the CLI alone, which gets all salts in an unknown format", async () => {
    assert.deepEqual([await cliAccepts("first", salt), await cliAccepts("wrong", salt)], [true, false]);
    const state = await stateOf("luna");
    assert.deepEqual(await decryptWithCli(state, "first", salt), await decryptWithPassphrase(state, "first"));
    await assert.rejects(
      fitsSalt("first", salt.replace("v1", "v99")),
      /pulumi stack init failed: .*unknown state version/,
    );
  });

  it("only count as saved in a recovery file whose passphrase opens all of them", async () => {
    const save = (name: string) => saveInPath(engine(), join(folder, name), exampleKey);
    const complete = await save("complete.tar.age");
    process.env.PULUMI_CONFIG_PASSPHRASE = "forgotten";
    await create("zeta");
    process.env.PULUMI_CONFIG_PASSPHRASE = "first";
    await assert.rejects(
      save("a.tar.age"),
      /a\.tar\.age is incomplete, because its passphrase does not open the stack zeta;/,
    );
    assert.equal(lastExport(engine().folders)?.location, complete);
    process.env.PULUMI_CONFIG_PASSPHRASE = "wrong";
    await assert.rejects(save("b.tar.age"), /the passphrase of the states is missing or wrong/);
  });

  it("get their own salt with another passphrase, which opens no other stack", async () => {
    process.env.PULUMI_CONFIG_PASSPHRASE = "other";
    assert.notEqual(await create("other"), salt);
    assert.deepEqual(await startsToRead("other"), []);
    await assert.rejects(read("luna"), /incorrect passphrase/);
    delete process.env.PULUMI_CONFIG_PASSPHRASE;
    await assert.rejects(read("luna"), /passphrase must be set/);
  });

  it("can change the passphrase one by one", async () => {
    await create("changed");
    await read("changed");
    await engine().run("changed", ["stack", "change-secrets-provider", "passphrase"], "second\n");
    await assert.rejects(read("changed"), /incorrect passphrase/);
    assert.deepEqual(await startsToRead("luna"), []);
    process.env.PULUMI_CONFIG_PASSPHRASE = "second";
    assert.deepEqual(await startsToRead("changed"), []);
  });

  it("keep the salt in their file, and get a new one if no line can be appended", async () => {
    const own = await create("flow", "{ config: {} }\n");
    assert.notEqual(own, salt);
    assert.equal(await create("own", `encryptionsalt: ${own}\n`), own);
  });

  it("can move to a backend that only the CLI reads", async () => {
    cpSync(backend, join(folder, "moved/site"), { recursive: true });
    process.env.PULUMI_BACKEND_URL = `${pathToFileURL(join(folder, "moved")).href}?prefix=site/`;
    setBackend(process.env.PULUMI_BACKEND_URL);
    assert.deepEqual(await startsToRead("luna"), ["stack export", "stack export"]);
    assert.equal(await create("later"), salt);
  });

  it("get no salt if they can have another provider, or if they are not created", async () => {
    const stack = { name: "new", folder, readShared: stateOf.bind(undefined, "shared") };
    const shared = await stack.readShared();
    const keeps = async (text: string, state = shared) => {
      writeFileSync(fileOf("new"), text);
      await createWithSharedSalt({ ...stack, readShared: async () => state }, async () => {});
      return readFileSync(fileOf("new"), "utf8") === text;
    };
    assert.equal(await keeps(settings), false);
    assert.ok(await keeps("secretsprovider: hashivault://key\n"));
    assert.ok(await keeps(settings, { deployment: { secrets_providers: { type: "cloud" } } }));
    await assert.rejects(
      createWithSharedSalt(stack, () => Promise.reject(new Error("locked"))),
      /locked/,
    );
    assert.equal(readFileSync(fileOf("new"), "utf8"), settings);
    process.env.PULUMI_OPTION_SECRETS_PROVIDER = "hashivault://key";
    assert.ok(await keeps(settings));
    resetEnvironment();
    process.env.PULUMI_BACKEND_URL = "https://127.0.0.1";
    assert.ok(await keeps(settings));
  });

  it("leave other providers, unknown formats and damaged secrets to the CLI", async () => {
    const text = JSON.stringify(await stateOf("luna"));
    for (const [known, unknown] of [
      ['"version":3', '"version":5'],
      ['"passphrase"', '"plugin"'],
      ['"salt":"v1', '"salt":"v2'],
      ['"ciphertext":"v1', '"ciphertext":"v2'],
      ['"ciphertext":"v1:', '"ciphertext":"v1:AAAA'],
    ] as const) {
      const state: ExportedState = JSON.parse(text.replace(known, unknown));
      assert.equal(await decryptWithPassphrase(state, "first"), undefined, unknown);
    }
    const file = join(backend, ".pulumi/stacks/site/luna.json");
    writeFileSync(file, readFileSync(file, "utf8").replace(/(?<="ciphertext": ?")v1/, "v2"));
    await assert.rejects(read("luna"), /unknown value version/);
  });
});
