/**
 * Runs the first container of a pod as a process with its own root folder. As in a real pod, its variables, volumes and
 * token come from the Kubernetes API. A program from the PATH replaces the image, and a hosts file replaces DNS.
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Yaml } from "../../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import type { Servers } from "../servers.ts";

interface PodOptions {
  name: string;
  /** Loopback address. */
  address: string;
  /** Program of the image. It is also the command, unless the container has one. */
  program: string;
  /** Additional arguments. */
  args?: string[];
  /** Makes the pod its own host, for a program that enters the namespaces in `/host/proc`. @default no node */
  node?: string;
}

/** Returns the decoded keys of a Secret. */
export function secretData(servers: Servers, namespace: string, name: string): Record<string, string> {
  const { data } = JSON.parse(servers.kubectl(`get secret ${name} --namespace ${namespace} --output json`));
  return decoded(data);
}

function decoded(data: Yaml): Record<string, string> {
  return Object.fromEntries(Object.keys(data).map((key) => [key, Buffer.from(data[key], "base64").toString()]));
}

export class Pod {
  readonly options: PodOptions;
  /** Folder with the files of the container, including its volumes. */
  readonly root: string;
  private readonly servers: Servers;
  private readonly namespace: string;
  private readonly template: Yaml;
  private readonly sources = new Map<string, Record<string, string> | undefined>();
  private process: ChildProcess | undefined;

  constructor(servers: Servers, workload: KubernetesObject, options: PodOptions) {
    const spec = workload.spec as Yaml;
    this.servers = servers;
    this.options = options;
    this.namespace = String(workload.metadata.namespace);
    this.template = (spec.jobTemplate?.spec ?? spec).template;
    const claims = (spec.volumeClaimTemplates ?? []).map(({ metadata: { name } }: Yaml) => ({ name, emptyDir: {} }));
    const volumes = [...(this.template.spec.volumes ?? []), ...claims];
    this.template = {
      ...this.template,
      spec: { ...this.template.spec, volumes, ...(options.node && { nodeName: options.node }) },
    };
    this.root = join(servers.folder, options.name);
    for (const folder of ["tmp", "image"]) mkdirSync(join(this.root, folder), { recursive: true });
    this.write("/etc/nsswitch.conf", "hosts: files\n");
    this.write("/image/docker-entrypoint.sh", '#!/bin/sh\nexec "$@"\n', 0o755);
  }

  get log(): string {
    return readFileSync(`${this.root}.log`, "utf8");
  }

  get isRunning(): boolean {
    return this.process?.exitCode === null && this.process.signalCode === null;
  }

  write(path: string, text: string, mode = 0o644): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), text, { mode });
  }

  /** Deletes the content of a volume, which otherwise outlives the pod. */
  erase(path: string): void {
    rmSync(join(this.root, path), { recursive: true });
  }

  start(): ChildProcess {
    const { servers, namespace, template, options } = this;
    const { name, program } = options;
    servers.apply({ apiVersion: "v1", kind: "Pod", ...template, metadata: { ...template.metadata, name, namespace } });
    const [{ command = [program], args = [], env = [], envFrom = [], volumeMounts = [] }] = template.spec.containers;
    this.sources.clear();
    for (const mount of volumeMounts) this.mount(mount);
    const account = "/var/run/secrets/kubernetes.io/serviceaccount";
    this.write(
      `${account}/token`,
      servers.kubectl(`create token ${template.spec.serviceAccountName ?? "default"} -n ${namespace}`),
    );
    this.write(`${account}/ca.crt`, readFileSync(servers.authority, "utf8"));
    this.write(`${account}/namespace`, namespace);

    const { hostname, port } = new URL(servers.endpoint);
    const variables: Record<string, string | undefined> = {
      KUBERNETES_SERVICE_HOST: hostname,
      KUBERNETES_SERVICE_PORT: port,
    };
    const expand = (text: string) =>
      text.replace(/\$\$|\$\(([^)]*)\)/g, (all, key) => (all === "$$" ? "$" : (variables[key] ?? all)));
    for (const { secretRef, configMapRef } of envFrom) Object.assign(variables, this.dataOf(secretRef, configMapRef));
    for (const { name: key, value = "", valueFrom } of env) {
      // A process has no resource limits.
      if (!valueFrom?.resourceFieldRef) variables[key] = valueFrom ? this.read(valueFrom) : expand(value);
    }
    const enter = ["unshare", "--mount", "--pid", "--kill-child", "sh", join(import.meta.dirname, "enter-pod.sh")];
    const line = [...command, ...args, ...(options.args ?? [])].map(expand);
    this.process = servers.start([...enter, this.root, ...line], {
      ...variables,
      KUBECONFIG: undefined,
      PROGRAM: program,
      OWN_HOST: options.node,
    });
    return this.process;
  }

  /** Runs the pod of a job. */
  async complete(): Promise<void> {
    const [code] = await once(this.start(), "exit");
    assert.equal(code, 0, this.log);
  }

  /** Kills the process without warning, as a power failure does, and deletes the pod. */
  async kill(): Promise<void> {
    if (this.isRunning && this.process?.kill("SIGKILL")) await once(this.process, "exit");
    this.servers.kubectl(`delete pod ${this.options.name} --namespace ${this.namespace}`);
  }

  private mount({ name, mountPath }: Yaml): void {
    const volume = this.template.spec.volumes.find((each: Yaml) => each.name === name);
    mkdirSync(join(this.root, mountPath), { recursive: true });
    for (const { secret, configMap } of volume.projected?.sources ?? [volume]) {
      if (!secret && !configMap) continue;
      const data = this.dataOf(secret, configMap);
      if (!data) continue;
      const items = (secret ?? configMap).items ?? Object.keys(data).map((key) => ({ key, path: key }));
      for (const { key, path } of items)
        this.write(join(mountPath, path), this.localized(data[key] ?? assert.fail(`no key ${key}`)));
    }
  }

  /** Returns the keys of a Secret or a ConfigMap; undefined if it is optional and missing. */
  private dataOf(secret: Yaml | undefined, configMap: Yaml): Record<string, string> | undefined {
    const { secretName, name = secretName, optional } = secret ?? configMap;
    const source = `${secret ? "secret" : "configmap"} ${name}`;
    if (!this.sources.has(source)) {
      const text = this.servers.kubectl(`get ${source} -n ${this.namespace} -o json --ignore-not-found`);
      const data = text ? (JSON.parse(text).data ?? {}) : undefined;
      this.sources.set(source, data && secret ? decoded(data) : data);
    }
    const data = this.sources.get(source);
    assert.ok(data || optional, `${this.options.name}: ${source} is missing`);
    return data;
  }

  /** Pods share one network, in which the Kubernetes API has another port. */
  private localized(text: string): string {
    const api = `https://kubernetes.default.svc`;
    return text
      .replaceAll("[::]", this.options.address)
      .replaceAll(api, `${api}:${new URL(this.servers.endpoint).port}`);
  }

  private read({ secretKeyRef, configMapKeyRef, fieldRef }: Yaml): string | undefined {
    const { name, address } = this.options;
    const fields: Record<string, string> = {
      "metadata.name": name,
      "metadata.namespace": this.namespace,
      "spec.serviceAccountName": this.template.spec.serviceAccountName,
      "spec.nodeName": this.template.spec.nodeName,
      "status.podIP": address,
      "status.hostIP": "127.0.0.1",
    };
    for (const [key, label] of Object.entries<string>(this.template.metadata?.labels ?? {})) {
      fields[`metadata.labels['${key}']`] = label;
    }
    const keyRef = secretKeyRef ?? configMapKeyRef;
    const value = keyRef ? this.dataOf(secretKeyRef, configMapKeyRef)?.[keyRef.key] : fields[fieldRef.fieldPath];
    assert.ok(value !== undefined || keyRef?.optional, `${name}: no value for ${JSON.stringify(keyRef ?? fieldRef)}`);
    return value;
  }
}
