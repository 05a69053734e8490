import assert from "node:assert/strict";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { TestSite } from "../support/site.ts";

describe("a member that stays an etcd learner", () => {
  let site: TestSite;
  afterEach(() => site.remove());

  const members = () => Object.values(site.world().parts.talos?.etcd ?? {})[0]?.members ?? [];
  const voters = () => members().flatMap(({ name, isLearner }) => (isLearner ? [] : name));
  const failureOf = async (line: string) =>
    JSON.stringify((await site.run(line, undefined, { previewFirst: false })).stacks.at(-1)?.failure);

  async function replaceAsHinted(text: string): Promise<void> {
    const [, stack = "", node = ""] = /stays one, run `npx orrery replace (\w+) (\w+)/.exec(text) ?? assert.fail(text);
    await site.replace(stack, node);
    assert.equal(voters().length, 3);
    assert.equal((await site.succeed(`status ${stack}`))[stack]?.health?.state, "healthy");
  }

  /** Returns the failure of the first `up`. */
  async function stopInBootstrap(): Promise<string> {
    site = new TestSite();
    site.edit("luna", (config) =>
      Object.assign(config, { workers: {}, addons: {}, rollout: { healthTimeoutSeconds: 240 } }),
    );
    await site.deploy("shared");
    site.changeWorld(({ parts }) => Object.assign(parts.talos ?? assert.fail(), { interruptedJoins: ["vm/102012"] }));
    const failure = await failureOf("up luna --only");
    assert.match(failure, /lunacp02 is still a learner/);
    return failure;
  }

  async function exec(line: string): Promise<void> {
    const words = ["src/cli/main.ts", "exec", "--lab", "--folder", site.folder, ...line.split(" ")];
    const { code, stderr } = await run(process.execPath, words, { cwd: projectFolder });
    assert.equal(code, 0, stderr);
  }

  it("stops the first up of VMs, whose hint repairs it", async () => {
    const failure = await stopInBootstrap();
    const [, command = ""] = /partition with `.*?(talosctl [^`]+)`/.exec(failure) ?? assert.fail(failure);
    await exec(`--stack luna ${command}`);
    await site.succeed("up luna --only");
    assert.equal(voters().length, 3);
  });

  it("cannot be replaced before the first up has reached Kubernetes, and that hint repairs it too", async () => {
    await stopInBootstrap();
    const refusal = await site.replace("luna", "lunacp02").then(() => assert.fail("not refused"), String);
    assert.match(refusal, /cannot replace lunacp02 yet.* on pve\d+, then `[^`]*up luna --only --refresh/);
    const commands = refusal.match(/qm \w+ \d+/g) ?? [];
    assert.deepEqual(commands, ["qm stop 102012", "qm destroy 102012"]);
    for (const command of commands) await exec(command);
    await site.succeed("up luna --only --refresh");
    assert.equal(voters().length, 3);
  });

  it("makes bare metal unhealthy, and both status and up name the repair", async () => {
    site = TestSite.onBareMetal();
    site.edit("home", (config) => {
      const metal = ["one", "two", "three"].map((name, index) => ({
        ...{ name, role: "controlplane", suffix: 11 + index, macAddress: `02:00:00:00:00:1${index}` },
        ...{ maintenanceAddress: `10.0.60.11${index}`, installDisk: "/dev/sda", releaseExtensions: false },
      }));
      Object.assign(config, { metal, addons: {}, rollout: { healthTimeoutSeconds: 240 } });
    });
    await site.succeed("up home");
    site.changeWorld(({ parts }) => {
      const [etcd] = Object.values(parts.talos?.etcd ?? {});
      Object.assign(etcd?.members.find(({ name }) => name === "three") ?? assert.fail(), { isLearner: true });
    });

    const { health, warnings = [] } = (await site.succeed("status home")).home ?? {};
    assert.deepEqual(health?.problems, ["three is an etcd learner, which does not vote"]);
    assert.match(await failureOf("up home --only"), /three is still a learner.*replace home three/);
    await replaceAsHinted(warnings.join("\n"));
  });
});
