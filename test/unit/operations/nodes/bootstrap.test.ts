import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { bootstrap } from "../../../../src/operations/nodes/bootstrap.ts";
import { bootstrapProgram } from "../../../../src/operations/nodes/bootstrap-request.ts";
import { etcdService, FakeTools, fails, prepareEtcd } from "../fake-tools.ts";

const controlPlanes = ["10.0.0.11", "10.0.0.12", "10.0.0.13"].map((address, index) => ({
  name: `solcp0${index + 1}`,
  address,
}));
const request = { cluster: "sol", talos: "v1.11.5", controlPlanes, timeoutSeconds: 15 };
const project = join(import.meta.dirname, "../../../..");
const bootstraps = /^talosctl \S+ bootstrap/;

/** Returns the output of `talosctl etcd members`, with a row for each member that has joined. */
function members(...learners: boolean[]): string {
  const rows = learners.map((learner, index) => `solcp0${index + 1}    ${learner}`);
  return ["HOSTNAME   LEARNER", ...rows].join("\n");
}

describe("bootstrap", () => {
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
    for (const { address } of controlPlanes) {
      prepareEtcd(tools, address);
      tools.answer(address, "bootstrap", "");
      tools.answer(address, "etcd members", members(false, false, false));
      tools.answer(address, "kubeconfig -", "kubeconfig-secret");
    }
    tools.answer("cluster", "get --raw /readyz", "ok");
  });
  afterEach(() => tools.close());

  it("bootstraps the first control plane once, after all have reported that they have no cluster", async () => {
    assert.equal(await bootstrap(request, "talosconfig-secret"), "bootstrapped");
    assert.deepEqual(tools.calls(bootstraps), ["talosctl 10.0.0.11 bootstrap"]);
    assert.equal(tools.calls(/service etcd/).length, 3);
  });

  it("waits until all control planes vote", async () => {
    const status = JSON.stringify({ spec: { stage: "running", status: { ready: true } } });
    for (const address of ["10.0.0.12", "10.0.0.13"]) tools.answer(address, "get machinestatus -o json", status);
    tools.answer(
      "10.0.0.11",
      "etcd members",
      members(false),
      members(false, false, true),
      members(false, false, false),
    );
    const reported: string[] = [];
    await bootstrap(request, "talosconfig-secret", false, (message) => void reported.push(message));
    assert.equal(tools.calls(/etcd members/).length, 3);
    assert.match(reported.at(-1) ?? "", /^waiting for etcd, .*: solcp03 is still a learner$/);
    tools.answer("10.0.0.11", "etcd members", members(false, true));
    await assert.rejects(bootstrap(request, "talosconfig-secret"), /use the label ETCD instead if etcd has its own/);
    tools.answer("10.0.0.12", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
    await assert.rejects(bootstrap(request, "talosconfig-secret"), {
      message:
        "cluster sol is bootstrapped, but not all control plane nodes are voting etcd members after 15 seconds: " +
        "solcp02 is still a learner; solcp03 has not joined yet; Talos only promotes a learner in its first ten minutes, " +
        "and never after a reboot, so if solcp02 stays one, erase its EPHEMERAL partition with " +
        "`talosctl -n 10.0.0.12 -e 10.0.0.12 reset --graceful=false --reboot --system-labels-to-wipe EPHEMERAL`, then run `up` again",
    });
  });

  it("does nothing if any control plane has a cluster", async () => {
    tools.answer("10.0.0.13", "service etcd", etcdService("10.0.0.13", "Running"));
    tools.answer("10.0.0.12", "service etcd", fails("rpc error: code = Unavailable"));
    assert.equal(await bootstrap(request, "talosconfig-secret"), "exists");
    assert.deepEqual(tools.calls(bootstraps), []);
  });

  it("bootstraps nothing in an existing cluster, and waits until the first node has joined", async () => {
    // All nodes report that they have no cluster, more often than a bootstrap requires, and then one has joined.
    const states = ["Preparing", "Preparing", "Running"].map((state) => etcdService("10.0.0.12", state));
    tools.answer("10.0.0.12", "service etcd", ...states);
    assert.equal(await bootstrap(request, "talosconfig-secret", true), "exists");
    assert.deepEqual(tools.calls(bootstraps), []);
  });

  it("reports that no node has joined a bootstrapped cluster", async () => {
    tools.answer("10.0.0.12", "service etcd", fails("rpc error: code = Unavailable desc = no route to host"));
    await assert.rejects(bootstrap(request, "talosconfig-secret", true), {
      message:
        "cluster sol was bootstrapped before, but none of its control plane nodes is a member of its etcd cluster:\n" +
        "  solcp01: it has not joined yet\n" +
        "  solcp02: talosctl service etcd on solcp02 (10.0.0.12) failed: rpc error: code = Unavailable desc = no route to host\n" +
        "  solcp03: it has not joined yet\n" +
        "start the control plane nodes that existed before, then run `up` again; if they are lost, " +
        "revert your changes, and restore the cluster (docs/recovery.md#all-control-planes-are-lost)",
    });
    assert.deepEqual(tools.calls(bootstraps), []);
  });

  it("fails if a control plane is not available, because it can have the cluster", async () => {
    tools.answer("10.0.0.12", "service etcd", fails("rpc error: code = Unavailable desc = no route to host"));
    await assert.rejects(bootstrap(request, "talosconfig-secret"), (error: Error) => {
      assert.equal(
        error.message,
        "cluster sol was not bootstrapped, because not all control plane nodes are available:\n" +
          "  solcp02: talosctl service etcd on solcp02 (10.0.0.12) failed: rpc error: code = Unavailable desc = no route to host\n" +
          "ensure that these nodes run and are reachable, then run `up` again",
      );
      return true;
    });
    assert.deepEqual(tools.calls(bootstraps), []);
  });

  it("reports a missing tool immediately", async () => {
    const path = process.env.PATH;
    const tools = process.env.ORRERY_TOOLS;
    process.env.PATH = "/nonexistent";
    process.env.ORRERY_TOOLS = "/nonexistent";
    try {
      await assert.rejects(bootstrap(request, "talosconfig-secret"), {
        name: "ToolError",
        message:
          "kubectl and talosctl not found on the PATH; install them " +
          "(`npx orrery setup` installs talosctl for every release), then run `up` again",
      });
    } finally {
      process.env.PATH = path;
      if (tools === undefined) delete process.env.ORRERY_TOOLS;
      else process.env.ORRERY_TOOLS = tools;
    }
  });

  it("waits for a control plane that is still being installed", async () => {
    tools.answer("10.0.0.12", "service etcd", fails("unavailable"), etcdService("10.0.0.12", "Preparing"));
    assert.equal(await bootstrap(request, "talosconfig-secret"), "bootstrapped");
  });

  it("does not treat a node with data as empty while its etcd starts", async () => {
    prepareEtcd(tools, "10.0.0.12", true);
    const states = ["Preparing", "Running"].map((state) => etcdService("10.0.0.12", state));
    tools.answer("10.0.0.12", "service etcd", ...states);
    assert.equal(await bootstrap(request, "talosconfig-secret"), "exists");
    assert.deepEqual(tools.calls(bootstraps), []);
  });

  it("accepts an error about existing data as a response", async () => {
    tools.answer(
      "10.0.0.11",
      "bootstrap",
      fails("rpc error: code = AlreadyExists desc = etcd data directory is not empty"),
    );
    assert.equal(await bootstrap(request, "talosconfig-secret"), "exists");
    assert.deepEqual(tools.calls(/kubectl/), ["kubectl cluster get --raw /readyz"]);
  });

  it("repeats the request on the same node if the response was lost, and never on another one", async () => {
    tools.answer("10.0.0.11", "bootstrap", fails("connection reset by peer"), fails("code = AlreadyExists"));
    assert.equal(await bootstrap(request, "talosconfig-secret"), "exists");
    assert.deepEqual(tools.calls(bootstraps), ["talosctl 10.0.0.11 bootstrap", "talosctl 10.0.0.11 bootstrap"]);
  });

  it("explains what to check if Kubernetes is not available", async () => {
    tools.answer("cluster", "get --raw /readyz", fails("connection refused"));
    await assert.rejects(
      bootstrap(request, "talosconfig-secret"),
      /cluster sol is bootstrapped, but Kubernetes is not available/,
    );
  });

  it("leaves no credentials in files or arguments", async () => {
    await bootstrap(request, "talosconfig-secret");
    assert.deepEqual(readdirSync(join(tools.folder, "tmp")), []);
    assert.doesNotMatch(tools.record, /-secret/);
  });

  /** Writes real tools for separate programs: etcd always has this state. */
  function installTools(state: string, delaySeconds = 0): void {
    const commands = {
      talosctl: `case $7 in list) echo "."; ;; etcd) echo "${members(false, false, false)}"; ;; *) echo "${etcdService("", state)}"; ;; esac`,
      kubectl: "echo ok",
    };
    for (const [tool, command] of Object.entries(commands)) {
      writeFileSync(join(tools.folder, tool), `#!/bin/sh\nsleep ${delaySeconds}\n${command}\n`);
    }
  }

  describe("an interrupted bootstrap", () => {
    /** Starts a program that runs a bootstrap, and returns while it waits for etcd. */
    async function startWaiting(program: string, ...args: string[]) {
      // The credentials are only on disk while a tool runs.
      installTools("Starting", 2);
      const child = spawn(program, args, {
        env: {
          ...process.env,
          ORRERY_BOOTSTRAP: JSON.stringify({ ...request, timeoutSeconds: 3600 }),
          ORRERY_TALOSCONFIG: "talosconfig-secret",
        },
        cwd: project,
        stdio: ["ignore", "pipe", "ignore"],
      });
      child.stdout.resume();
      while (readdirSync(join(tools.folder, "tmp")).length === 0) await setTimeout(20);
      return child;
    }

    it("leaves no credentials", async () => {
      const [program = "", ...args] = bootstrapProgram.split(" ");
      const child = await startWaiting(program, ...args);
      const ended = once(child, "exit");
      child.kill();
      assert.deepEqual(await ended, [null, "SIGTERM"]);
      assert.deepEqual(readdirSync(join(tools.folder, "tmp")), []);
    });

    it("ends if Pulumi is killed", async () => {
      const parent = await startWaiting("/bin/sh", "-c", `${bootstrapProgram}; true`);
      parent.kill("SIGKILL");
      // The output stays open until the bootstrap has ended too.
      await once(parent, "close");
      while (readdirSync(join(tools.folder, "tmp")).length > 0) await setTimeout(20);
    });
  });

  it("can be run as a program, with its request in the environment", () => {
    const [program = "", ...args] = bootstrapProgram.split(" ");
    const run = (env: Record<string, string>, ...more: string[]) =>
      spawnSync(program, [...args, ...more], {
        encoding: "utf8",
        env: { ...process.env, ...env },
        cwd: project,
      });
    installTools("Preparing");
    const credentials = { ORRERY_TALOSCONFIG: "talosconfig-secret" };
    const done = run({ ORRERY_BOOTSTRAP: JSON.stringify(request), ...credentials });
    assert.deepEqual(
      [done.status, done.stdout, done.stderr],
      [0, "progress: waiting for Kubernetes\ncluster sol: bootstrapped\n", ""],
    );
    const hasty = { ORRERY_BOOTSTRAP: JSON.stringify({ ...request, timeoutSeconds: 1 }), ...credentials };
    assert.match(run(hasty, "join").stderr, /^cluster sol was bootstrapped before/);
  });
});
