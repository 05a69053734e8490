import assert from "node:assert/strict";
import { describe as text } from "../../../src/config/problems.ts";
import { referenceTo } from "../../../src/config/secret-text.ts";
import { parseCluster, parseShared } from "../../support/parse.ts";
import { problemLines } from "../../support/problem-lines.ts";
import { sharedValue } from "../../support/site.ts";

const secret = "hunter2-and-more";
const reference = referenceTo("registryPassword");

function cluster(value: Record<string, unknown>): string[] {
  return problemLines(() => parseCluster({ id: 102, release: "stable", ...value }, "Pulumi.luna.yaml", "luna")).map(
    (line) => line.replace("Pulumi.luna.yaml: orrery:cluster.", ""),
  );
}

function patched(patch: object): string[] {
  return cluster({ machine: { patches: [patch] } }).map((line) => line.replace("machine.patches[0].", ""));
}

describe("secrets in plain text", () => {
  const inPatch = `is a secret in plain text (write ${referenceTo("<name>")} instead, and set it: pulumi config set --secret orrery:<name>)`;
  const elsewhere = "is a secret in plain text (remove it and replace the secret, because this file has exposed it)";
  const url = `https://robot:${secret}@registry.example.net`;

  const patches: { patch: object; path: string }[] = [
    {
      patch: {
        machine: { registries: { config: { "a.example.net": { auth: { username: "a", password: secret } } } } },
      },
      path: 'machine.registries.config["a.example.net"].auth.password',
    },
    { patch: { machine: { env: { https_proxy: `http://a:${secret}@proxy:3128` } } }, path: "machine.env.https_proxy" },
    { patch: { cluster: { extraManifests: [`${url}/a.yaml`] } }, path: "cluster.extraManifests[0]" },
    {
      patch: { cluster: { extraManifests: [`https://example.net/a.yaml?token=${secret}`] } },
      path: "cluster.extraManifests[0]",
    },
    {
      patch: { apiVersion: "v1alpha1", kind: "ExtensionServiceConfig", environment: [`TS_AUTHKEY=${secret}`] },
      path: "environment[0]",
    },
    { patch: { apiVersion: "v1alpha1", kind: "WireguardConfig", privateKey: secret }, path: "privateKey" },
    {
      patch: { machine: { files: [{ content: `-----BEGIN EC PRIVATE KEY-----\n${secret}\n` }] } },
      path: "machine.files[0].content",
    },
  ];
  for (const { patch, path } of patches) {
    it(`are rejected in patches: ${path}`, () => assert.deepEqual(patched(patch), [`${path}: ${inPatch}`]));
  }

  const texts = {
    "a file": "user = a\npassword = hunter2\n",
    "a manifest of a Secret": "kind: Secret\nmetadata: { name: a }\ndata:\n  a: aHVudGVyMg==\n",
  };
  for (const [what, content] of Object.entries(texts)) {
    it(`are rejected in ${what}`, () => {
      assert.deepEqual(patched({ machine: { files: [{ content }] } }), [`machine.files[0].content: ${inPatch}`]);
    });
  }

  it("are distinguished from names, paths and templates", () => {
    const content = "tokenFile = /run/token\npassword: {{ .Values.password }}\ntoken:\n  name: a\nsecretName: a\n";
    assert.deepEqual(patched({ machine: { files: [{ content }] } }), []);
  });

  const values: { value: Record<string, unknown>; says: string }[] = [
    {
      value: { machine: { registryMirrors: { "docker.io": [url] } } },
      says: `machine.registryMirrors["docker.io"][0]: ${elsewhere}`,
    },
    {
      value: { addons: { argocd: { settings: { repository: { url } } } } },
      says: "addons.argocd.settings.repository.url: is a secret in plain text (remove it and replace the secret; docs/reference/add-ons.md lists the secret keys of each add-on)",
    },
    {
      value: { addons: { minio: { values: { rootPassword: secret } } } },
      says: `addons.minio.values.rootPassword: ${inPatch}`,
    },
    {
      value: { downstream: { proxmox: { url: "https://a", tokenId: "a@pve!b=12345678-1234-1234-1234-123456789012" } } },
      says: `downstream.proxmox.tokenId: ${elsewhere}`,
    },
  ];
  for (const { value, says } of values) {
    it(`are rejected elsewhere: ${says.split(":")[0]}`, () => assert.deepEqual(cluster(value), [says]));
  }

  it("are rejected in the shared file", () => {
    const proxmox = { ...(sharedValue().proxmox as object), endpoint: `https://root:${secret}@pve01:8006` };
    assert.deepEqual(
      problemLines(() => parseShared(sharedValue({ proxmox }), "Pulumi.shared.yaml")),
      [`Pulumi.shared.yaml: orrery:shared.proxmox.endpoint: ${elsewhere}`],
    );
  });

  it("never appear in messages", () => {
    const shown = [
      { path: "url", value: `http://a:${secret}@b`, message: "is not valid" },
      { path: "auth", value: { user: "a", password: secret }, message: "is not valid" },
      { path: "a.password", value: secret, message: "is not valid" },
    ].map(text);
    assert.deepEqual(shown, [
      'url: is not valid (found "http://a:[secret]@b")',
      'auth: is not valid (found {"user":"a","password":"[secret]"})',
      "a.password: is not valid",
    ]);
  });
});

describe("references to secret keys", () => {
  it("are accepted in patches, registry credentials and chart values", () => {
    const registryCredentials = { "registry.example.net": { username: "robot", password: reference } };
    const patches = [{ machine: { env: { https_proxy: `http://a:${reference}@proxy:3128` } } }];
    const addons = { minio: { values: { rootPassword: reference } } };
    assert.deepEqual(cluster({ machine: { registryCredentials, patches }, addons }), []);
  });

  it("are rejected where they are not replaced", () => {
    assert.deepEqual(cluster({ purpose: reference }), [
      "purpose: cannot refer to a secret (expected in patches, in machine.registryCredentials, and in values of add-ons)",
    ]);
  });

  for (const mistaken of ["{secrets:a}", "{ secret: a }", "secret:a", "{secret:}"].map((rest) => `$${rest}`)) {
    it(`are rejected with a typo: ${mistaken}`, () => {
      assert.deepEqual(patched({ machine: { env: { A: mistaken } } }), [
        `machine.env.A: ${mistaken} does not refer to a secret (expected ${referenceTo("<name>")}, with the name of a secret key of the stack)`,
      ]);
    });
  }
});
