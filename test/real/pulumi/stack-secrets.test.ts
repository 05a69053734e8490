/**
 * `npm run test:real -- pulumi/stack-secrets` follows docs/stack-secrets.md with SOPS and the Pulumi CLI. It checks which
 * secrets Orrery gets, and deploys nothing.
 * Stand-ins: a file backend for S3, and a server on loopback for Pulumi Cloud and ESC.
 * @slow
 * @needs sops
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { parse } from "yaml";
import { type LoopbackServer, serveHttp } from "../../../src/lab/loopback.ts";
import { stackVariables } from "../../../src/proxmox/credentials.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { blockWith } from "../../support/page-blocks.ts";
import { ShellSite } from "./support/shell-site.ts";

const block = (part: string) => blockWith("stack-secrets.md", part);
const token = "orrery@pve!pulumi=<secret>";
const { addons } = parse(blockWith("own-charts.md", "shopPassword"));
const settings = { workers: {}, addons: { shop: { manifests: addons.shop.manifests } } };
const getPassword = "npx orrery exec pulumi config get orrery:shopPassword -s luna";

async function newSite(): Promise<ShellSite> {
  const site = new ShellSite();
  await site.init();
  site.env.PULUMI_CREDENTIALS_PATH = join(site.folder, "login");
  return site;
}

describe("the guide to secrets from SOPS", () => {
  let site: ShellSite;
  let keyOfCi: string;
  const withSops = (command: string) => block("'npx orrery up'").replace("npx orrery up", command);

  before(async () => {
    site = await newSite();
    site.writeLuna(settings);
    const own = await generateX25519Identity();
    keyOfCi = await generateX25519Identity();
    site.write("key.txt", own);
    site.write("typed.yaml", block("SHOP_PASSWORD: "));
    Object.assign(site.env, {
      PULUMI_BACKEND_URL: `file://${site.folder}`,
      SOPS_AGE_KEY_FILE: join(site.folder, "key.txt"),
      SOPS_EDITOR: "cp typed.yaml",
    });
    const recipients = await Promise.all([own, keyOfCi].map(identityToRecipient));
    await site.type(block("sops edit").replace("<public keys>", recipients.join()));
    await site.type(withSops("npx orrery exec pulumi stack init luna"));
  });
  after(() => site.remove());

  it("passes the token to Orrery, in place of a saved one", async () => {
    await site.type("mkdir -p .orrery && echo PROXMOX_VE_API_TOKEN=saved > .orrery/tokens.env");
    assert.equal(await site.type(withSops("npx orrery exec printenv PROXMOX_VE_API_TOKEN")), `${token}\n`);
  });

  it("copies the secret of an add-on to the stack file, encrypted with the passphrase", async () => {
    await site.type(withSops("npx orrery secrets luna"), 1);
    await site.type(block("printf"));
    assert.doesNotMatch(readFileSync(join(site.folder, "Pulumi.luna.yaml"), "utf8"), /<password>/);
    assert.equal(await site.type(withSops(getPassword)), "<password>\n");
    await site.type(getPassword, 1);
  });

  it("wraps a step of the workflow in its own process, and overrides the secrets that GitHub leaves empty", async () => {
    const [{ run, env }] = parse(block("--same-process"));
    const [, step = ""] = /'(.*)'/.exec(run) ?? [];
    assert.ok(readFileSync(join(projectFolder, "src/cli/init/github/orrery-deploy.yml"), "utf8").includes(step));
    const [name] = Object.keys(env);
    const job = `export ${name}=${keyOfCi} STACK=luna PULUMI_CONFIG_PASSPHRASE=; unset SOPS_AGE_KEY_FILE; echo $$`;
    const probe = `echo $$; exec ${getPassword.replace("luna", '"$STACK"')}`;
    assert.match(await site.type(`${job}\n${run.replace(step, () => probe)}`), /^(\d+)\n\1\n<password>\n$/);
  });
});

describe("the guide to secrets from Pulumi ESC", () => {
  let site: ShellSite;
  let cloud: LoopbackServer;

  /** Returns a definition as ESC evaluates it. */
  function evaluated(values: Record<string, object>): object {
    const entries = Object.entries(values).map(([key, value]) => [
      key,
      "fn::secret" in value ? { value: value["fn::secret"], secret: true } : { value: evaluated(value as never) },
    ]);
    return Object.fromEntries(entries);
  }

  before(async () => {
    site = await newSite();
    const { name } = parse(readFileSync(join(site.folder, "Pulumi.yaml"), "utf8"));
    const [stack, open] = [`/api/stacks/kim/${name}/luna`, "/api/esc/environments/kim/yaml/open"];
    cloud = await serveHttp(async (request, response) => {
      const body = await text(request);
      const { plaintext, ciphertext, ciphertexts = [] } = request.url?.endsWith("crypt") ? JSON.parse(body) : {};
      const answers: Record<string, object | false> = {
        "/api/user": { githubLogin: "kim" },
        "/api/capabilities": {},
        [stack]: { orgName: "kim", projectName: name, stackName: "luna" },
        [`${stack}/export`]: { version: 3, deployment: {} },
        [`${stack}/encrypt`]: { ciphertext: plaintext },
        [`${stack}/decrypt`]: { plaintext: ciphertext },
        [`${stack}/batch-decrypt`]: { plaintexts: Object.fromEntries(ciphertexts.map((each) => [each, each])) },
        [open]: body.includes("clusters/luna") && { id: "1" },
        [`${open}/1`]: { properties: evaluated(parse(block("pulumiConfig")).values) },
      };
      const answer = answers[request.url?.split("?")[0] ?? ""];
      response.writeHead(answer ? 200 : 404).end(JSON.stringify(answer || { code: 404, message: request.url }));
    });
    Object.assign(site.env, {
      PULUMI_BACKEND_URL: cloud.url,
      PULUMI_ACCESS_TOKEN: "test",
    });
    site.writeLuna(settings, parse(block("environment: [")));
  });
  after(() => {
    cloud.close();
    site.remove();
  });

  it("finds the secret of an add-on", async () => {
    const [secrets = ""] = block("npx orrery secrets").split("\n");
    assert.match(await site.type(secrets), /orrery:shopPassword.*no secret is missing/s);
    assert.doesNotMatch(readFileSync(join(site.folder, "Pulumi.luna.yaml"), "utf8"), /orrery:shopPassword/);
  });

  it("gets the token, unless a variable has one", async () => {
    const config = {
      "proxmoxve:apiToken": await site.type("npx orrery exec pulumi config get proxmoxve:apiToken -s luna"),
    };
    assert.deepEqual(stackVariables({}, config, undefined), { PROXMOX_VE_API_TOKEN: token });
    assert.deepEqual(stackVariables({ PROXMOX_VE_API_TOKEN: "older" }, config, undefined), {});
  });

  it("prefers a secret in the stack file", async () => {
    await site.type("printf older | npx orrery exec pulumi config set --secret orrery:shopPassword -s luna");
    assert.equal(await site.type(getPassword), "older\n");
  });
});
