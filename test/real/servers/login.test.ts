/**
 * The issuer is a stand-in. Its tokens follow github.com/zitadel/zitadel, internal/api/oidc/userinfo.go.
 * dex.test.ts has kubelogin and Argo CD.
 * @needs etcd kube-apiserver kubectl
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { runInNewContext } from "node:vm";
import { oidcArguments } from "../../../src/talos/config/control-plane.ts";
import { freePort } from "../../support/ports.ts";
import { downstream, named, sol } from "./example.ts";
import { Servers } from "./servers.ts";

const oidc = sol.config.machine.oidc ?? assert.fail();
const page = readFileSync(join(import.meta.dirname, "../../../docs/shared-services.md"), "utf8");
const action = /```js\n(.*?)```/s.exec(page)?.[1] ?? assert.fail();
const rolesClaim = "urn:zitadel:iam:org:project:roles";

describe("login with the roles of Zitadel, on a real Kubernetes API", () => {
  const servers = new Servers();
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  let issuer = "";
  let server: Server | undefined;

  /** Returns an ID token after the action in the docs has run. */
  function token(roles: string[], changes: object = {}): string {
    const granted = Object.fromEntries(
      roles.map((role) => [role, { "300000000000000010": "sol.auth.sol.k8s.example.net" }]),
    );
    const now = Math.floor(Date.now() / 1000);
    const claims: Record<string, unknown> = {
      ...{ iss: issuer, sub: "300000000000000020", iat: now, exp: now + 3600, azp: oidc.clientId },
      aud: ["300000000000000002", oidc.clientId, "300000000000000030"],
      ...{ email: "ada@example.net", email_verified: true },
      ...(roles.length > 0 ? { [rolesClaim]: granted } : {}),
      ...changes,
    };
    const setClaim = (key: string, value: unknown) => Object.assign(claims, { [key]: claims[key] ?? value });
    runInNewContext(`${action}; groups(ctx, api)`, { ctx: { v1: { claims } }, api: { v1: { claims: { setClaim } } } });
    const parts = [{ alg: "RS256", kid: "1" }, claims].map((part) => Buffer.from(JSON.stringify(part)));
    const text = parts.map((part) => part.toString("base64url")).join(".");
    return `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}`;
  }

  /** Does not block, because the API server calls the issuer in this process. */
  function can(jwt: string, request: string): Promise<string> {
    const args = ["--kubeconfig", servers.kubeconfig("user", jwt), "auth", "can-i", ...request.split(" ")];
    return new Promise((resolve) =>
      execFile("kubectl", args, { env: servers.env }, (_, stdout, stderr) =>
        resolve(/Unauthorized/.test(stderr) ? "unauthorized" : stdout.trim()),
      ),
    );
  }

  before(async () => {
    const port = await freePort();
    issuer = `https://127.0.0.1:${port}`;
    const { certificate, key } = servers.certificate("issuer");
    const answers: Record<string, object> = {
      "/.well-known/openid-configuration": { issuer, jwks_uri: `${issuer}/oauth/v2/keys` },
      "/oauth/v2/keys": { keys: [{ ...publicKey.export({ format: "jwk" }), kid: "1", alg: "RS256", use: "sig" }] },
    };
    server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, ({ url = "" }, response) =>
      response.setHeader("content-type", "application/json").end(JSON.stringify(answers[url])),
    );
    await once(server.listen(port, "127.0.0.1"), "listening");
    const flags = { ...oidcArguments({ ...oidc, issuerUrl: issuer }), "oidc-ca-file": certificate };
    await servers.startKubernetes(Object.entries(flags).map(([name, value]) => `--${name}=${value}`));
    servers.apply(...named(downstream.addons.media, "login-roles").objects);
    // The controller manager would collect the rules of this role.
    servers.kubectl(`patch clusterrole view -p {"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}`);
    for (let attempt = 0; attempt < 30 && (await can(token([]), "list pods")) !== "no"; attempt++)
      await setTimeout(1000);
  });
  after(async () => {
    server?.close().closeAllConnections();
    await servers.stop();
  });

  it("is the same in all clusters", () => {
    assert.deepEqual(named(sol.addons, "login-roles").objects, named(downstream.addons.dev, "login-roles").objects);
    const flags = /oidc-groups-claim.*oidc-issuer-url.*auth\.sol\.k8s\.example\.net/;
    for (const { steps } of downstream.clusters) assert.match(JSON.stringify(steps), flags);
  });

  it("gives each role its rights", async () => {
    assert.equal(await can(token(["developers", "cluster-admins"]), "delete secrets"), "yes");
    assert.equal(await can(token(["developers"]), "list pods"), "yes");
    assert.equal(await can(token(["developers"]), "delete secrets"), "no");
    assert.equal(await can(token([]), "list pods"), "no");
  });

  it("gives no rights to roles of another project, or to one with the name of a built-in group", async () => {
    const foreign = { "urn:zitadel:iam:org:project:300000000000000031:roles": { "cluster-admins": {} } };
    assert.equal(await can(token([], foreign), "list pods"), "no");
    assert.equal(await can(token(["system:masters"]), "list pods"), "no");
  });

  it("refuses another client, an unverified address, and roles that are an object", async () => {
    for (const changes of [{ aud: ["4"] }, { email_verified: false }, { groups: { "cluster-admins": {} } }]) {
      assert.equal(await can(token(["cluster-admins"], changes), "list pods"), "unauthorized");
    }
  });
});
