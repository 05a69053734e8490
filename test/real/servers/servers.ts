/**
 * Real servers on loopback, from programs on the PATH. All tests need curl and openssl. `npm run test:real` installs the
 * other programs, which the header of each test file lists after `@needs`.
 * - `ORRERY_TEST_LOGS=vault,etcd` shows the logs of these programs.
 * - `ORRERY_TEST_SOURCES` names a folder with charts and manifests. The nightly tests download those that it lacks.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { freePort } from "../../support/ports.ts";

type Variables = Record<string, string | undefined>;

const logged = process.env.ORRERY_TEST_LOGS?.split(",") ?? [];

export class Servers {
  readonly folder = mkdtempSync(join(tmpdir(), "orrery-services-"));
  /** Environment of all programs. It contains no credentials of the user. */
  readonly env: Variables = { PATH: `${this.folder}:${process.env.PATH}`, HOME: this.folder };
  /** URL of the Kubernetes API. As in Talos, it is also the issuer and the audience of tokens. */
  endpoint = "";
  readonly authority = join(this.folder, "certificates/apiserver.crt");
  private readonly processes: ChildProcess[] = [];

  file(name: string, text: string, mode = 0o600): string {
    writeFileSync(join(this.folder, name), text, { mode });
    return join(this.folder, name);
  }

  run([program = "", ...args]: string[], env: Variables = {}, input = ""): string {
    return execFileSync(program, args, {
      env: { ...this.env, ...env },
      input,
      encoding: "utf8",
      stdio: "pipe",
      timeout: 120_000,
    }).trim();
  }

  start([program = "", ...args]: string[], env: Variables = {}): ChildProcess {
    const stdio = logged.some((name) => [program, ...args].includes(name)) ? "inherit" : "ignore";
    const child = spawn(program, args, { env: { ...this.env, ...env }, stdio, cwd: this.folder });
    this.processes.push(child);
    return child;
  }

  kubectl(line: string): string {
    return this.run(["kubectl", ...line.split(" ")]);
  }

  apply(...items: object[]): void {
    // The server refuses unknown fields. For its own check, kubectl would download the schemas of all kinds.
    this.run(
      ["kubectl", "apply", "--server-side", "--validate=false", "-f", "-"],
      {},
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );
  }

  /** Returns the paths of a self-signed certificate for loopback, and of its key. */
  certificate(name: string): { certificate: string; key: string } {
    const [certificate, key] = [join(this.folder, `${name}.crt`), join(this.folder, `${name}.key`)];
    const subject = ["-subj", `/CN=${name}`, "-addext", "subjectAltName=IP:127.0.0.1"];
    this.run([
      "openssl",
      "req",
      "-x509",
      "-newkey",
      "rsa:2048",
      "-nodes",
      // With the default of 30 days, `drift` reports a client certificate as due.
      ...["-days", "365"],
      "-keyout",
      key,
      "-out",
      certificate,
      ...subject,
    ]);
    return { certificate, key };
  }

  /** Returns the path of a kubeconfig with a token. */
  kubeconfig(name: string, token: string, namespace = "default"): string {
    const config = {
      clusters: [{ name, cluster: { server: this.endpoint, "certificate-authority": this.authority } }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name, namespace } }],
      "current-context": name,
    };
    return this.file(`${name}.kubeconfig`, JSON.stringify(config));
  }

  /** @param users additional lines of the token file: `token,name,uid,group` */
  async startKubernetes(flags: string[] = [], users: string[] = []): Promise<void> {
    const [client, peer, port] = [await freePort(), await freePort(), await freePort()];
    const url = (own: number) => `http://127.0.0.1:${own}`;
    const etcd = [`--listen-client-urls=${url(client)}`, `--advertise-client-urls=${url(client)}`];
    this.start(["etcd", "--unsafe-no-fsync", `--listen-peer-urls=${url(peer)}`, ...etcd]);
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const key = this.file("accounts.key", String(privateKey.export({ type: "pkcs1", format: "pem" })));
    const token = randomUUID();
    this.endpoint = `https://127.0.0.1:${port}`;
    this.start([
      ...["kube-apiserver", "--bind-address=127.0.0.1", `--secure-port=${port}`, `--etcd-servers=${url(client)}`],
      ...[
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=10.96.0.0/24",
      ],
      ...["--cert-dir=certificates", "--authorization-mode=RBAC", "--anonymous-auth=false"],
      `--token-auth-file=${this.file("tokens.csv", [`${token},admin,1,system:masters`, ...users].join("\n"))}`,
      ...[`--service-account-issuer=${this.endpoint}`, `--service-account-key-file=${key}`],
      `--service-account-signing-key-file=${key}`,
      ...flags,
    ]);
    this.env.KUBECONFIG = this.kubeconfig("admin", token);
    await eventually(() => this.kubectl("get --raw /readyz"));
  }

  /** Starts Vault with TLS, and returns its root token. Its program also answers to OpenBAO's name, `bao`. */
  async startVault(): Promise<string> {
    this.file("bao", '#!/bin/sh\nexec vault "$@"\n', 0o700);
    const [address, token] = [`127.0.0.1:${await freePort()}`, randomUUID()];
    const options = [`-dev-listen-address=${address}`, `-dev-root-token-id=${token}`, "-dev-no-store-token"];
    // In this mode, Vault also listens on the next port.
    await freePort();
    this.start(["vault", "server", "-dev-tls", `-dev-tls-cert-dir=${this.folder}`, ...options]);
    Object.assign(this.env, { VAULT_ADDR: `https://${address}`, VAULT_CACERT: join(this.folder, "vault-ca.pem") });
    await eventually(() => this.run(["bao", "read", "secret/config"], { VAULT_TOKEN: token }));
    return token;
  }

  /** Starts PostgreSQL, which refuses to run as root. Returns its address. The user `admin` never needs a password. */
  async startPostgres(needsPasswords = false): Promise<string> {
    const [data, port] = [join(this.folder, "postgres"), await freePort()];
    // In a user namespace, it sees another user ID, and can still read the tools in root's home folder.
    const asUser = process.getuid?.() === 0 ? ["unshare", "--map-user=65534", "--map-group=65534"] : [];
    this.run([...asUser, "initdb", "--no-sync", "--username=admin", "--auth=trust", data]);
    if (needsPasswords)
      writeFileSync(`${data}/pg_hba.conf`, "host all admin all trust\nhost all all all scram-sha-256\n");
    this.start([...asUser, "postgres", "-D", data, "-h", "127.0.0.1", "-p", `${port}`, "-k", ""]);
    await eventually(() => this.run(["psql", `postgres://admin@127.0.0.1:${port}/postgres`, "-c", ""]));
    return `127.0.0.1:${port}`;
  }

  async stop(): Promise<void> {
    for (const child of this.processes.toReversed()) {
      // PostgreSQL must end its own processes. The others would wait for their clients.
      const signal = child.spawnargs.includes("postgres") ? "SIGINT" : "SIGKILL";
      if (child.exitCode === null && child.signalCode === null && child.kill(signal)) await once(child, "exit");
    }
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Repeats a function until it does not throw. */
export async function eventually<T>(work: () => T): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (attempt === 90) throw error;
      await setTimeout(1000);
    }
  }
}

/** Returns the command and the variables of a workload's container. */
export function containerOf({ spec }: { spec?: unknown }): { command: string[]; env: Variables } {
  const outer = spec as { jobTemplate?: { spec: never }; template: never };
  const { template } = outer.jobTemplate?.spec ?? outer;
  const [{ command, env }] = (template as { spec: { containers: [{ command: string[]; env: never[] }] } }).spec
    .containers;
  return { command, env: Object.fromEntries(env.map(({ name, value }) => [name, value])) };
}
