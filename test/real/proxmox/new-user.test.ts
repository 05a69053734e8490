/**
 * Follows "Run it on your hosts" of the README in a terminal, with the packed package and an empty home folder. It only runs with:
 *
 * - `ORRERY_PROXMOX_NEW_HOSTS`: the addresses of two hosts that are not clustered, with a comma between them. This machine must
 *   not trust their certificates, so set `PROXMOX_VE_INSECURE` for the test's own requests.
 * - `ORRERY_PROXMOX_NEW_USER` and `ORRERY_PROXMOX_NEW_PASSWORD`: an administrator of both.
 *
 * `init` PROBES AND USES ADDRESSES IN THE NETWORK OF THE HOSTS, and the test deletes the default boot image. It also deletes
 * its VMs and tokens, but leaves the user `orrery@pve` with its roles and its pool.
 *
 * The nodes are simulated.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { savedTokens } from "../../../cli/project/saved-access.ts";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { projectFolder, toolsFolder } from "../../../setup/places.js";
import { Client } from "./support/client.ts";
import { Nodes } from "./support/nodes.ts";
import { openSimulation } from "./support/simulation.ts";
import { target } from "./support/suite.ts";
import { guestsOf, type Target } from "./support/target.ts";
import { inTerminal } from "./support/terminal.ts";

const {
  ORRERY_PROXMOX_NEW_HOSTS: addresses = "",
  ORRERY_PROXMOX_NEW_USER: user = "",
  ORRERY_PROXMOX_NEW_PASSWORD: password = "",
} = process.env;

(addresses ? describe : describe.skip)("a new user with two standalone hosts", function () {
  this.bail(true);
  const [, block] = /## Run it on your hosts[\s\S]*?```sh\n([^`]*)```/.exec(
    readFileSync(join(projectFolder, "README.md"), "utf8"),
  );
  const [create, enter, up, ...more] = block
    .trim()
    .split("\n")
    .map((line) => line.replace(/ *#.*/, ""));
  let home: string;
  let site: string;
  let env: NodeJS.ProcessEnv;
  let hosts: Target[] = [];
  let simulation: Awaited<ReturnType<typeof openSimulation>> | undefined;

  async function type(line: string, answer?: (question: string) => string, cwd = site): Promise<string> {
    const { code, screen } = await inTerminal(line, { cwd, env }, answer);
    assert.equal(code, 0, `${line}:\n${screen.slice(-4000)}`);
    return screen;
  }

  before("installs the package", async () => {
    assert.deepEqual([enter, ...more], ["cd ~/clusters"]);
    home = mkdtempSync(join(tmpdir(), "orrery-new-user-"));
    site = join(home, "clusters");
    const ofTest = /^(PROXMOX_VE_|PULUMI_|ORRERY_|INIT_CWD|npm_(?!config_(registry|cache|offline)))/;
    env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !ofTest.test(name)));
    // With the real home folder, which has npm's settings and cache.
    await type(`${create.replace("~", home)} --install-only`, undefined, projectFolder);
    // Keeps the installed tools and plugins, but not the login.
    const tools = {
      ORRERY_TOOLS: toolsFolder(process.env),
      PULUMI_HOME: process.env.PULUMI_HOME ?? join(homedir(), ".pulumi"),
    };
    mkdirSync(join(home, "login"));
    Object.assign(env, tools, { HOME: home, PULUMI_CREDENTIALS_PATH: join(home, "login") });
  });

  after("destroys everything", async () => {
    try {
      if (simulation) await type("npx orrery destroy --yes");
    } finally {
      await simulation?.close();
    }
    for (const host of hosts) {
      assert.deepEqual(await guestsOf(host), []);
      const { endpoint, token } = host.api;
      const admin = new ProxmoxApi(
        { endpoint, insecure: true },
        { PROXMOX_VE_USERNAME: user, PROXMOX_VE_PASSWORD: password },
      );
      await admin.call("DELETE", `/access/users/${token.replace(/=.*/, "").replace("!", "/token/")}`);
    }
    rmSync(home, { recursive: true });
  });

  it("gets a site without secrets from init", async () => {
    const answers = {
      "Addresses of": addresses,
      Does: "yes",
      User: user,
      Password: password,
      "ID of the": String(target.id),
    };
    const screen = await type("npx orrery init", (question) =>
      question.includes("must be")
        ? "\x03"
        : (Object.entries(answers).find(([words]) => question.includes(words))?.[1] ?? ""),
    );
    const tokens = Object.values(savedTokens(site));
    hosts = addresses
      .split(",")
      .map((address, index) => ({ ...target, api: new Client(`https://${address}:8006`, tokens[index]) }));
    assert.match(screen, new RegExp(`on your hosts:\n  npx orrery doctor\n  ${up}\n`));
    const committed = execFileSync("sh", ["-c", "git init -q && git add --all && git diff --cached"], {
      cwd: site,
      encoding: "utf8",
    });
    assert.match(committed, /BEGIN CERTIFICATE/);
    assert.doesNotMatch(committed, /insecure/);
    const passphrase = readFileSync(globSync(join(home, ".orrery/sites/*/passphrase"))[0], "utf8").trim();
    for (const secret of [password, passphrase, ...tokens.map((token) => token.replace(/.*=/, ""))]) {
      assert.ok(!(screen + committed).includes(secret));
    }
  });

  it("passes doctor", async () => {
    let nodes: Nodes[] = [];
    simulation = await openSimulation(site, target.factory, env, () => Promise.all(nodes.map((each) => each.follow())));
    nodes = hosts.map((host) => new Nodes(host, simulation.lab.power));
    env = simulation.env;
    assert.doesNotMatch(await type("npx orrery doctor"), /skipped|lacks/);
  });

  it("gets running VMs on both hosts from up, without editing a file", async () => {
    await type(up);
    for (const host of hosts) {
      const guests = await guestsOf(host);
      assert.notDeepEqual(guests, []);
      for (const { node, vmid, pool } of guests) {
        const { status } = await host.api.get(`/nodes/${node}/qemu/${vmid}/status/current`);
        assert.deepEqual([status, pool], ["running", "orrery"]);
      }
    }
    await type("git diff --exit-code");
  });

  it("sets a secret with Orrery's own Pulumi CLI, and still reads the state", async () => {
    await type("echo value | npx orrery exec pulumi config set --secret orrery:example --stack luna");
    assert.match(await type("npx orrery preview luna"), /luna +no changes/);
  });
});
