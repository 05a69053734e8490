/**
 * Logs in to kubectl and Argo CD at Dex, with curl as the browser. As in Zitadel, the client IDs are digits.
 * @needs etcd kube-apiserver kubectl helm redis-server dex argocd kubectl-oidc_login charts
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Document } from "yaml";
import { mergeKubeconfig } from "../../../cli/access/merge.ts";
import { oidcArguments } from "../../../machines/config/control-plane.ts";
import { freePort } from "../../support/ports.ts";
import { addonsWith, named, replaced, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { accountKubeconfig, install, render } from "./support/controllers.ts";

const clients = { kubectl: "352719048837267458", argocd: "352719048837267459" };
const groups = { ada: ["cluster-admins", "argocd-admins"], bob: ["developers"] };
/** The word `password`, with bcrypt. */
const hash = "$2a$10$2b2cU8CPhOTaGrs1HRQuAueS7JTT5ZHsHSzYiFPm1leZck7Mc8T4W";

/** Signs in at the page to which the URL leads, follows all redirects, and leaves the cookies in a file. */
const browser = `#!/bin/sh -e
get() { curl --fail --silent --show-error --location --cookie "$COOKIES" --cookie-jar "$COOKIES" --output /dev/null "$@"; }
form=$(get --write-out '%{url_effective}' "$1")
get --data "login=$LOGIN@example.net&password=password" "$form"
`;

describe("login with Dex", () => {
  const servers = new Servers();
  let [issuerUrl, argo] = ["", ""];
  const oidc = () => ({ ...(sol.config.machine.oidc ?? assert.fail()), issuerUrl, clientId: clients.kubectl });

  before(async () => {
    const [dex, web, redis] = [await freePort(), await freePort(), await freePort()];
    // The issuers of Authentik and Auth0 also end with a slash.
    [issuerUrl, argo] = [`https://127.0.0.1:${dex}/dex/`, `http://127.0.0.1:${web}`];
    const { certificate, key } = servers.certificate("dex");
    Object.assign(servers.env, { SSL_CERT_FILE: certificate, CURL_CA_BUNDLE: certificate });
    const secret = randomUUID();
    const configuration = {
      issuer: issuerUrl,
      storage: { type: "memory" },
      web: { https: `127.0.0.1:${dex}`, tlsCert: certificate, tlsKey: key },
      oauth2: { skipApprovalScreen: true },
      staticClients: [
        { id: clients.kubectl, name: "kubectl", public: true },
        { id: clients.argocd, name: "Argo CD", secret, redirectURIs: [`${argo}/auth/callback`] },
      ],
      enablePasswordDB: true,
      staticPasswords: Object.entries(groups).map(([name, own]) => {
        return { email: `${name}@example.net`, username: name, userID: name, hash, groups: own };
      }),
    };
    servers.start(["dex", "serve", servers.file("dex.json", JSON.stringify(configuration))]);
    await eventually(() => servers.run(["curl", "--fail", `${issuerUrl}.well-known/openid-configuration`]));
    servers.file("xdg-open", browser, 0o700);

    await servers.startKubernetes(Object.entries(oidcArguments(oidc())).map(([name, value]) => `--${name}=${value}`));
    servers.apply(...named(sol.addons, "login-roles").objects);

    const login = { issuer: issuerUrl, exactIssuer: true, clientId: clients.argocd };
    const release = named(addonsWith({ argocd: { settings: { host: "argocd.test", login } } }), "argocd");
    install(servers, replaced(await render(servers, release), { "https://argocd.test": argo }), "argocd");
    const { name, namespace, labels, keys } = named(release.secrets, "argocd-login");
    const stringData = Object.fromEntries(Object.keys(keys).map((each) => [each, secret]));
    servers.apply({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace, labels }, stringData });
    servers.start(["redis-server", "--bind", "127.0.0.1", "--port", `${redis}`, "--save", ""]);
    const metrics = ["--metrics-address=127.0.0.1", `--metrics-port=${await freePort()}`];
    servers.start(
      ["argocd", "--insecure", "--address=127.0.0.1", `--port=${web}`, `--redis=127.0.0.1:${redis}`, ...metrics],
      { ARGOCD_BINARY_NAME: "argocd-server", KUBECONFIG: accountKubeconfig(servers, "argocd", "argocd-server") },
    );
    await eventually(() => servers.run(["curl", "--fail", `${argo}/healthz`]));
  });
  after(() => servers.stop());

  /** Returns the variables of a user who has no session yet. */
  function newSession(user: string) {
    const home = join(servers.folder, randomUUID());
    return { LOGIN: user, HOME: home, COOKIES: `${home}.cookies` };
  }

  /** Returns the user's name and groups in Kubernetes, with the context of `orrery kubeconfig`. */
  function whoIs(user: string, scopes?: string[]) {
    const cluster = {
      server: servers.endpoint,
      "certificate-authority-data": readFileSync(servers.authority, "base64"),
    };
    const document = new Document({});
    const kubeconfig = JSON.stringify({ clusters: [{ cluster }] });
    mergeKubeconfig(document, [{ name: "sol", kubeconfig, oidc: { ...oidc(), scopes } }], false);
    const env = { ...newSession(user), KUBECONFIG: servers.file("merged", String(document)) };
    const kubectl = (line: string) => servers.run(["kubectl", "--context=sol-oidc", ...line.split(" ")], env);
    return { ...JSON.parse(kubectl("auth whoami -o json")).status.userInfo, kubectl };
  }

  it("gives kubectl the rights of the user's groups", async () => {
    const ada = await eventually(() => whoIs("ada", ["groups"]));
    assert.equal(ada.username, "ada@example.net");
    assert.match(ada.kubectl("get secrets --namespace=argocd"), /argocd-login/);
    const bob = whoIs("bob", ["groups"]);
    assert.deepEqual(bob.groups, ["oidc:developers", "system:authenticated"]);
    assert.throws(() => bob.kubectl("get secrets --namespace=argocd"), /Forbidden/);
  });

  it("gives kubectl no groups without the scope", () => {
    assert.deepEqual(whoIs("ada").groups, ["system:authenticated"]);
  });

  for (const [user, mayDelete] of Object.entries({ ada: "yes", bob: "no" })) {
    it(`signs ${user} in to Argo CD, with the rights of the groups`, () => {
      const session = newSession(user);
      servers.run(["xdg-open", `${argo}/auth/login`], session);
      const get = (path: string) =>
        JSON.parse(servers.run(["curl", "--fail", "--cookie", session.COOKIES, `${argo}/api/v1/${path}`]));
      assert.equal(get("session/userinfo").username, `${user}@example.net`);
      assert.equal(get("account/can-i/applications/get/*/*").value, "yes");
      assert.equal(get("account/can-i/applications/delete/*/*").value, mayDelete);
    });
  }
});
