import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { appendFileSync, copyFileSync, existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { withEngine } from "../../../src/cli/context/with-engine.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { credentialsIn, pemOf } from "../../../src/operations/certificates/certificates.ts";
import { run } from "../../../src/util/run-tool.ts";
import { runCommand } from "../support/command-line.ts";
import { holds, secretsOf } from "../support/secrets.ts";
import { TestSite } from "../support/site.ts";

describe("files for other people", () => {
  const site = new TestSite();
  const files = join(site.folder, ".orrery/lab/luna");
  const inLab = (work) => withEngine({ lab: true, folder: site.folder }, { files: readStackFiles(site.folder) }, work);
  const tool = async (program, file, line) => {
    const target = program === "kubectl" ? ["--kubeconfig"] : ["-n", "10.102.0.11", "--talosconfig"];
    const { stdout, stderr } = await run(program, [...target, join(files, file), ...line.split(" ")]);
    return stdout + stderr;
  };

  before(async () => {
    const machine = { patches: [{ machine: { env: { INNOCENT: `\${secret:innocent}` } } }] };
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {}, machine }),
    );
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("let a reader read but not change, also after the same person has become an administrator", async () => {
    await runCommand(site, 0, "credentials", "luna", "alice", "--role", "admin");
    const { kubeconfig, talosconfig, expires } = await runCommand(
      site,
      0,
      "credentials",
      "luna",
      "alice",
      "--talos",
      "--hours",
      "2",
    );
    assert.equal(Math.round((Date.parse(expires) - Date.now()) / 3_600_000), 2);
    for (const path of [kubeconfig, talosconfig]) {
      const { subject, validToDate } = new X509Certificate(pemOf(credentialsIn(readFileSync(path, "utf8")).crt));
      assert.match(subject, /^CN=orrery:reader:alice:\w{7}$/m);
      assert.deepEqual([validToDate, statSync(path).mode & 0o777], [new Date(expires), 0o600]);
    }
    await inLab(async () => {
      assert.match(await tool("kubectl", "alice.kubeconfig", "get nodes"), /lunacp01 +Ready/);
      assert.match(await tool("kubectl", "alice.kubeconfig", "get secrets"), /Forbidden/);
      assert.match(await tool("kubectl", "alice.kubeconfig", "cordon lunacp01"), /Forbidden/);
      assert.match(await tool("talosctl", "alice.talosconfig", "version"), /Server:/);
      assert.match(await tool("talosctl", "alice.talosconfig", "reboot"), /PermissionDenied/);
      await tool("kubectl", "kubeconfig", "delete clusterrolebindings -l orrery/user=alice");
      assert.match(await tool("kubectl", "alice.kubeconfig", "get nodes"), /Forbidden/);
    });
  });

  it("stay revoked when their owner gets new ones", async () => {
    await runCommand(site, 0, "credentials", "luna", "carol", "--role", "admin");
    copyFileSync(join(files, "carol.kubeconfig"), join(files, "stolen"));
    await inLab(async () => {
      assert.match(await tool("kubectl", "stolen", "get nodes"), /Ready/);
      await tool("kubectl", "kubeconfig", "delete clusterrolebindings -l orrery/user=carol");
    });
    await runCommand(site, 0, "credentials", "luna", "carol", "--role", "admin");
    await inLab(async () => {
      assert.match(await tool("kubectl", "stolen", "get nodes"), /Forbidden/);
      assert.match(await tool("kubectl", "carol.kubeconfig", "get nodes"), /Ready/);
    });
  });

  it("include no talosconfig for a reader, not even an earlier one", async () => {
    await runCommand(site, 0, "credentials", "luna", "dave", "--role", "operator");
    assert.ok(existsSync(join(files, "dave.talosconfig")));
    const { talosconfig } = await runCommand(site, 0, "credentials", "luna", "dave");
    assert.deepEqual([talosconfig, existsSync(join(files, "dave.talosconfig"))], [undefined, false]);
  });

  it("leave no bindings behind once they have expired", async () => {
    const bindings = (name) =>
      inLab(() => tool("kubectl", "kubeconfig", `get clusterrolebindings -l orrery/user=${name} -o name`));
    await runCommand(site, 0, "credentials", "luna", "erin", "--hours", "1");
    await runCommand(site, 0, "credentials", "luna", "frank", "--hours", "3");
    assert.match(await bindings("erin"), /erin/);
    const past = "orrery/expires=2000-01-01T00:00:00Z --overwrite";
    for (const name of (await bindings("erin")).trim().split("\n"))
      await inLab(() => tool("kubectl", "kubeconfig", `annotate clusterrolebinding ${name.split("/")[1]} ${past}`));
    await runCommand(site, 0, "credentials", "luna", "grace");
    assert.doesNotMatch(await bindings("erin"), /erin/);
    assert.match(await bindings("frank"), /frank/);
  });

  it("have no secret in a support bundle, even if a node logs all of them", async () => {
    const { spec } = JSON.parse(
      await inLab(() => tool("talosctl", "talosconfig", "get machineconfig v1alpha1 -o json")),
    );
    const secrets = [...secretsOf(spec), /INNOCENT: ['"]?([\w-]+)/.exec(spec)[1]];
    assert.ok(secrets.length > 8);
    site.changeWorld(({ parts }) => {
      for (const machine of Object.values(parts.talos.machines)) {
        machine.logs = { machined: spec, etcd: secrets.map(btoa).join("\n"), kubelet: "lunacp01 has a problem" };
      }
    });
    const { file, missing } = await runCommand(site, 0, "support", "luna");
    const text = readFileSync(file, "utf8");
    assert.deepEqual([missing, secrets.filter((secret) => holds(text, secret))], [[], []]);
    for (const part of [/^Orrery: \d/m, /id: 102/, /==> doctor <==/, /lunacp01 .* ready/, /lunacp01 has a problem/]) {
      assert.match(text, part);
    }
  });

  it("are not issued while the cluster is shut down", async () => {
    await runCommand(site, 0, "shutdown", "--yes");
    assert.match((await runCommand(site, 1, "credentials", "luna", "bob")).error, /power-on luna/);
  });

  it("include a bundle of nodes that are off and a stack file that cannot be parsed", async () => {
    appendFileSync(join(site.folder, "Pulumi.luna.yaml"), "  orrery:password: *hunter2\n");
    const missingIn = async (...names: string[]): Promise<string[]> => {
      const { file, missing } = await runCommand(site, 0, "support", ...names);
      const text = readFileSync(file, "utf8");
      assert.match(text, /Pulumi.luna.yaml line \d+[\s\S]*lunacp01: status <==\n.*no route to host/);
      assert.doesNotMatch(text, /hunter2/);
      return missing;
    };
    assert.deepEqual(await missingIn("luna"), ["Pulumi.luna.yaml", "doctor", "status"]);
    // Without a name, `status` only warns about an invalid file.
    assert.deepEqual(await missingIn(), ["Pulumi.luna.yaml", "doctor"]);
  });
});
