import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import messages from "@pulumi/pulumi/proto/language_pb.js";
import { setUpTools } from "../../../src/setup/index.ts";
import { hasOfficialHost, installLanguageHost } from "../../../src/setup/language-host.ts";
import { pinnedPulumi } from "../../../src/setup/places.js";
import { runProgram } from "../../../tools/language-host/run-program.js";
import { runtimeOptions } from "../../../tools/language-host/runtime-options.js";

describe("Orrery's language host", () => {
  const name = "pulumi-language-nodejs";
  const bin = `.pulumi/versions/${pinnedPulumi()}/bin`;
  const official = '#!/bin/sh\necho official "$@"\n';
  let home: string;
  let env: NodeJS.ProcessEnv;

  function write(file: string, text: string): string {
    mkdirSync(dirname(join(home, file)), { recursive: true });
    writeFileSync(join(home, file), text, { mode: 0o755 });
    return join(home, file);
  }

  function start(variables: NodeJS.ProcessEnv = {}, folder = "."): string {
    const options = { cwd: join(home, folder), env: { ...env, ...variables }, encoding: "utf8" } as const;
    const { status, stdout, stderr } = spawnSync(join(home, bin, name), ["address"], options);
    return `${status} ${stdout}${stderr}`.trim();
  }

  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), "orrery home-"));
    env = { HOME: home, PATH: `${home}/${bin}:${home}/later:${home}` };
    write(`${bin}/pulumi`, "#!/bin/sh\n");
    symlinkSync(process.execPath, join(home, "node"));
  });
  afterEach(() => rmSync(home, { recursive: true }));

  it("is added to a CLI that was built earlier, reports its port, and ends with its input", async () => {
    const withTools = await setUpTools(env, new AbortController().signal, [], true);
    assert.match(start(withTools), /^0 \d+$/);
    assert.equal(hasOfficialHost(withTools), false);
  });

  for (const folder of [bin, "later", ".pulumi/plugins/language-nodejs-v3.0.0"]) {
    it(`gives priority to an official host in ${folder}`, () => {
      write(`${folder}/${name}`, official);
      installLanguageHost(env);
      assert.equal(start({ ORRERY_LANGUAGE_HOST: write("own.js", "") }), "0 official address");
    });
  }

  it("replaces the script of another version, and does not start a copy of it", () => {
    const earlier = "#!/bin/sh\n# Installed by Orrery\necho earlier";
    const [file] = [bin, "later"].map((folder) => write(`${folder}/${name}`, earlier));
    installLanguageHost(env);
    assert.notEqual(readFileSync(file, "utf8"), earlier);
    assert.match(start(), /^1 this Pulumi CLI was built without a language host, and .* does not have Orrery/);
  });

  it("is found without `exec`, in a clone and below a site", () => {
    installLanguageHost(env);
    write("clone/tools/language-host/main.js", "console.log('clone')");
    write("site/node_modules/orrery/dist/tools/language-host/main.js", "console.log('package')");
    write("site/project/Pulumi.yaml", "");
    assert.deepEqual([start({}, "clone"), start({}, "site/project")], ["0 clone", "0 package"]);
  });

  it("starts the runner of the site's SDK", async () => {
    write("node_modules/@pulumi/pulumi/cmd/run/index.js", "process.exit(77);");
    const request = new messages.RunRequest().setInfo(new messages.ProgramInfo().setProgramDirectory(home));
    await assert.rejects(runProgram(request, "", new AbortController().signal), /the program exited with code 77/);
  });

  it("reads the options of the runtime", () => {
    assert.deepEqual(runtimeOptions({ tsconfig: "own.json", nodeargs: String.raw` -a='b c'  "d \" e" f\ g $HOME` }), {
      nodeArgs: ["-a=b c", 'd " e', "f g", "$HOME"],
      variables: { PULUMI_NODEJS_TYPESCRIPT: "true", PULUMI_NODEJS_TSCONFIG_PATH: "own.json" },
    });
    assert.deepEqual(runtimeOptions({ typescript: false }), { nodeArgs: [], variables: {} });
  });

  it("names a wrong option, with its position", async () => {
    const file = write("Pulumi.yaml", "name: a\nruntime:\n  name: nodejs\n  options:\n    typescript: 'no'\n");
    const run = (options: object) => {
      const info = new messages.ProgramInfo().setRootDirectory(home);
      info.getOptions = () => ({ toJavaScript: () => options });
      return runProgram(new messages.RunRequest().setInfo(info), "", new AbortController().signal);
    };
    await assert.rejects(run({ typescript: "no" }), {
      message: `${file}:5:17: runtime.options.typescript: must be true or false, got "no"`,
    });
    await assert.rejects(run({ nodeargs: ["-a"] }), /nodeargs: must be a string, got \["-a"\]/);
    await assert.rejects(run({ nodeargs: "-a='b" }), /nodeargs: must close each quote/);
  });
});
