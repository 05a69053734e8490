import assert from "node:assert/strict";
import { existsSync, readFileSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { credentialsIn, withCredentials } from "../../../src/operations/certificates/certificates.ts";
import { issueCertificate } from "../../../src/operations/certificates/client-certificate.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

describe("hints in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  async function orrery(line: string, ...words: string[]): Promise<string> {
    const args = ["src/cli/main.ts", "--lab", "--folder", site.folder, ...line.split(" "), ...words];
    const { code, stdout, stderr } = await run(process.execPath, args, { cwd: projectFolder, timeoutSeconds: 300 });
    checkOutput(stdout + stderr);
    return `${code} ${stdout}${stderr}`;
  }

  it("can be followed with exec after the first up has failed", async () => {
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    assert.match(await orrery("exec --stack luna kubectl get nodes"), /^1 error: cluster "luna" is not deployed/);
    assert.match(await orrery("exec --stack lunar kubectl get nodes"), /^2 error: unknown stack "lunar"/);
    const faults = [{ provider: "kubernetes", operation: "create", kind: "error" } as const];
    assert.equal((await site.run("up luna", undefined, { faults })).ok, false);
    assert.match(await orrery("exec --stack luna talosctl -n fd00:102::11 etcd members"), /^0 .*lunacp01/s);
    assert.match(await orrery("exec --stack luna kubectl get nodes"), /^0 .*lunacp01/s);
  });

  it("leave no credentials when the terminal of exec is closed", async () => {
    await orrery("exec --stack luna sh -c", 'printf %s "$TALOSCONFIG" > used; kill -HUP $PPID; sleep 1').catch(
      () => {},
    );
    assert.equal(existsSync(readFileSync(join(site.folder, "used"), "utf8")), false);
  });

  it("include the way to run their tools", async () => {
    await site.succeed("up luna --only");
    const text = await orrery("credentials luna ada");
    const [, prefix, hint] =
      /To revoke the kubeconfig: .* (exec --stack luna --lab .*) (kubectl .*)/.exec(text) ?? assert.fail(text);
    assert.match(await orrery(`${prefix} ${hint}`), /^0 /);
    assert.match(await orrery(`${prefix} pulumi stack --show-name`), /^0 luna\n/);
  });

  it("quote a folder with a space once", async () => {
    const folder = `${site.folder} link`;
    symlinkSync(site.folder, folder);
    const args = ["src/cli/main.ts", "credentials", "luna", "bo", "--lab", "--folder", folder];
    const { stdout, stderr } = await run(process.execPath, args, { cwd: projectFolder, timeoutSeconds: 300 });
    unlinkSync(folder);
    assert.ok(`${stdout}${stderr}`.includes(`exec --stack luna --lab --folder '${folder}' kubectl`), stdout + stderr);
  });

  it("can be followed after the saved credentials have expired", async () => {
    const file = join(site.folder, ".orrery/lab/luna/kubeconfig");
    const saved = readFileSync(file, "utf8");
    const valid = credentialsIn(saved);
    const expired = issueCertificate(valid, { user: "a", group: "b", fromMs: 1e12, untilMs: 1.1e12 });
    writeFileSync(file, withCredentials(saved, { ...valid, ...expired }));
    assert.ok((await orrery("exec --stack luna sh -c", 'cat "$KUBECONFIG"')).includes(valid.crt));
  });

  it("do not call the boot image of a program's cluster unused", async () => {
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { kernelArguments: ["quiet"] }));
    await site.succeed("up shared");
    const notices = async () => (await site.run("status shared")).stacks[0].warnings.join();
    assert.match(await notices(), /no VM uses/);
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), "config: {}\n");
    assert.equal(await notices(), "");
    await site.pruneImages();
    assert.match(await orrery("exec --stack shared pulumi stack output retiredReleases"), /^0 .*stable v/);
  });
});
