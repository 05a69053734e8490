import assert from "node:assert/strict";
import { describe as textOf } from "../../../../src/config/problems.ts";
import { credentialProblems } from "../../../../src/program/plan/credentials.ts";
import { sharedValue, testShared } from "../../../support/site.ts";

const endpoint = "https://pve01.example.net:8006";
const token = "orrery@pve!pulumi=11111111-2222-3333-4444-555555555555";

function problemLines(env: Record<string, string>, shared = testShared()): string[] {
  return credentialProblems(env, shared).map(textOf);
}

const noEndpoint =
  "PROXMOX_VE_ENDPOINT: environment variable is missing (expected the URL of any host, such as https://pve01.example.net:8006; or set proxmox.endpoint in orrery:shared)";
const noToken =
  "PROXMOX_VE_API_TOKEN: environment variable is missing (expected a token such as orrery@pve!pulumi=<uuid>; or set PROXMOX_VE_USERNAME and PROXMOX_VE_PASSWORD, or in each stack the secret proxmoxve:apiToken; to use simulated hosts, add --lab, or run pulumi with `npx orrery exec --lab`)";

describe("credentialProblems", () => {
  const cases: { name: string; env: Record<string, string>; problems: string[] }[] = [
    { name: "an empty environment", env: {}, problems: [noEndpoint, noToken] },
    { name: "a token", env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_API_TOKEN: token }, problems: [] },
    {
      name: "keys of the stack",
      env: { "proxmoxve:endpoint": endpoint, "proxmoxve:apiToken": `${token}\n` },
      problems: [],
    },
    {
      name: "a wrong token in the stack",
      env: { PROXMOX_VE_ENDPOINT: endpoint, "proxmoxve:apiToken": "11111111" },
      problems: [
        "proxmoxve:apiToken: does not look like a token (expected user@realm!token=<uuid>, without quotes and without PVEAPIToken=)",
      ],
    },
    {
      name: "a token in the environment, which replaces that of the stack",
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_API_TOKEN: token, "proxmoxve:apiToken": "11111111" },
      problems: [],
    },
    {
      name: "user and password",
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_USERNAME: "root@pam", PROXMOX_VE_PASSWORD: "x" },
      problems: [],
    },
    {
      name: "a ticket",
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_AUTH_TICKET: "x", PROXMOX_VE_CSRF_PREVENTION_TOKEN: "y" },
      problems: [],
    },
    {
      name: "a user alone",
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_USERNAME: "root@pam" },
      problems: [noToken],
    },
    {
      name: "an endpoint without TLS",
      env: { PROXMOX_VE_ENDPOINT: "http://pve01:8006", PROXMOX_VE_API_TOKEN: token },
      problems: [
        'PROXMOX_VE_ENDPOINT: is not valid (found "http://pve01:8006", expected a URL with https://, without path and password)',
      ],
    },
    {
      name: "an endpoint with the path of the API",
      env: { PROXMOX_VE_ENDPOINT: `${endpoint}/api2/json`, PROXMOX_VE_API_TOKEN: token },
      problems: [
        'PROXMOX_VE_ENDPOINT: is not valid (found "https://pve01.example.net:8006/api2/json", expected a URL with https://, without path and password)',
      ],
    },
    {
      name: "an endpoint with a password, which is not shown",
      env: { PROXMOX_VE_ENDPOINT: "https://root:hunter2@pve01:8006", PROXMOX_VE_API_TOKEN: token },
      problems: [
        'PROXMOX_VE_ENDPOINT: is not valid (found "https://root:[secret]@pve01:8006", expected a URL with https://, without path and password)',
      ],
    },
    {
      name: "a user without realm",
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_USERNAME: "root", PROXMOX_VE_PASSWORD: "x" },
      problems: ['PROXMOX_VE_USERNAME: has no realm (found "root", expected user@realm, such as root@pam)'],
    },
    ...[`'${token}'`, `PVEAPIToken=${token}`].map((copied) => ({
      name: `a copied token ${copied.slice(0, 6)}`,
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_API_TOKEN: copied },
      problems: [
        "PROXMOX_VE_API_TOKEN: does not look like a token (expected user@realm!token=<uuid>, without quotes and without PVEAPIToken=)",
      ],
    })),
    {
      name: "an incomplete token, which is not shown",
      env: { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_API_TOKEN: "11111111-2222" },
      problems: [
        "PROXMOX_VE_API_TOKEN: does not look like a token (expected user@realm!token=<uuid>, without quotes and without PVEAPIToken=)",
      ],
    },
  ];
  for (const { name, env, problems } of cases) {
    it(`${problems.length > 0 ? "rejects" : "accepts"} ${name}`, () => assert.deepEqual(problemLines(env), problems));
  }

  it("uses the endpoint in the stack file", () => {
    const proxmox = { ...(sharedValue().proxmox as object), endpoint };
    assert.deepEqual(problemLines({ PROXMOX_VE_API_TOKEN: token }, testShared({ proxmox })), []);
  });
});
