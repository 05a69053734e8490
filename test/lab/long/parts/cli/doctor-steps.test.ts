/** Follows docs/platform.md in a simulated environment, and skips each step in turn. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { examine } from "../../../../../src/cli/doctor/examine.ts";
import { type CheckResult, renderResults } from "../../../../../src/cli/doctor/findings.ts";
import { type Probes, realProbes } from "../../../../../src/cli/doctor/probes.ts";
import { type Step, steps, titleOf } from "../../../../../src/cli/doctor/steps.ts";
import { tokenScript } from "../../../../../src/cli/tokens/script.ts";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { expectedSecrets } from "../../../../../src/program/plan/secrets.ts";
import { missingPlugins } from "../../../../../src/setup/plugins.ts";
import { granted, rolesIn, runTokenScript } from "../../../../support/pveum.ts";

const root = join(import.meta.dirname, "../../../../..");
const page = readFileSync(join(root, "docs/platform.md"), "utf8");
const files = readStackFiles(join(root, "examples/platform"));
const sol = planCluster("sol", files);
const { commands } = runTokenScript(tokenScript({ files, plans: { sol } }, "orrery@pve!pulumi"));
const roles = rolesIn(commands);

const vms = sol.facts.nodes.map(({ name, vm }) => ({
  type: "qemu",
  vmid: vm?.vmId,
  node: vm?.host,
  name,
}));

/** A step, or a part of one. */
type Part = Step | "script" | "forwarding" | "routes" | "authority";

describe("doctor, on the way through docs/platform.md", function () {
  this.timeout(120_000);
  const before = process.env;
  let [folder, tokenCommands] = ["", ""];
  let did = (_: Part) => true;

  function answer(path: string, query: URLSearchParams, user: string): unknown {
    const hosts = ["pve01", "pve02", "pve03"];
    const storage = { enabled: 1, active: 1, shared: 1 };
    // A member of a pool has its privileges.
    const asked = query.get("path") ?? "/";
    const source = did("deploy") && asked.startsWith("/vms/101") ? "/pool/orrery" : asked;
    return {
      "/version": { version: "9.2.2" },
      "/access/permissions": { [asked]: granted(tokenCommands, user, source) },
      "/access/roles": [...roles].map(([roleid, privs]) => ({ roleid, privs: privs.join() })),
      "/nodes": hosts.map((node) => ({ node, status: "online" })),
      "/nodes/*/storage": [
        { ...storage, storage: "resources", content: "iso" },
        { ...storage, storage: "rbd-vm", content: "images" },
      ],
      "/nodes/*/network": [{ iface: "vmbr0", type: "bridge", active: 1 }],
      "/nodes/*/apt/versions": did("hosts") ? [{ Package: "frr-pythontools", CurrentState: "Installed" }] : [],
      "/cluster/resources": [
        ...(did("deploy") ? vms : []),
        ...(tokenCommands.includes("qm create 9999") ? [{ type: "qemu", vmid: 9999, node: "pve01" }] : []),
      ],
    }[path.replace(/pve0\d/, "*")];
  }

  const server = createServer(({ url = "", headers }, response) => {
    const { pathname, searchParams } = new URL(url, "http://localhost");
    const [, user = "", token] = /=(\S+)!(\w+)=/.exec(headers.authorization ?? "") ?? [];
    const account = `${user}!${token}`;
    const pool = searchParams.get("poolid");
    if (!tokenCommands.includes(`token add ${user} ${token} `)) response.writeHead(401, "invalid token value!");
    else if (pool && !tokenCommands.includes(`pool add ${pool}\n`)) response.writeHead(500, "pool does not exist");
    response.end(JSON.stringify({ data: answer(pathname.replace("/api2/json", ""), searchParams, account) ?? [] }));
  });

  const probes: Probes = {
    files: realProbes.files,
    readableObject: async () => undefined,
    certificate: async (_, authority) => (authority ? undefined : "UNABLE_TO_VERIFY_LEAF_SIGNATURE"),
    port: async (_, port) => ((port === 179 ? did("router") : did("deploy") && did("routes")) ? "open" : "silent"),
    async ask(address, name) {
      const ofPowerdns = did("deploy") && did("script") ? "found" : "failed";
      if (address === "10.101.27.53") return ofPowerdns === "found" ? "found" : "silent";
      if (address && !did("router")) return "silent";
      if (!/(^|\.)k8s\./.test(name)) return "found";
      return did("router") && did("forwarding") && (address || did("machine")) ? ofPowerdns : "unknown";
    },
  };

  function prepareSite(): void {
    cpSync(join(root, "examples/platform"), folder, { recursive: true, filter: (path) => !path.endsWith(".orrery") });
    const file = join(folder, "Pulumi.sol.yaml");
    const authority = 'authority: "-----BEGIN CERTIFICATE-----\\nAAAA\\n-----END CERTIFICATE-----"';
    let text = readFileSync(file, "utf8");
    if (did("files")) text = text.replaceAll("example.net", "site.test");
    if (did("files") && did("authority")) {
      text = text.replace("pool: downstream", `$&, ${authority}`).replace(/( +)storageClasses:/, `$1${authority}\n$&`);
    }
    if (did("login")) text = text.replace(/pending-\w+/g, '"300000000000000001"');
    writeFileSync(file, text);
    const keys = did("secrets") ? [...new Set(expectedSecrets(sol).map(({ configKey }) => `orrery:${configKey}`))] : [];
    for (const key of keys) appendFileSync(file, `  ${key}: { secure: v1:nonce:encrypted }\n`);
    writeFileSync(
      join(folder, "config.json"),
      JSON.stringify(Object.fromEntries(keys.map((key) => [key, { value: "x" }]))),
    );
  }

  function prepareTools(): string {
    const bin = join(folder, "bin");
    mkdirSync(bin);
    const whoami = did("state") ? `echo '{"url": "file:///state"}'` : "echo 'error: not logged in' >&2; exit 1";
    const tools = {
      pulumi: `if [ "$1" = whoami ]; then ${whoami}; else read -r text <config.json; echo "$text"; fi`,
      git: `exec '${execFileSync("sh", ["-c", "command -v git"], { encoding: "utf8" }).trim()}' "$@"`,
      kubectl: "echo Client Version: v1.35.0",
      ...Object.fromEntries(missingPlugins({ HOME: folder }).map(({ name }) => [`pulumi-resource-${name}`, ""])),
      ...(did("site") ? { talosctl: `echo Talos ${sol.facts.release.talos}` } : {}),
    };
    for (const [name, text] of Object.entries(tools))
      writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    return bin;
  }

  function prepareRepository(): void {
    const cwd = join(folder, "repository");
    const git = (line: string) => execFileSync("git", line.split(" "), { cwd, env: { PATH: before.PATH } });
    git("init --quiet");
    if (!did("repository")) return;
    git("add --all");
    git("-c user.name=a -c user.email=a@site.test commit --quiet -m applications");
  }

  async function doctor(skipped: Part[], withoutLine?: string): Promise<CheckResult[]> {
    did = (part) => !skipped.includes(part);
    tokenCommands = did("tokens") ? commands.replace(`${withoutLine}\n`, "") : "";
    folder = mkdtempSync(join(tmpdir(), "orrery-steps-"));
    try {
      prepareSite();
      prepareRepository();
      process.env = {
        PATH: prepareTools(),
        ORRERY_TOOLS: folder,
        PULUMI_CONFIG_PASSPHRASE: "",
        PROXMOX_VE_ENDPOINT: "https://127.0.0.1",
        PROXMOX_VE_API_TOKEN: "orrery@pve!pulumi=secret",
        ORRERY_PROXMOX_MIRROR: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        GIT_ALLOW_PROTOCOL: "file",
        GIT_CONFIG_COUNT: "1",
        GIT_CONFIG_KEY_0: `url.file://${folder}/repository.insteadOf`,
        GIT_CONFIG_VALUE_0: `https://git.${did("files") ? "site.test" : "example.net"}/platform/clusters.git`,
      };
      return await examine({ stacks: [], lab: false, folder }, probes);
    } finally {
      process.env = before;
      rmSync(folder, { recursive: true, force: true });
    }
  }

  async function expectStep(step: Step, expected: RegExp, ...args: Parameters<typeof doctor>): Promise<void> {
    const results = await doctor(...args);
    const named = new Set(results.flatMap(({ findings }) => findings.map((finding) => finding.step)));
    assert.deepEqual([...named], [titleOf(step)], renderResults(results));
    assert.match(renderResults(results), expected);
  }

  this.beforeAll((done) => void server.listen(0, "127.0.0.1", done));
  this.afterAll(() => server.close());

  it("knows the steps of the page, which has at most twelve steps", () => {
    const headings = [...page.matchAll(/^## (\d+)\. (.*)/gm)].map(([, number, title]) => `${number} ${title}`);
    const known = [...Object.values(steps), "Open the application"];
    assert.deepEqual(
      headings,
      known.map((title, index) => `${index + 1} ${title}`),
    );
    assert.ok(headings.length <= 12);
  });

  it("finds nothing after all steps", async () => {
    const results = await doctor([]);
    assert.deepEqual([...new Set(results.map(({ result }) => result))], ["passed"], renderResults(results));
  });

  it("finds nothing before the deployment, and names it as the next step", async () => {
    const text = renderResults(await doctor(["deploy", "login"]));
    assert.match(text, /^skipped +services: sol is not deployed; .*step 10 of docs\/platform\.md, "Deploy"$/m);
    assert.match(text, /\n0 errors, 0 warnings\n$/);
  });

  const beforeUp: [Part, Step, RegExp][] = [
    ["site", "site", /talosctl.* is not on the PATH\n.* setup\n +see: step 1 of docs\/platform\.md, "Create the site"/],
    ["state", "state", /Pulumi has no backend for the state: not logged in/],
    ["tokens", "tokens", /401 invalid token value/],
    ["files", "files", /Let's Encrypt refuses the domain example\.net/],
    ["authority", "files", /pods cannot verify the certificate of downstream\.proxmox\.url/],
    ["hosts", "hosts", /FRR, which EVPN needs, is not installed on pve03/],
    ["router", "router", /DNS server 10\.255\.0\.254 does not answer[\s\S]*gateway 10\.10\.40\.1 .* BGP/],
    ["forwarding", "router", /10\.255\.0\.254 does not forward k8s\.site\.test to PowerDNS at 10\.101\.27\.53/],
    ["machine", "machine", /this machine cannot resolve the names in k8s\.site\.test/],
    ["repository", "repository", /the repository of Argo CD cannot be read: couldn't find remote ref HEAD/],
    ["secrets", "secrets", /orrery:openbaoUnsealKey: is missing/],
  ];
  for (const [part, step, expected] of beforeUp) {
    it(`finds the skipped ${part} before the deployment`, () => expectStep(step, expected, [part, "deploy", "login"]));
  }

  const afterUp: [Part, Step, RegExp][] = [
    ["script", "hosts", /PowerDNS does not answer at 10\.101\.27\.53\n.*network sol hosts/],
    ["routes", "machine", /this machine reaches no node of sol\n.*network sol routes/],
    ["login", "login", /machine\.oidc\.clientId is not a client ID of Zitadel[\s\S]*argocd\.settings\.login\.clientId/],
  ];
  for (const [part, step, expected] of afterUp) {
    it(`finds the skipped ${part} after the deployment`, () => expectStep(step, expected, [part]));
  }

  it("has a fix for a rejected token, whether it is missing or has another secret", () => {
    const fix =
      /run the script of `.*tokens`.*pveum user token remove capmox@pve capi.*config set --secret orrery:\w+ --stack sol/;
    return expectStep("tokens", fix, ["deploy", "login"], "pveum user token add capmox@pve capi --privsep 1");
  });

  it("misses each pool, token and grant", async () => {
    const lines = commands.match(/^pveum (pool|acl|user token) .*/gm) ?? assert.fail();
    // Orrery's token inherits the roles of its user, unless a token policy forbids that.
    const needed = lines.filter((line) => !line.includes("--tokens orrery@pve!pulumi "));
    for (const line of needed) await expectStep("tokens", /pveum/, ["deploy", "login"], line);
  });
});
