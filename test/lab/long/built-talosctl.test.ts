import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { type handleServerStreamingCall, type handleUnaryCall, Server, ServerCredentials } from "@grpc/grpc-js";
import { talosconfigOf } from "../../../src/lab/talos/generate.ts";
import { runTalosctl } from "../../../src/lab/talos/real-talosctl.ts";
import { privateKeyOf } from "../../../src/operations/certificates/client-certificate.ts";
import { exampleFolder, frrFolder, toolModule, toolsFolder } from "../../../src/setup/places.js";
import { planTalosctl, requiredVersions } from "../../../src/setup/talosctl.ts";
import { openTestLab, testSecrets } from "../parts/talos/helpers.ts";

/** A resource of Talos' COSI API. */
interface Resource {
  namespace: string;
  type: string;
  id: string;
  /** Encoded as Talos sends it: YAML for people, protobuf for programs. */
  spec: { yaml?: string; proto?: Buffer };
}

const machineStatus: Resource = {
  namespace: "runtime",
  type: "MachineStatuses.runtime.talos.dev",
  id: "machine",
  spec: { yaml: "stage: running\nstatus:\n    ready: true\n    unmetConditions: []\n" },
};

/** Tells `talosctl` that the alias `machinestatus` stands for the type. */
const definition: Resource = {
  namespace: "meta",
  type: "ResourceDefinitions.meta.cosi.dev",
  id: "machinestatuses.runtime.talos.dev",
  spec: { proto: message({ 1: machineStatus.type, 2: "MachineStatus", 3: "runtime", 5: "machinestatus" }) },
};

describe("talosctl as set-up installs it for real nodes", () => {
  const versions = requiredVersions([exampleFolder, frrFolder]);
  let folder: string;
  let server: Server;
  let node: string;

  before(async () => {
    const missing = planTalosctl(process.env, [exampleFolder, frrFolder]).map(({ title }) => title);
    assert.deepEqual(missing, [], `not installed: ${missing.join(", ")}; run npm run test:long`);
    folder = await mkdtemp(path.join(tmpdir(), "talosctl-"));
    await runTalosctl(undefined, ["gen", "ca", "--organization", "test"], folder);
    const key = privateKeyOf(await readFile(path.join(folder, "test.key"), "utf8"));
    const pair = {
      private_key: Buffer.from(key.export({ type: "pkcs8", format: "pem" })),
      cert_chain: await readFile(path.join(folder, "test.crt")),
    };
    server = startApi([definition, machineStatus]);
    const port = await new Promise<number>((resolve, reject) => {
      server.bindAsync("127.0.0.1:0", ServerCredentials.createSsl(null, [pair]), (error, bound) =>
        error ? reject(error) : resolve(bound),
      );
    });
    node = `127.0.0.1:${port}`;
  });
  after(async () => {
    server.forceShutdown();
    await rm(folder, { recursive: true });
  });

  for (const version of versions) {
    it(`${version} prints the spec of a resource`, async () => {
      const args = ["get", "machinestatus", "--insecure", "--nodes", node, "--output", "json"];
      const { stdout, stderr } = await runTalosctl(version, args, folder);
      assert.deepEqual(
        stdout && JSON.parse(stdout).spec,
        { stage: "running", status: { ready: true, unmetConditions: [] } },
        stderr,
      );
    });

    it(`${version} reads a talosconfig of the lab`, async () => {
      const lab = openTestLab();
      try {
        const { clientConfiguration } = await testSecrets(lab);
        const endpoints = ["fd00:102::11", "10.102.0.11"];
        const text = talosconfigOf("luna", clientConfiguration, endpoints);
        await writeFile(path.join(folder, "talosconfig"), text);
        const run = await runTalosctl(version, ["--talosconfig", "talosconfig", "config", "info"], folder);
        assert.match(run.stdout, /Endpoints:\s+fd00:102::11, 10.102.0.11[\s\S]*Roles:\s+os:admin/, run.stderr);
      } finally {
        lab.remove();
      }
    });

    it(`${version} contains the forks that Talos releases it with`, async () => {
      const goMod = readFileSync(path.join(toolModule(`talosctl-${version}`), "go.mod"), "utf8");
      const forks = new Map(
        [...goMod.matchAll(/^replace (\S+) => (\S+) (\S+)$/gm)].map(([, ...fork]) => [fork[0], fork]),
      );
      const linked = await linkedModules(path.join(toolsFolder(process.env), "talosctl", version, "talosctl"));
      const replaced = linked.filter(({ name }) => forks.has(name));
      assert.ok(replaced.length > 0);
      for (const { name, replacement } of replaced) assert.deepEqual(replacement, forks.get(name)?.slice(1), name);
    });
  }
});

/** Serves resources the way a node in maintenance mode does: to any client, over TLS. */
function startApi(resources: Resource[]): Server {
  const list: handleServerStreamingCall<Buffer, Buffer> = (call) => {
    for (const resource of resources) {
      if (!call.request.includes(resource.type)) continue;
      const { namespace, type, id, spec } = resource;
      const metadata = message({ 1: namespace, 2: type, 3: id, 4: "1", 6: "running" });
      call.write(message({ 1: message({ 1: metadata, 2: message({ 1: spec.proto, 2: spec.yaml }) }) }));
    }
    call.end();
  };
  const asIs = (value: Buffer) => value;
  const codec = {
    requestSerialize: asIs,
    requestDeserialize: asIs,
    responseSerialize: asIs,
    responseDeserialize: asIs,
  };
  const server = new Server();
  server.addService(
    { list: { path: "/cosi.resource.State/List", requestStream: false, responseStream: true, ...codec } },
    { list },
  );
  // From 1.14 on, `talosctl get` asks for the version first.
  const version: handleUnaryCall<Buffer, Buffer> = (_call, reply) =>
    reply(null, message({ 1: message({ 2: message({ 1: "v1.14.1" }) }) }));
  server.addService(
    { version: { path: "/machine.MachineService/Version", requestStream: false, responseStream: false, ...codec } },
    { version },
  );
  return server;
}

/** Encodes a protobuf message of strings and nested messages, by field number. */
function message(fields: Record<number, string | Buffer | undefined>): Buffer {
  const parts = Object.entries(fields).flatMap(([number, value]) => {
    if (value === undefined) return [];
    const data = Buffer.from(value);
    const length: number[] = [];
    for (let rest = data.length; ; rest >>= 7) {
      if (rest < 0x80) {
        length.push(rest);
        break;
      }
      length.push((rest & 0x7f) | 0x80);
    }
    return [Buffer.from([(Number(number) << 3) | 2, ...length]), data];
  });
  return Buffer.concat(parts);
}

/** Modules that Go linked into a binary, as `go version -m` lists them. */
async function linkedModules(binary: string) {
  const text = await readFile(binary, "latin1");
  return [...text.matchAll(/^dep\t([^\t\n]+)\t[^\t\n]+(?:\t[^\n]*)?(?:\n=>\t([^\t\n]+)\t([^\t\n]+))?/gm)].map(
    ([, name = "", fork, version]) => ({ name, replacement: fork ? [fork, version] : undefined }),
  );
}
