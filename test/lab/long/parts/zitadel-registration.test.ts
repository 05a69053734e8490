import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { parseAllDocuments, stringify } from "yaml";
import { mergeValues } from "../../../../src/addons/merge.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { testTool } from "../../../../tools/test-tools.ts";

describe("the job that closes Zitadel's form for organizations, with Helm and curl", () => {
  const domain = "auth.sol.k8s.example.net";
  let isOpen: boolean;
  let updates: number;
  // It answers like the handlers that src/catalogue/zitadel/close-registration.ts names.
  const zitadel = createServer(async (request, response) => {
    const { method, url, headers } = request;
    if (headers.host !== domain) return response.writeHead(404).end("unable to set instance using origin");
    if (`${method} ${url}` === "GET /ui/login/register/org")
      return isOpen ? response.end("<form>") : response.writeHead(404).end();
    if (`${method} ${url}` !== "PUT /admin/v1/restrictions") return response.writeHead(404).end("{}");
    updates++;
    if (headers.authorization !== "Bearer admin-token") return response.writeHead(401).end("{}");
    isOpen = !(await json(request)).disallowPublicOrgRegistration;
    return response.end("{}");
  });
  let folder: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-zitadel-"));
    mkdirSync(join(folder, "templates"));
    writeFileSync(join(folder, "Chart.yaml"), "{ apiVersion: v2, name: zitadel, version: 1.0.0 }");
    writeFileSync(join(folder, "templates/_helpers.tpl"), '{{ define "zitadel.fullname" }}127.0.0.1{{ end }}');
    const template = "{{ range .Values.extraManifests }}\n---\n{{ tpl (toYaml .) $ }}\n{{ end }}";
    writeFileSync(join(folder, "templates/extra.yaml"), template);
    await once(zitadel.listen(0, "127.0.0.1"), "listening");
  });
  beforeEach(() => {
    [isOpen, updates] = [true, 0];
  });
  after(() => {
    zitadel.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Renders the values of examples/platform, and runs the hook. Returns its exit code and its log. */
  function upgrade(token: string | undefined, configmapConfig = {}): Promise<string> | string {
    const { addons } = planCluster("sol", readStackFiles("examples/platform"));
    const { values } = addons.find(({ name }) => name === "zitadel") ?? assert.fail();
    const own = { service: { port: (zitadel.address() as AddressInfo).port }, zitadel: { configmapConfig } };
    writeFileSync(join(folder, "values.yaml"), stringify(mergeValues(values, own)));
    const text = execFileSync(testTool("helm"), ["template", folder], { encoding: "utf8", stdio: "pipe" });
    const objects = parseAllDocuments(text).map((each) => each.toJS());
    const job = objects.find((each) => each?.metadata.annotations?.["helm.sh/hook"]?.includes("post-upgrade"));
    if (!job) return "no hook";
    const { containers, volumes } = job.spec.template.spec;
    const [{ command, env: variables, volumeMounts }] = containers;
    const { data } = objects.find(
      ({ kind, metadata }) => kind !== "Job" && metadata.name === volumes[0].configMap.name,
    );
    const script = data[command[1].replace(`${volumeMounts[0].mountPath}/`, "")];
    const entries = variables.map(({ name, value }) => [name, value ?? token]);
    const env = { PATH: process.env.PATH, ...Object.fromEntries(entries) };
    return new Promise((resolve) => {
      execFile("sh", ["-c", script], { env }, (error, ...log) => resolve(`${error?.code ?? 0} ${log.join("")}`.trim()));
    });
  }

  it("closes the form of an existing instance, and then needs no token", async () => {
    assert.deepEqual([await upgrade("admin-token\n"), isOpen], ["0", false]);
    assert.deepEqual([await upgrade(undefined), updates], ["0", 1]);
  });

  it("fails while the form stays open, and names the switch in the console", async () => {
    assert.match(
      await upgrade(undefined),
      /^1 .*iam-admin-pat has no token; disable "Organization Registration allowed"/,
    );
    const log = await upgrade("expired-token");
    assert.match(log, /^1 .*status 401 .*; disable "Organization Registration allowed"/);
    assert.doesNotMatch(log, /expired-token/);
  });

  it("does not take an unknown domain for a closed form", async () => {
    assert.match(await upgrade("admin-token", { ExternalDomain: "other.example.net" }), /^1 .*status 404/);
  });

  it("does not run if the stack file allows the registration", async () => {
    const allowed = { DefaultInstance: { Restrictions: { DisallowPublicOrgRegistration: false } } };
    assert.equal(await upgrade("admin-token", allowed), "no hook");
    assert.equal(await upgrade("admin-token", { DefaultInstance: null }), "no hook");
  });
});
