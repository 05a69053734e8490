import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { mock } from "node:test";
import type { EngineStack } from "../../../../src/cli/engine/engine.ts";
import { clearLastUp, isUpToDate, recordUp } from "../../../../src/cli/run/last-up.ts";
import type { StackRun } from "../../../../src/cli/run/stack-run.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { issueCertificate } from "../../../../src/operations/certificates/client-certificate.ts";
import { certificate, key } from "../../proxmox/test-certificate.ts";

const project = join(import.meta.dirname, "../../../..");

describe("cli/last-up", () => {
  const { env } = process;
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-last-up-"));
    process.env = { ...env, PROXMOX_VE_API_TOKEN: "orrery@pve!pulumi=first" };
    mock.timers.enable({ apis: ["Date"], now: Date.UTC(2026, 0, 10) });
  });

  afterEach(() => {
    mock.timers.reset();
    process.env = env;
    rmSync(folder, { recursive: true });
  });

  function write(file: string): void {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), "changed");
  }

  /** Returns a stack after a successful `up`, with inputs that a test can change. */
  async function deployed(name = "luna", { shared = {}, cluster = {} } = {}, record = recordUp) {
    const tags = new Map<string, string | undefined>();
    const opened = { deployment: {} };
    const stack = {
      opened,
      mode: { kind: "up" },
      deployed: { resources: StoredResources.none },
      state: { read: async () => opened },
      tag: async (key: string) => tags.get(key),
      setTag: async (key: string, value?: string) => tags.set(key, value),
    } as unknown as EngineStack;
    const outputs = {};
    const context = {
      options: { skipUpToDate: true },
      request: {},
      engine: { folders: { project: folder, work: folder, root: folder }, sharedOutputs: async () => outputs },
      selection: { files: { shared, clusters: { luna: cluster } }, texts: {}, plans: { luna: {} } },
    };
    const run = { stack: name, context } as unknown as StackRun;
    await record(run, stack);
    return { run, stack, outputs, ...context };
  }

  it("plans a cluster whose kubeconfig becomes due within the week after an `up`", async () => {
    const isSkippedWith = async (days: number) => {
      const client = { user: "admin", group: "system:masters", fromMs: 0, untilMs: Date.now() + days * 86_400_000 };
      const { crt } = issueCertificate({ crt: btoa(certificate), key: btoa(key) }, client);
      mkdirSync(join(folder, "luna"), { recursive: true });
      writeFileSync(join(folder, "luna/kubeconfig"), `users:\n- user:\n    client-certificate-data: ${crt}\n`);
      const { run, stack } = await deployed();
      return isUpToDate(run, stack);
    };
    assert.deepEqual([await isSkippedWith(38), await isSkippedWith(36)], [true, false]);
  });

  const { assign } = Object;
  const setDay = (day: number) => mock.timers.setTime(Date.UTC(2026, 0, day));
  const cases: [skipped: boolean, after: string, change: (up: Awaited<ReturnType<typeof deployed>>) => unknown][] = [
    [true, "six days", () => setDay(16)],
    [false, "a week", () => setDay(17)],
    [false, "a clock was set back", () => setDay(9)],
    [true, "a new value of the token", () => assign(process.env, { PROXMOX_VE_API_TOKEN: "orrery@pve!pulumi=next" })],
    [false, "another token", () => assign(process.env, { PROXMOX_VE_API_TOKEN: "orrery@pve!other=first" })],
    [false, "another user", () => assign(process.env, { PROXMOX_VE_USERNAME: "other@pam" })],
    [false, "another endpoint", () => assign(process.env, { PROXMOX_VE_ENDPOINT: "https://other.example.net:8006" })],
    [false, "a variable of the Kubernetes provider", () => assign(process.env, { PULUMI_K8S_CLIENT_QPS: "7" })],
    [false, "--refresh", ({ request }) => assign(request, { refresh: true })],
    [false, "an interrupted up", ({ run, stack }) => clearLastUp(run, stack)],
    [
      false,
      "another command changed the state",
      ({ stack }) => assign(stack.opened, { deployment: { resources: [] } }),
    ],
    [false, "an unfinished upgrade", ({ stack }) => assign(stack.deployed, { upgradingTo: {} })],
    [false, "new outputs of shared", ({ outputs }) => assign(outputs, { releases: {} })],
    [false, "planned changes of shared", ({ run }) => assign(run.context, { hasSharedChanges: true })],
    [false, "a new secret", ({ selection }) => assign(selection.texts, { luna: "secure: v1:next" })],
    [false, "another plan", ({ selection }) => assign(selection.plans.luna, { addons: [] })],
    [false, "a change of the project file", () => write("Pulumi.yaml")],
    [false, "new checksums of charts", () => write("vendor/charts/SHA256SUMS")],
    [false, "new checksums of images", () => write("vendor/images/SHA256SUMS")],
  ];
  for (const [skipped, after, change] of cases) {
    it(`${skipped ? "skips" : "plans"} a cluster after ${after}`, async () => {
      const up = await deployed();
      assert.equal(await isUpToDate(up.run, up.stack), true);
      await change(up);
      assert.equal(await isUpToDate(up.run, up.stack), skipped);
    });
  }

  it("plans a cluster after a new secret in the lab's copy of its stack file", async () => {
    const { run, stack, request } = await deployed();
    const setSecret = (text: string): void =>
      writeFileSync(join(folder, "Pulumi.luna.yaml"), `config:\n  orrery:password:\n    secure: v1:${text}\n`);
    assign(request, { lab: true });
    setSecret("first");
    await recordUp(run, stack);
    assert.equal(await isUpToDate(run, stack), true);
    setSecret("next");
    assert.equal(await isUpToDate(run, stack), false);
  });

  it("plans a cluster that waits for another one, and shared while it removes former images", async () => {
    for (const { run, stack } of [
      await deployed("luna", { cluster: { after: "terra" } }),
      await deployed("shared", { shared: { retiredImages: "remove" } }),
    ]) {
      assert.equal(await isUpToDate(run, stack), false, run.stack);
    }
  });

  it("never skips a program with unknown inputs", async () => {
    writeFileSync(join(folder, "index.ts"), 'import { readFileSync } from "node:fs";');
    const { run, stack } = await deployed();
    assert.equal(await isUpToDate(run, stack), false);
  });

  it("plans a cluster after a change of code that its program imports from outside of the site", async () => {
    const load = (version: string) => import(`../../../../src/cli/run/last-up.ts?${version}`);
    for (const file of ["common/settings.ts", "site/index.ts"]) write(file);
    writeFileSync(join(folder, "site/index.ts"), 'import "../common/settings.ts";');
    const { run, stack, engine } = await deployed();
    engine.folders.project = join(folder, "site");
    await recordUp(run, stack);
    assert.equal(await (await load("same")).isUpToDate(run, stack), true);
    writeFileSync(join(folder, "common/settings.ts"), "export {};");
    assert.equal(await (await load("edited")).isUpToDate(run, stack), false);
  });

  it("plans a cluster that another version of the program has deployed", async () => {
    cpSync(join(project, "src/cli/run/last-up.ts"), join(folder, "src/cli/run/last-up.ts"));
    writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
    for (const file of [
      "src/addons/charts/archive.ts",
      "src/config/default-time-servers.ts",
      "src/config/load.ts",
      "src/model/checkout.ts",
      "src/model/credential-renewal.ts",
      "src/program/mode.ts",
      "src/cli/engine/stack-secrets.ts",
      "src/cli/cluster-state/cluster-files.ts",
      "src/cli/run/deploy-steps.ts",
      "src/cli/run/program-inputs.ts",
      "src/cli/state/deployed.ts",
      "src/proxmox/credentials.ts",
      "src/util/checksums.ts",
      "src/operations/certificates/valid-credentials.ts",
      "src/program/names.ts",
      "src/program/plan/plan.ts",
    ]) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      symlinkSync(join(project, file), join(folder, file));
    }
    const load = (version: string) => import(`${folder}/src/cli/run/last-up.ts?${version}`);
    for (const file of [
      "README.md",
      "index.ts",
      "apps.ts",
      "package-lock.json",
      "src/features.ts",
      "src/talos/config/new.ts",
      "src/features/backups/plan/new.ts",
      "sdks/talos/new.js",
    ]) {
      const older = await load(`before-${file}`);
      // The older program is still running when its files change.
      write(file);
      const { run, stack } = await deployed("luna", {}, older.recordUp);
      assert.equal(await (await load(file)).isUpToDate(run, stack), file === "README.md", file);
    }
  });
});
