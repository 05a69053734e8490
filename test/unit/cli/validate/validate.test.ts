import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";
import { useAddonsOf } from "../../../../src/addons/plan/addon-folder.ts";
import { type ValidationMessage, validate } from "../../../../src/cli/validate/validate.ts";
import { setInvocation } from "../../../../src/config/hint-context.ts";
import { stackFilesIn } from "../../../../src/config/load.ts";
import { exampleFolder, projectFolder } from "../../../../src/setup/places.js";
import { runInLab } from "../../../lab/support/lab-command.ts";

const ofCloud = "AAABAJ0c2m1Yb3uQv8T+kq5Zr7Hn4xWd/Ea6Ls9PgFyB2oKtV1iRjU3CeM8=";

describe("validate", () => {
  let root: string;
  let site: string;
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(site, name)), { recursive: true });
    writeFileSync(join(site, name), text);
  };
  const cluster = { id: 102, release: "stable", domain: "example.net", network: { mode: "vlan" } };
  const writeCluster = (stack: string, settings: object = {}, key = "orrery:cluster") =>
    write(`Pulumi.${stack}.yaml`, stringify({ config: { [key]: { ...cluster, ...settings } } }));
  const lines = (findings: ValidationMessage[]) =>
    findings.map(({ file, line, column, message }) => `${file?.replace(`${site}/`, "")}:${line}:${column} ${message}`);
  const check = () => validate([], site);

  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), "orrery-validate-test-")));
    site = join(root, "a, b");
    mkdirSync(site);
    copyFileSync(join(exampleFolder, "Pulumi.shared.yaml"), join(site, "Pulumi.shared.yaml"));
    writeCluster("luna");
  });
  afterEach(() => {
    setInvocation(undefined);
    useAddonsOf(projectFolder);
    rmSync(root, { recursive: true });
  });

  it("accepts the repository's own site and all examples", () => {
    const examples = readdirSync(join(projectFolder, "examples"), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ parentPath, name }) => join(parentPath, name))
      .filter((folder) => stackFilesIn(folder).includes("Pulumi.shared.yaml"));
    assert.ok(examples.length > 3);
    for (const folder of [projectFolder, ...examples]) assert.deepEqual(validate([], folder).errors, [], folder);
  });

  it("has no warnings for the repository's own site and the examples", () => {
    // examples/sveltos-flux has two retired add-ons, which its page explains.
    for (const name of [
      ".",
      ...["fleet", "frr", "harvester", "home", "own-flux", "platform"].map((each) => `examples/${each}`),
    ])
      assert.deepEqual(lines(validate([], join(projectFolder, name)).warnings), [], name);
  });

  describe("has the warnings of a preview that need no state", () => {
    const editShared = (change: (shared) => void) => {
      const content = parse(readFileSync(join(site, "Pulumi.shared.yaml"), "utf8"));
      change(content.config["orrery:shared"]);
      write("Pulumi.shared.yaml", stringify(content));
    };
    const release = (settings: object) => editShared(({ releases }) => Object.assign(releases.stable, settings));
    const warnings = () => {
      assert.deepEqual(lines(check().errors), []);
      return lines(check().warnings).join("\n");
    };

    it("about vulnerabilities", () => {
      writeCluster("luna", { addons: { "cert-manager": { chart: { version: "v1.21.0" } } } });
      assert.match(warnings(), /addons.cert-manager: version v1.21.0 lacks security fixes; to fix it, set /);
    });

    it("about charts that do not support the Kubernetes version", () => {
      writeCluster("luna", { addons: { "ingress-nginx": true } });
      assert.match(warnings(), /supports Kubernetes 1.31 to 1.35, not 1.36/);
    });

    it("about a harmful setting, until the stack file accepts it", () => {
      const issuerUrl = "https://auth.example.net/.well-known/openid-configuration";
      const machine = { oidc: { issuerUrl, clientId: "kubectl" } };
      writeCluster("luna", { machine });
      assert.match(warnings(), /machine.oidc.issuerUrl.* is the URL of the issuer's discovery document/);
      writeCluster("luna", { machine, acceptRisks: { "machine-oidc-issuerUrl": true } });
      assert.doesNotMatch(warnings(), /discovery document/);
    });

    it("about a decision, with a preview in the lab until the site has secrets", () => {
      writeCluster("luna", { addons: { spegel: true, capsule: true, "cert-manager": true } });
      assert.match(warnings(), /`npx orrery preview luna --lab --folder .* prints the lines/);
      appendFileSync(join(site, "Pulumi.luna.yaml"), "secretsprovider: passphrase\n");
      assert.match(warnings(), /`npx orrery preview luna --folder .* prints the lines/);
    });

    it("about a decision, with a preview in the lab even if the cluster needs no secret", () => {
      writeCluster("luna", { addons: { spegel: { settings: { login: false } } } });
      assert.doesNotMatch(JSON.stringify(check().skipped), /real hosts need/);
      assert.match(warnings(), /`npx orrery preview luna --lab --folder .* prints the lines/);
    });

    it("about a decision, with its fix", () => {
      writeCluster("luna", { addons: { spegel: { settings: { login: false } } } });
      assert.match(warnings(), /to fix it, set `[^`]+` under `addons[^`]*`.* prints the lines to fix or accept this/);
    });

    it("about unreleased defaults", () => {
      release({ defaults: "next" });
      assert.match(warnings(), /the defaults next change with each update of Orrery/);
    });

    it("about extensions without a digest, and the exit nodes of the zone", () => {
      const extensions = [{ name: "siderolabs/qemu-guest-agent", image: "ghcr.io/siderolabs/qemu-guest-agent:1" }];
      release({ image: { source: "imager", repository: "registry.example.net/talos" }, extensions });
      editShared((shared) => {
        for (const [index, host] of Object.keys(shared.proxmox.hosts).entries())
          shared.proxmox.hosts[host] = { addresses: [`192.0.2.${index + 1}`] };
        shared.sdn = { exitNodes: ["pve01"], peers: ["192.0.2.1", "192.0.2.9"] };
        shared.proxmox.hosts.pve01.addresses.push("192.0.2.9");
      });
      assert.match(warnings(), /^Pulumi.shared.yaml:.*qemu-guest-agent:1 has no digest/m);
      assert.match(warnings(), /^Pulumi.shared.yaml:.*several peer addresses of pve01/m);
    });

    it("about keys that Orrery ignores", () => {
      appendFileSync(join(site, "Pulumi.luna.yaml"), "  kubernetes:context: other\n");
      assert.match(
        warnings(),
        /^Pulumi.luna.yaml:\S+ kubernetes:context: is ignored, because each cluster has its own provider$/,
      );
    });

    it("except for an untested version, which is only a note, because its warning ends with the next `up`", () => {
      writeCluster("luna", { addons: { "cert-manager": { chart: { version: "v1.99.0" } } } });
      assert.equal(warnings(), "");
      assert.match(
        String(check().skipped.find(({ check }) => check === "new-versions")?.reason),
        /not tested version v1.99.0/,
      );
    });
  });

  it("points a warning to the setting that its hint names", () => {
    writeCluster("luna", { controlPlanes: { count: 2, allowEvenCount: true } });
    assert.match(lines(check().warnings).join("\n"), /^Pulumi.luna.yaml:10:7 .*allowEvenCount: 2 control plane nodes/m);
  });

  it("warns of runtime options with which plain Pulumi fails", () => {
    write("Pulumi.yaml", "\ufeffname: a\r\nruntime:\r\n  name: nodejs\r\n  options: { nodeargs: [--inspect] }\r\n");
    const { errors, warnings } = check();
    assert.deepEqual(errors, []);
    assert.ok(
      lines(warnings).includes('Pulumi.yaml:4:24 runtime.options.nodeargs: must be a string, got ["--inspect"]'),
    );
  });

  it("answers Talos' name for a key with ours", () => {
    writeCluster("luna", { machine: { nameservers: ["192.0.2.1"] } });
    assert.match(lines(check().errors).join(), /nameservers: unknown key \(did you mean "dnsServers"\?\)/);
  });

  it("reports the mistakes of schemas, plans, add-ons and other files together", () => {
    writeCluster("luna", { wokers: {}, addons: { "cert-manager": { settings: { replicas: "two" } } } });
    writeCluster("mars", { release: "stabel" });
    const found = lines(check().errors).join("\n");
    assert.match(found, /^Pulumi.luna.yaml:8:5 orrery:cluster.wokers: unknown key/m);
    assert.match(found, /^Pulumi.luna.yaml:12:21 orrery:cluster.addons.cert-manager.settings.replicas: /m);
    assert.match(found, /^Pulumi.mars.yaml:4:14 orrery:cluster.release: release does not exist/m);
    assert.match(found, /^Pulumi.(luna|mars).yaml:3:9 orrery:cluster.id: /m);
  });

  it("has the errors of preview", async () => {
    writeCluster("luna", { wokers: {}, release: "stabel" });
    const { errors } = check();
    const { code, stderr } = await runInLab(site, ["preview"]);
    assert.equal(code, 2);
    assert.deepEqual(
      errors.map(({ file, line, column, message }) => `  ${file}:${line}:${column}: ${message}`).sort(),
      stderr.split("\n").slice(1, -2).sort(),
    );
  });

  it("warns of a missing secret, accepts an encrypted one, and refuses one in plain text", () => {
    const withSecret = (line: string) => {
      writeCluster("luna", { addons: { "external-dns-pihole": { settings: { url: "http://pi.example.net" } } } });
      appendFileSync(join(site, "Pulumi.luna.yaml"), line);
      const { errors, warnings } = check();
      return [errors, warnings].map((found) => lines(found).filter((text) => text.includes("piholePassword")).length);
    };
    assert.deepEqual(withSecret("encryptionsalt: v1:abc\n"), [0, 1]);
    // Pulumi Cloud needs no salt.
    assert.deepEqual(withSecret(`  orrery:proxmoxApiToken:\n    secure: ${ofCloud}\n`), [0, 1]);
    assert.deepEqual(withSecret(""), [0, 0]);
    assert.match(JSON.stringify(check().skipped), /the site has none yet; real hosts need orrery:piholePassword/);
    assert.deepEqual(withSecret("  orrery:piholePassword:\n    secure: v1:abc:def\nencryptionsalt: v1:abc\n"), [0, 0]);
    assert.deepEqual(withSecret("  orrery:piholePassword:\n    secure: password\nencryptionsalt: v1:abc\n"), [1, 0]);
    assert.deepEqual(withSecret("  orrery:piholePassword: hunter2\n"), [1, 0]);
    assert.ok(!JSON.stringify(check()).includes("hunter2"));
  });

  it("skips a cluster that a program defines", () => {
    write("Pulumi.shop.yaml", "encryptionsalt: v1:abc\n");
    const { errors, skipped } = check();
    assert.deepEqual(errors, []);
    assert.ok(skipped.some(({ check, stack }) => check === "cluster" && stack === "shop"));
  });

  it("loads custom add-ons", () => {
    writeCluster("luna", { addons: { shop: true } });
    assert.match(lines(check().errors).join(), /:9:7 .*no such add-on/);
    const addon = `{ description: "a", sources: [], settings: z.strictObject({}), namespace: { name: "shop", podSecurity: "restricted" } }`;
    const module = JSON.stringify(join(projectFolder, "src/addons/public.ts"));
    write("addons/shop.mts", `import { defineAddon, z } from ${module};\nexport default defineAddon(${addon});\n`);
    assert.deepEqual(check().errors, []);
    write("addons/broken.mts", "export default {");
    assert.match(lines(check().errors).join(), /broken.mts.* cannot be loaded/);
  });

  it("warns of a misspelled prefix, but not of the keys of the user's project", () => {
    write("Pulumi.yaml", "name: orrery2\nruntime: nodejs\n");
    writeCluster("mars", { id: 104 }, "orery:cluster");
    writeCluster("venus", { id: 105 }, "homelab:cluster");
    const keys = `  orrey:cloudflareToken: { secure: ${ofCloud} }\n  orrery2:team: a\n  shop:cluster: { name: a, size: 1 }\n`;
    appendFileSync(join(site, "Pulumi.luna.yaml"), keys);
    const { errors, warnings } = check();
    assert.deepEqual(errors, []);
    const reason = "is ignored, because Orrery only reads keys with the prefix orrery";
    assert.deepEqual(
      lines(warnings).filter((text) => text.includes(reason)),
      [
        `Pulumi.luna.yaml:8:3 orrey:cloudflareToken: ${reason} (did you mean orrery:cloudflareToken?)`,
        `Pulumi.mars.yaml:2:3 orery:cluster: ${reason} (did you mean orrery:cluster?)`,
        `Pulumi.venus.yaml:2:3 homelab:cluster: ${reason} (did you mean orrery:cluster?)`,
      ],
    );
  });

  it("warns of a URL without its path, which only fails with --strict", async () => {
    const settings = { repository: { url: "https://git.example.net" } };
    writeCluster("luna", { addons: { flux: { settings } } });
    const { code, stdout } = await runInLab(site, ["validate"]);
    assert.equal(code, 0);
    assert.match(stdout, /luna.yaml:12:13: warning: orrery:cluster.addons.flux.settings.repository.url: has no path/);
    assert.equal((await runInLab(site, ["validate", "--strict"])).code, 1);
  });

  it("refuses a name that is neither a file nor a stack", () => {
    assert.throws(() => validate(["lunna"], site), /"lunna" is neither a file nor a stack; did you mean "luna"\?/);
  });

  it("runs as a hook at the root of a repository on GitHub, without tools, and writes no file", () => {
    writeCluster("luna", { "100%": 1, machine: { patches: [{ machine: { sysctls: { a: "b" } } }] } });
    writeCluster("mars", { id: 104, machine: { patches: [{ machine: { sysctls: { a: "b" } } }] } });
    writeFileSync(join(root, "README.md"), "");
    const files = () => readdirSync(root, { recursive: true }).sort();
    const before = files();
    const env = { HOME: root, PATH: "", GITHUB_ACTIONS: "true", GITHUB_WORKSPACE: root };
    const args = [join(projectFolder, "src/cli/main.ts"), "validate", "--json", "README.md", "a, b/Pulumi.shared.yaml"];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: "utf8" });
    assert.equal(status, 2, stderr);
    const { ok, errors, skipped } = JSON.parse(stdout);
    assert.equal(ok, false);
    assert.deepEqual({ ...errors[0], message: "" }, { file: "a, b/Pulumi.luna.yaml", line: 8, column: 5, message: "" });
    assert.ok(skipped.some(({ check, stack }) => check === "patches" && stack === "mars"));
    assert.match(stderr, /^::error file=a%2C b\/Pulumi.luna.yaml,line=8,col=5,title=Orrery::.*100%25.*unknown key/m);
    assert.deepEqual(files(), before);
  });
});
