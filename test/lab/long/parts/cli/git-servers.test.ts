import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type Clone, type GitUser, withClone } from "../../../../../src/features/gitops/cli/render/repository.ts";
import { Askpass } from "../../../../../src/util/askpass.ts";
import { testTool } from "../../../../../tools/test-tools.ts";
import { git } from "../../../../support/dated-git.ts";
import {
  type GitServers,
  passphrase,
  password,
  recordPusher,
  startGitServers,
} from "../../../../support/git-servers.ts";
import { userSettings } from "../../../../support/user-settings.ts";

describe("a push to Git servers", function () {
  this.timeout(180_000);
  const user = userSettings();
  let root: string;
  let servers: GitServers;
  let [bare, https, ssh, clusterUrl] = ["", "", "", ""];
  let pusher: () => string;
  let askpass: Askpass | undefined;
  let questions: string[];

  const at = (path: string) => join(user.folder, path);
  const inSite = (text: string) => appendFileSync(at("site/.git/config"), `${text}\n`);
  const globally = (text: string) => appendFileSync(at(".gitconfig"), `${text}\n`);
  const origin = (url: string, ...pushUrls: string[]) =>
    inSite([`[remote "origin"]\nurl=${url}`, ...pushUrls.map((each) => `pushurl=${each}`)].join("\n"));
  const useKey = (key = servers.key) => copyFileSync(key, at("identity"));
  const helper = () =>
    `[credential]\nhelper=${user.write("helper", `#!/bin/sh\necho username=helper\necho password=${password}\n`)}`;
  const header = (login: string) => `extraHeader=Authorization: Basic ${btoa(login)}`;
  const signing = (key: string) => `[commit]\ngpgSign\n[gpg]\nformat=ssh\n[user]\nsigningKey=${key}`;
  const included = (condition: string, text: string) =>
    globally(`[includeIf "${condition}"]\npath=${user.write("work", text)}`);
  const type = (...answers: string[]) => {
    askpass = new Askpass(async (_, isSecret) => answers[questions.push(isSecret ? "hidden" : "shown") - 1] ?? "");
  };
  const open = <T>(work: (clone: Clone) => Promise<T>, more: GitUser = {}) =>
    withClone({ url: clusterUrl, branch: "main" }, work, { folder: at("site/infra"), askpass, ...more });
  const check = () => open((clone) => clone.requireWritable());
  const push = (cluster = "luna") =>
    open(async (clone) => {
      await clone.requireWritable();
      return clone.push(new Map([[`${cluster}/a.yaml`, "1"]]), "render", [cluster]);
    });
  const pushesAs = async (login: string, ...asked: string[]) =>
    assert.deepEqual([await push(), pusher(), questions], [git(bare, "rev-parse main"), login, asked]);

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-servers-"));
    servers = await startGitServers(root, join(root, "all"));
    bare = join(root, "all/Acme/site.git");
    [https, ssh] = [`${servers.https}/Acme/site.git`, `${servers.ssh}/Acme/site.git`];
  });
  beforeEach(() => {
    user.unset(/^(GIT|GITHUB|SSH|ORRERY_GIT)_/);
    user.set({ ...servers.home(user.folder), PATH: `${at("bin")}:${process.env.PATH}` });
    user.write("site/infra/Pulumi.yaml", "");
    for (const line of ["init -b main", "add .", "commit -m first", `clone --bare . ${bare}`]) git(at("site"), line);
    [pusher, clusterUrl, askpass, questions] = [recordPusher(bare), https, undefined, []];
    Object.assign(servers, { isPublic: false, logins: [] });
  });
  afterEach(() => rmSync(join(root, "all/Acme"), { recursive: true }));
  after(() => {
    servers?.close();
    rmSync(root, { recursive: true });
  });

  describe("uses the SSH key", () => {
    const setUps: Record<string, () => void> = {
      "for the cluster's own URL": () => {
        clusterUrl = ssh;
      },
      "if the cluster reads a public HTTPS URL": () => {
        servers.isPublic = true;
        origin(ssh);
      },
      "if the cluster reads a private HTTPS URL": () => origin(ssh),
      "for a host alias": () => origin("work:Acme/site.git"),
      "for a pushurl": () => origin(https, ssh),
      "for a remote with another name": () => inSite(`[remote "home"]\nurl=${ssh}`),
      "for a separate repository on the site's server": () => origin("work:Acme/other.git"),
      "after the repository's pushInsteadOf": () => {
        origin(https);
        inSite(`[url "${servers.ssh}"]\npushInsteadOf=${servers.https}`);
      },
      "after a global insteadOf, without a remote": () =>
        globally(`[url "${servers.ssh}"]\ninsteadOf=${servers.https}`),
      "but not the pushurl of a fork": () => {
        git(bare, "clone --bare . ../fork.git");
        origin(https, `${servers.ssh}/Acme/fork.git`);
      },
    };
    for (const [name, prepare] of Object.entries(setUps)) {
      it(name, () => {
        useKey();
        prepare();
        return pushesAs("ssh");
      });
    }

    it("of an agent, also for the signature", async () => {
      const bin = dirname(testTool("ssh"));
      const agent = spawn(join(bin, "ssh-agent"), ["-D", "-a", at("agent")]);
      try {
        await once(agent.stdout, "data");
        user.set({ SSH_AUTH_SOCK: at("agent") });
        execFileSync(join(bin, "ssh-add"), ["-q", servers.key]);
        origin(ssh);
        copyFileSync(`${servers.key}.pub`, at("public"));
        inSite(`${signing(at("public"))}\n[core]\nsshCommand=ssh -o IdentityAgent=SSH_AUTH_SOCK`);
        type();
        await pushesAs("ssh");
        assert.match(git(bare, "cat-file commit main"), /SSH SIGNATURE/);
      } finally {
        agent.kill();
      }
    });

    it("that the repository names with a relative path", () => {
      origin(ssh);
      copyFileSync(servers.key, at("site/.git/key"));
      inSite("[core]\nsshCommand=ssh -i .git/key");
      return pushesAs("ssh");
    });

    for (const condition of ["gitdir:~/site/", "hasconfig:remote.*.url:ssh://**"]) {
      it(`from includeIf ${condition}`, () => {
        origin(ssh);
        included(condition, `[core]\nsshCommand=ssh -i ${servers.key}`);
        return pushesAs("ssh");
      });
    }
  });

  describe("logs in by HTTPS", () => {
    it("with Orrery's token, and not with the header of a job's checkout", () => {
      origin(https);
      inSite(`[http "${servers.https}/"]\n${header(`job:${password}`)}`);
      user.set({ ORRERY_GIT_TOKEN: password });
      return pushesAs("x-access-token");
    });

    it("with the token of a job", () => {
      user.set({ GITHUB_TOKEN: password, GITHUB_SERVER_URL: servers.https, GITHUB_REPOSITORY: "Acme/site" });
      return pushesAs("x-access-token");
    });

    for (const [place, configure] of Object.entries({ user: globally, repository: inSite })) {
      it(`with the ${place}'s credential helper, without a question`, () => {
        origin(https);
        configure(helper());
        type();
        return pushesAs("helper");
      });
    }

    it("with a password in the remote's URL", () => {
      origin(https.replace("//", `//admin:${password}@`));
      return pushesAs("admin");
    });

    it("with the user's own askpass program", () => {
      user.set({ GIT_ASKPASS: user.write("ask", `#!/bin/sh\necho ${password}\n`) });
      origin(https);
      type();
      return pushesAs(password);
    });

    it("with the global settings, if the remote does not work", () => {
      origin(ssh);
      globally(helper());
      return pushesAs("helper");
    });

    it("to the cluster's repository, although the site's pushInsteadOf names a fork", () => {
      git(bare, "clone --bare . ../fork.git");
      origin(https);
      inSite(helper());
      inSite(`[url "${servers.https}/Acme/fork"]\npushInsteadOf=${servers.https}/Acme/site`);
      return pushesAs("helper");
    });

    it("to the cluster's repository, although the site's pushurl names another host", () => {
      useKey();
      origin(https, "mirror:Acme/site.git");
      globally(helper());
      const command = user.write("other-host", '#!/bin/sh\n[ "$1" = -G ] || exec ssh "$@"\n');
      inSite(`[core]\nsshCommand=${command}`);
      return pushesAs("helper");
    });

    it("but not with the credentials for the site's other server", async () => {
      origin(at("elsewhere"));
      inSite(`${helper()}\n[http]\n${header(`job:${password}`)}`);
      await assert.rejects(check(), /cannot read/);
      assert.deepEqual([...new Set(servers.logins)], [""]);
    });
  });

  describe("asks", () => {
    it("once for a password, for three clusters at once", async () => {
      origin(https);
      type("admin", password);
      await Promise.all(["luna", "sol", "terra"].map((name) => push(name)));
      assert.equal(git(bare, "ls-tree --name-only main"), "infra\nluna\nsol\nterra");
      assert.deepEqual(questions, ["shown", "hidden"]);
    });

    it("no longer when Git has ended", async () => {
      origin(https);
      const stop = new AbortController();
      let question: AbortSignal | undefined;
      askpass = new Askpass(async (_text, _isSecret, ended) => {
        question = ended;
        stop.abort(new Error("interrupted"));
        await once(ended, "abort");
        return "";
      });
      await assert.rejects(open(async () => undefined, { signal: stop.signal }));
      assert.equal(question?.aborted, true);
    });

    it("about a new host, and for a passphrase until it is right", () => {
      origin(ssh);
      useKey(servers.lockedKey);
      rmSync(at("known_hosts"));
      type("yes", "typo", passphrase);
      return pushesAs("ssh", "shown", "hidden", "hidden");
    });
  });

  describe("signs", () => {
    const signer = () => {
      const signers = user.write("signers", "");
      return git(bare, `-c gpg.ssh.allowedSignersFile=${signers} log -1 --format=%G?,%ae main`);
    };
    beforeEach(() => globally(helper()));

    const places = { user: globally, repository: inSite, folder: (text: string) => included("gitdir:~/site/", text) };
    for (const [place, configure] of Object.entries(places)) {
      it(`with the key and the address of the ${place}`, async () => {
        configure(`${signing(servers.key)}\nemail=work@example.net`);
        await push();
        // U is a good signature of an unlisted key.
        assert.equal(signer(), "U,work@example.net");
      });
    }

    it("not at all, with a warning, if only the repository requires a key that a script cannot unlock", async () => {
      inSite(signing(servers.lockedKey));
      const warnings: string[] = [];
      await open((clone) => clone.push(new Map([["a", "1"]]), "render", []), { warn: (text) => warnings.push(text) });
      assert.equal(signer(), "N,admin@example.net");
      assert.match(warnings.join(), /cannot sign .* global settings/);
      type("");
      await assert.rejects(check(), /cannot sign/);
    });

    it("with a locked key in a terminal, and otherwise fails the check", async () => {
      globally(signing(servers.lockedKey));
      await assert.rejects(check(), /cannot sign the commit for 127.0.0.1\/acme\/site: .*unlock that key/);
      type(passphrase);
      await pushesAs("helper", "hidden");
      assert.equal(signer(), "U,admin@example.net");
    });
  });

  describe("fails the check", () => {
    beforeEach(() => {
      servers.isPublic = true;
    });

    it("for a locked key or a password without a terminal", async () => {
      origin(ssh);
      useKey(servers.lockedKey);
      await assert.rejects(check(), /cannot push .*Permission denied.*prompts disabled.*SSH agent.*pushInsteadOf/);
    });

    it("for an empty repository", async () => {
      git(bare, "update-ref -d refs/heads/main");
      await assert.rejects(check(), /cannot push/);
    });

    it("if a hook refuses, although the next route has none", async () => {
      origin(https);
      globally(helper());
      user.write("hooks/pre-push", "#!/bin/sh\necho found a secret >&2\nexit 1\n");
      included("gitdir:~/site/", `[core]\nhooksPath=${at("hooks")}`);
      await assert.rejects(check(), /found a secret.*check your hook/);
    });

    const wrong = "expired-token";
    for (const [source, prepare] of Object.entries({
      variable: () => user.set({ ORRERY_GIT_TOKEN: wrong }),
      URL: () => origin(https.replace("//", `//admin:${wrong}@`)),
      keyboard: () => type("admin", wrong),
    })) {
      it(`without showing the token from the ${source}, which the server repeats`, async () => {
        prepare();
        user.set({ GIT_TRACE: "1" });
        await assert.rejects(check(), /^(?!.*expired-token).*wrong password \[secret\]/);
      });
    }
  });

  it("runs the global hooks, but not those of the site's repository", async () => {
    origin(https);
    user.write("hooks/pre-push", `#!/bin/sh\ngit -C ${bare} --git-dir=. tag -f hooked main\n`);
    user.write("site/.husky/pre-push", "#!/bin/sh\nexit 1\n");
    globally(`${helper()}\n[core]\nhooksPath=${at("hooks")}`);
    inSite("[core]\nhooksPath=.husky");
    await pushesAs("helper");
    assert.equal(git(bare, "tag"), "hooked");
  });

  it("shows why a protected branch rejects it", async () => {
    origin(ssh);
    useKey();
    writeFileSync(join(bare, "hooks/pre-receive"), "#!/bin/sh\necho protected; exit 1\n", { mode: 0o755 });
    await assert.rejects(push(), /protected.*allow this account/);
  });

  it("stops waiting for a silent server after Ctrl-C", async function () {
    this.timeout(20_000);
    const stop = new AbortController();
    const server = createServer().listen(0, "127.0.0.1").unref();
    await once(server, "listening");
    clusterUrl = `https://127.0.0.1:${(server.address() as AddressInfo).port}/site.git`;
    const opening = open(async () => undefined, { signal: stop.signal });
    const [socket] = await once(server, "connection");
    stop.abort(new Error("interrupted"));
    await assert.rejects(opening, (error) => error === stop.signal.reason).finally(() => server.close());
    // A child of Git has the connection.
    await once(socket.resume(), "close");
  });

  it("never comes from the lab", async () => {
    origin(https);
    globally(helper());
    user.set({ ORRERY_LAB_REPOSITORIES: at("lab") });
    assert.equal(await push(), git(at("lab/127.0.0.1/Acme/site.git"), "rev-parse main"));
    globally(`[url "${servers.https}"]\npushInsteadOf=${at("lab/127.0.0.1")}`);
    await assert.rejects(push(), /transport 'https' not allowed/);
    assert.deepEqual(servers.logins, []);
  });
});
