/** `npm run test:host` against a mock host, with the real interview of `init` and stand-ins for the other commands. */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import init from "../../../../src/cli/commands/init.ts";
import { commandTable } from "../../../../src/cli/dispatch/command-table.ts";
import { parseCall } from "../../../../src/cli/dispatch/parser.ts";
import { interview } from "../../../../src/cli/init/interview.ts";
import type { InitOptions } from "../../../../src/cli/init/options.ts";
import { firstRelease } from "../../../../src/cli/init/templates.ts";
import { savedTokens } from "../../../../src/cli/project/saved-access.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import type { Invocation } from "../../../real/spare-host/commands.ts";
import { type Options, parseOptions } from "../../../real/spare-host/options.ts";
import { objectsOf, withRelease } from "../../../real/spare-host/plan.ts";
import { testHost } from "../../../real/spare-host/run.ts";
import { fingerprint } from "../../cli/init/fake-host.ts";
import { password, spareHost, tokenSecret } from "./spare-host.ts";

const passphrase = "Zm9yIHRoZSBzdGF0ZQ";
const userVariables = {
  PULUMI_BACKEND_URL: "s3://production",
  PULUMI_DEFAULT_ORGANIZATION: "production",
  PM_VE_API_TOKEN: "production",
  ORRERY_ROLL_BACK_TO: "production",
  ORRERY_IMAGE_MIRROR: "https://mirror.example.net",
};
const probe = async () => false;
const laterPatch = firstRelease.talos.replace(/\d+$/, "99");
const published = {
  talos: async () => [firstRelease.talos.replace(/\d+$/, "0"), firstRelease.talos, laterPatch],
  kubernetes: async () => ["1.34.0", "1.34.3", firstRelease.kubernetes.replace(/\d+$/, "0"), firstRelease.kubernetes],
};

describe("the test on a spare host", () => {
  let host: Awaited<ReturnType<typeof spareHost>>;
  let original: typeof host.state;
  let home: string;
  let signals: EventEmitter;
  let screen: string;
  let commands: string[];
  /** Versions that the nodes run. */
  let running: object;
  /** Runs after the effect of a command, and can return its exit code. */
  let after: (command: string, invocation: Invocation) => unknown;

  beforeEach(async () => {
    host = await spareHost();
    original = structuredClone(host.state);
    home = mkdtempSync(join(tmpdir(), "orrery-host-"));
    [signals, screen, commands, after] = [new EventEmitter(), "", [], () => {}];
  });
  afterEach(() => {
    host.close();
    rmSync(home, { recursive: true });
  });

  function deployed(site: string) {
    const files = readStackFiles(site);
    const [cluster] = Object.keys(files.clusters);
    const objects = objectsOf({ files, plans: { [cluster]: planCluster(cluster, files) } });
    return { cluster, ...objects, ...files.shared.releases.stable };
  }

  const effects: Record<string, (invocation: Invocation) => unknown> = {
    async init({ args, cwd, env }) {
      if (args.includes("--install-only")) return mkdirSync(args[1]);
      const options = parseCall("init", init, args.slice(1)).options as InitOptions;
      const { files, steps } = await interview(options, options, { tell() {} }, env, probe);
      assert.deepEqual(steps, []);
      for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
      const backend = join(home, ".orrery/sites", `${options.name}-1234`);
      mkdirSync(backend, { recursive: true });
      writeFileSync(join(backend, "passphrase"), `${passphrase}\n`);
    },
    up({ cwd }) {
      const { cluster, vms, schematic, talos, kubernetes } = deployed(cwd);
      running = { talos, kubernetes };
      host.state.volumes.push(`local:iso/talos-${talos}-${schematic}-nocloud-amd64.iso`);
      for (const { vmId } of vms.filter(({ vmId }) => !host.state.vms[vmId])) {
        const scsi0 = `local-lvm:vm-${vmId}-disk-0`;
        host.state.vms[vmId] = { description: `control plane of cluster ${cluster}`, scsi0, status: "running" };
        host.state.volumes.push(scsi0);
      }
    },
    status({ args, cwd, onOutput }) {
      const nodes = deployed(cwd).vms.map(({ name }) => ({ name, state: "ready", versions: running }));
      if (args.includes("--json"))
        onOutput(JSON.stringify({ stacks: [{ summary: { kind: "cluster", nodes } }] }), "stdout");
    },
    destroy: () => Object.assign(host.state, structuredClone({ vms: original.vms, volumes: original.volumes })),
    support: ({ args }) => writeFileSync(args[2], "==> status <==\nlogs of the nodes\n"),
  };

  function run(options: Options = { yes: true }, answers?: Record<string, string>): Promise<number> {
    // Like a stream, it returns true.
    const print = (text: string) => {
      screen += text;
      return true;
    };
    const ask = async (question: string) =>
      Object.entries(answers).find(([words]) => question.includes(words))?.[1] ?? "";
    const login = answers ? {} : { PROXMOX_VE_USERNAME: "root@pam", PROXMOX_VE_PASSWORD: password };
    return testHost(
      { address: host.url, fingerprint: [fingerprint], report: join(home, "report.txt"), ...options },
      {
        env: { HOME: home, ...userVariables, ...login },
        withDialog: (work) => work({ tell: print, ask: answers && ask }),
        ...{ print, signals, probe, published },
        async runOrrery(invocation) {
          const [name, ...words] = invocation.args;
          assert.ok(parseCall(name, await commandTable.get(name).load(), words));
          const isSecond = commands.includes(name) && (name === "init" || name === "up");
          commands.push(name);
          await effects[name]?.(invocation);
          const code = after(isSecond ? `second ${name}` : name, invocation);
          return typeof code === "number" ? code : 0;
        },
      },
    );
  }

  const report = () => readFileSync(join(home, "report.txt"), "utf8");
  const results = () =>
    [...report().matchAll(/^\| (\w+) \| (passed|failed|interrupted) /gm)].map(([, a, b]) => `${a} ${b}`);
  const files = () => globSync(["*", ".orrery/host-tests", ".orrery/sites/*"], { cwd: home });
  function assertNothingLeft(): void {
    assert.deepEqual(host.state, original);
    assert.deepEqual(files(), ["report.txt"]);
  }

  it("asks, upgrades to the versions of init, and leaves the site on the host as it was", async () => {
    const answers = { Address: host.url, Does: "yes", Password: password, "Start the test?": "yes" };
    assert.equal(await run({ address: undefined, fingerprint: [] }, answers), 0, screen);
    assert.equal(commands.join(" "), "init init doctor up status status preview up status status destroy");
    // The IDs from 102 to 105 are in a VM, a disk, a permission and a backup job.
    assert.match(screen, /^ {2}VM 106011 at 192\.0\.2\.11 on pve: 2 cores, 4096 MiB, 32 GiB on local-lvm$/m);
    assert.equal(new Set(report().match(/ready with Talos .*/g)).size, 2);
    assertNothingLeft();
  });

  it("upgrades from the previous published patch to the version of --kubernetes", async () => {
    assert.equal(await run({ yes: true, kubernetes: "1.34.3" }), 0, screen);
    assert.deepEqual(report().match(/(?<=ready with .* Kubernetes ).*/g), ["1.34.0.", "1.34.3."]);
  });

  it("upgrades to a newer patch that init has found", async () => {
    after = (command, { cwd }) => {
      const file = join(cwd, "Pulumi.shared.yaml");
      if (command === "second init")
        writeFileSync(file, withRelease(readFileSync(file, "utf8"), { talos: laterPatch }));
    };
    assert.equal(await run(), 0, screen);
    assert.deepEqual(report().match(/(?<=ready with Talos )\S+/g), [firstRelease.talos, laterPatch]);
  });

  it("creates nothing if an option names a version or a storage that it cannot use", async () => {
    await assert.rejects(run({ yes: true, kubernetes: "newest" }), /releases\.stable\.kubernetes/);
    for (const storage of ["local", "local-lvm", ""]) {
      await assert.rejects(run({ yes: true, "move-to": storage }), {
        message: `--move-to must be a storage for disks on pve other than local-lvm, got ${storage}; it has nas`,
      });
    }
    assert.deepEqual([host.state, files(), commands], [original, [], []]);
  });

  it("moves encrypted disks, and power-cycles their VMs", async () => {
    let atReboot: unknown[];
    after = (command, { cwd, args }) => {
      if (command !== "reboot") return;
      const { diskEncryption } = readStackFiles(cwd).clusters[args[1]].machine;
      const isGranted = host.state.acl.some(({ path }) => path === "/storage/nas");
      atReboot = [diskEncryption, host.state.vms[106011].scsi0, isGranted, args.includes("--power-cycle")];
    };
    assert.equal(await run({ yes: true, "move-to": "nas" }), 0, screen);
    assert.deepEqual(atReboot, ["nodeID", "nas:vm-106011-disk-0", true, true]);
    assert.match(report(), /^\$ npx orrery up --refresh --yes$/m);
    assertNothingLeft();
  });

  it("fails if a moved disk does not stay, and removes moved disks that outlive their VMs", async () => {
    host.losesDisks = true;
    after = (command) => {
      if (command !== "reboot") return;
      const { vms, volumes } = host.state;
      volumes[volumes.indexOf(vms[106011].scsi0)] = vms[106011].scsi0 = "local-lvm:vm-106011-disk-1";
    };
    assert.equal(await run({ yes: true, "move-to": "nas" }), 1);
    assert.match(report(), /^error: the disk of VM 106011 is no longer on nas$/m);
    assert.match(report(), /^removed nas:vm-106021-disk-0 on pve$/m);
    assertNothingLeft();
  });

  it("logs in twice to a host whose certificate it does not verify", async () => {
    for (const _ of [1, 2]) assert.equal(await run({ insecure: true, fingerprint: [] }, { Password: password }), 1);
  });

  it("creates nothing unless the user agrees", async () => {
    assert.equal(await run({}, { Password: password }), 1);
    await assert.rejects(run({}), { message: "cannot ask for confirmation without a terminal; add --yes" });
    assert.deepEqual([host.state, files(), commands], [original, [], []]);
  });

  it("refuses a login that could not see the leftovers", async () => {
    host.privileges = host.privileges.filter((name) => name !== "VM.Audit");
    await assert.rejects(run(), /the test requires the role Administrator, which root@pam lacks/);
    await assert.rejects(run(), /; for another login, run: unset PROXMOX_VE_PASSWORD$/);
  });

  const steps = { init: "install", "second init": "init", doctor: "doctor", up: "up", "second up": "upgrade" };
  for (const [command, step] of Object.entries(steps)) {
    it(`cleans up after a failure in the step ${step}`, async () => {
      after = (each) => Number(each === command);
      assert.equal(await run(), 1);
      assert.deepEqual(results().slice(-2), [`${step} failed`, "cleanup passed"]);
      assert.equal(report().includes("logs of the nodes"), step !== "install");
      assertNothingLeft();
    });
  }

  it("cleans up a token that was only partly created", async () => {
    host.failing = /^PUT \/access\/acl/;
    assert.equal(await run(), 1);
    assertNothingLeft();
  });

  it("fails if a command reports success without its effect", async () => {
    let before: Pick<typeof host.state, "vms" | "volumes">;
    let first: object;
    const faults: Record<string, typeof after> = {
      "VM 106011 of node test\\w+ is not running": (command) =>
        command === "up" && Object.assign(host.state.vms[106011], { status: "stopped" }),
      "node test\\w+ runs Talos .* instead of Talos": (command) => {
        if (command === "up") first = running;
        if (command === "second up") running = first;
      },
      "destroy has left VM 106011, .*local:iso/": (command) => {
        if (command === "second up") before = structuredClone({ vms: host.state.vms, volumes: host.state.volumes });
        if (command === "destroy") Object.assign(host.state, before);
      },
    };
    for (const [message, fault] of Object.entries(faults)) {
      [after, commands] = [fault, []];
      assert.equal(await run(), 1);
      assert.match(report(), new RegExp(`^error: ${message}`, "m"));
      assertNothingLeft();
    }
  });

  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    it(`cleans up after ${signal}, with a download, disks that outlive their VMs, and an expired ticket`, async () => {
      after = (command, { cwd }) => {
        if (command !== "up") return;
        const account = savedTokens(cwd).PROXMOX_VE_API_TOKEN.replace(/=.*/, "");
        host.state.tasks.push({ upid: `UPID:pve:3:3:3:download:talos.iso:${account}:`, type: "download" });
        Object.assign(host, { losesDisks: true, ticketKey: 1 });
        signals.emit(signal);
      };
      assert.equal(await run(), 130);
      assert.deepEqual(results().slice(-2), ["up interrupted", "cleanup passed"]);
      assertNothingLeft();
    });
  }

  it("finishes the cleanup of a killed test, and keeps a VM that has taken one of its IDs", async () => {
    let atKill: typeof host.state;
    after = (command) => {
      if (command !== "up") return;
      atKill = structuredClone(host.state);
      cpSync(join(home, ".orrery"), join(home, "killed"), { recursive: true });
      return 1;
    };
    await run();
    Object.assign(host.state, atKill);
    cpSync(join(home, "killed"), join(home, ".orrery"), { recursive: true });
    rmSync(join(home, "killed"), { recursive: true });
    host.state.vms[106021].description = "worker of pool wk of cluster terra";
    original.vms[106021] = { ...host.state.vms[106021] };
    original.volumes.push(original.vms[106021].scsi0);

    after = () => {};
    assert.equal(await run(), 0, screen);
    assert.match(
      screen,
      /has not finished its cleanup.*\nremoved token pulumi\nremoved VM 106011\nremoved VM 106022\n/,
    );
    assertNothingLeft();
  });

  for (const failing of [/^DELETE \/nodes\/pve\/qemu/, /^GET \/cluster\/resources/]) {
    it(`keeps only its record while ${failing.source} fails`, async () => {
      after = (command) => command === "up" && Object.assign(host, { failing }) && 1;
      assert.equal(await run(), 1);
      assert.match(report(), /got timeout\nfix the cause, then run: npm run test:host -- --clean-up$/m);
      assert.deepEqual(host.state.users, original.users);
      assert.match(globSync(".orrery/*/*/*", { cwd: home }).join(), /^[^,]+record\.json$/);
      host.failing = undefined;
      assert.equal(await run({ "clean-up": true }), 0);
      assertNothingLeft();
    });
  }

  it("reports a disk that it cannot prove to be its own, and keeps it", async () => {
    const disk = "local-lvm:vm-106011-disk-7";
    after = (command) => command === "doctor" && host.state.volumes.push(disk);
    assert.equal(await run(), 1);
    assert.match(report(), /cannot prove that the test has created local-lvm:vm-106011-disk-7 on pve/);
    original.volumes.push(disk);
    assertNothingLeft();
  });

  /** Returns the folder of an earlier test. */
  function leaveRecord(changes: object): string {
    const record = { id: "0123abcd", pid: process.ppid, startedMs: 0, endpoint: host.url, schematic: "0".repeat(64) };
    const folder = join(home, ".orrery/host-tests", record.id);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "record.json"), JSON.stringify({ ...record, vms: [], imageStorages: [], ...changes }));
    return folder;
  }

  it("does not clean up after a test that still runs", async () => {
    leaveRecord({ startedMs: Date.now() });
    await assert.rejects(run(), /another test is running as process/);
  });

  it("does not send the login to the host of a killed test if the user names another one", async () => {
    const other = await spareHost();
    try {
      other.state.pools.push("orrery-test-0123abcd");
      leaveRecord({ endpoint: other.url });
      assert.equal(await run(), 0, screen);
      assert.ok(screen.includes(`To finish it, run: npm run test:host -- ${other.url} --clean-up\n`), screen);
      assert.equal(other.state.pools.length, 2);
      assert.equal(await run({ address: undefined, "clean-up": true }), 0);
      assert.deepEqual(other.state.pools, ["orrery"]);
      assertNothingLeft();
    } finally {
      other.close();
    }
  });

  for (const [what, failing] of Object.entries({ login: /^GET \/version/, storage: /\/storage\/gone/ })) {
    it(`deletes the state of a killed test, and says how to forget it, if the ${what} fails`, async () => {
      const folder = leaveRecord({ imageStorages: [{ host: "pve", storage: "gone" }] });
      mkdirSync(join(home, ".orrery/sites/orrery-test-0123abcd-1234"), { recursive: true });
      host.failing = failing;
      await assert.rejects(run(), /got timeout/);
      assert.ok(screen.endsWith(`no longer exists, delete ${folder}.\n`), screen);
      assert.deepEqual(files(), [".orrery/host-tests"]);
    });
  }

  it("saves the output of a failed step before it collects the bundle", async () => {
    let saved = "";
    after = (command) => {
      if (command === "support") saved = report();
      return Number(command === "up");
    };
    await run();
    assert.match(saved, /^error: orrery up has failed/m);
  });

  it("keeps the login and the user's backend from the commands, and all secrets from the report", async () => {
    const secrets = [password, tokenSecret, passphrase];
    after = (command, { env, onOutput }) => {
      assert.doesNotMatch(JSON.stringify(env), /horse|production/);
      assert.equal(env.ORRERY_IMAGE_MIRROR, userVariables.ORRERY_IMAGE_MIRROR);
      // A secret can arrive in two parts.
      const parts = secrets.flatMap((secret) => [`saw ${secret.slice(0, 5)}`, `${secret.slice(5)}\n`]);
      if (command === "up") for (const part of parts) onOutput(part, "stderr");
    };
    assert.equal(await run({}, { Password: password, Start: "yes" }), 0, screen);
    assert.deepEqual(report().match(/^saw .*/gm), Array(3).fill("saw [secret]"));
  });

  it("explains wrong options", async () => {
    assert.throws(() => parseOptions(["--pool=a"]), {
      message: "Unknown option '--pool'; see npm run test:host -- --help",
    });
    assert.throws(() => parseOptions(["--report", home]), /exists; name a new file/);
    await assert.rejects(run({ yes: true, address: undefined }), /the test needs an address such as/);
  });
});
