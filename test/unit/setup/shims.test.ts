/** Like those of mise, the shims are links to one large program, which reads the versions from the current folder. */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { checkDownloads } from "../../../src/cli/doctor/workstation.ts";
import { planKubectl } from "../../../src/setup/kubectl.ts";
import { pinnedPulumi, talosctlBinary } from "../../../src/setup/places.js";
import { planPulumi } from "../../../src/setup/pulumi.ts";
import { planTalosctl } from "../../../src/setup/talosctl.ts";

const manager = `#!/bin/sh\nread -r version <"\${0##*/}.version" && echo "$version"; exit\n${"#".repeat(2 ** 20)}\n`;
const talosctl = "#!/bin/sh\necho Talos v1.14.1\n";

describe("set-up with the shims of a version manager", () => {
  const cwd = process.cwd();
  let site: string;
  let env: NodeJS.ProcessEnv;

  function write(file: string, text: string): void {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o755 });
  }

  async function installTalosctl(): Promise<string> {
    await planTalosctl(env, [site])[0]?.run(() => {}, new AbortController().signal);
    return readFileSync(talosctlBinary(env, "v1.14.1"), "utf8").slice(0, 100);
  }

  beforeEach(() => {
    site = mkdtempSync(join(tmpdir(), "orrery-shims-"));
    process.chdir(site);
    env = { HOME: site, PATH: `${site}/shims:${site}/bin`, ORRERY_GITHUB: "http://127.0.0.1:1" };
    write("Pulumi.shared.yaml", "a: { talos: v1.14.1, kubernetes: 1.35.2 }");
    write("shims/manager", manager);
    write("bin/talosctl", talosctl);
    write("talosctl.version", "v1.14.1\n");
    for (const tool of ["talosctl", "pulumi", "kubectl"]) symlinkSync("manager", `shims/${tool}`);
  });
  afterEach(() => {
    process.chdir(cwd);
    rmSync(site, { recursive: true });
  });

  it("does not save the manager as talosctl", async () => assert.equal(await installTalosctl(), talosctl));

  it("replaces a manager that an earlier set-up has saved, and keeps a real talosctl", async () => {
    const binary = talosctlBinary(env, "v1.14.1");
    write(binary, manager);
    write(join(dirname(binary), "source"), "PATH");
    assert.equal(await installTalosctl(), talosctl);
    write(join(dirname(binary), "source"), "PATH");
    assert.deepEqual(planTalosctl(env, [site]), []);
  });

  it("uses the Pulumi CLI only in the folders in which it is new enough", async () => {
    write("pulumi.version", `v${pinnedPulumi()}\n`);
    write("other/pulumi.version", "v3.1.0\n");
    assert.deepEqual(await planPulumi(env, site), {});
    assert.ok((await planPulumi(env, join(site, "other"))).task);
  });

  it("installs kubectl if the site has no version of it, which the doctor reports", async () => {
    const isReported = async () =>
      (await checkDownloads(site, env)).some(
        ({ message }) => message === `${site}/shims/kubectl does not run in ${site}`,
      );
    assert.equal((await planKubectl(env, [site])).task?.title, "kubectl v1.35.2");
    assert.equal(await isReported(), true);
    write("kubectl.version", "v1.35.0\n");
    assert.deepEqual([await planKubectl(env, [site]), await isReported()], [{}, false]);
  });
});
