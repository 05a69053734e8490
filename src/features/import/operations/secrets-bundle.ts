/** Reads the secrets of a cluster from the machine configuration of a control plane. */
import { X509Certificate } from "node:crypto";
import { cliWithoutStack, needsRealCluster } from "../../../config/command-name.ts";
import { talosYaml } from "../../../config/go-yaml.ts";
import { documentsOf, mainDocumentOf } from "../../../talos/config/configuration-diff.ts";
import { etcdSection, sectionOf } from "../../../talos/config/forms/sections.ts";
import { settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { writtenDocuments } from "./differences.ts";
import type { RunningNode } from "./running-node.ts";

/**
 * Returns the text of `secrets.yaml`, as `talosctl gen secrets --from-controlplane-config` writes it.
 * @param node name for messages
 * @throws Error if a secret is missing. For a worker's configuration, `talosctl` would write empty keys
 */
export function secretsBundleOf(configuration: string, node: string): string {
  const main = mainDocumentOf(configuration);
  if (settingAt(main, "machine.type") === "worker") {
    throw new Error(
      `cannot read the cluster's secrets from ${node}: it is a worker, and only control plane nodes have them`,
    );
  }
  // Talos generates configurations with one of the two keys, so etcd would lose the key of its older Secrets.
  if (settingAt(main, "cluster.aescbcEncryptionSecret")) {
    throw new Error(
      `cannot use the secrets of ${node}: it has cluster.aescbcEncryptionSecret of Talos 1.2 or earlier; ` +
        "add cluster.secretboxEncryptionSecret, write all Kubernetes Secrets again, then remove the old key",
    );
  }
  if (writtenDocuments(configuration).some(({ kind }) => kind === "KubeEtcdEncryptionConfig")) {
    throw new Error(
      `cannot use the secrets of ${node}: its KubeEtcdEncryptionConfig differs from the one that Talos generates; ` +
        "make secretbox with the key `key2` the first provider for `secrets`, write all encrypted objects again, then remove the other providers, keys and resources",
    );
  }
  requireOlderEtcdKeys(configuration, node);
  const at = (path: string) => {
    const value = settingAt(main, path);
    if (typeof value === "string" && value !== "") return value;
    throw new Error(`cannot read the cluster's secrets from ${node}: its configuration has no ${path}`);
  };
  const pair = (path: string) => ({ crt: at(`${path}.crt`), key: at(`${path}.key`) });
  const bundle = {
    cluster: { id: at("cluster.id"), secret: at("cluster.secret") },
    secrets: {
      bootstraptoken: at("cluster.token"),
      secretboxencryptionsecret: at("cluster.secretboxEncryptionSecret"),
    },
    trustdinfo: { token: at("machine.token") },
    certs: {
      etcd: pair("cluster.etcd.ca"),
      k8s: pair("cluster.ca"),
      k8saggregator: pair("cluster.aggregatorCA"),
      k8sserviceaccount: { key: at("cluster.serviceAccount.key") },
      os: pair("machine.ca"),
    },
  };
  // The library of the Talos provider cannot read such a key.
  if (keyTypeOf(bundle.certs.os.crt)?.startsWith("ml-dsa")) {
    throw new Error(
      `cannot use the secrets of ${node}: its Talos CA is post-quantum (ML-DSA), which the Talos provider does not support; ` +
        `replace it with \`${needsRealCluster(`${cliWithoutStack("talosctl")} rotate-ca --talosconfig <file> --with-pqc=false --kubernetes=false --dry-run=false`)}\`, and use the talosconfig that this writes`,
    );
  }
  return talosYaml(bundle);
}

/** Returns undefined for an invalid certificate, which `talosctl` reports. */
function keyTypeOf(certificate: string): string | undefined {
  try {
    return new X509Certificate(atob(certificate)).publicKey.asymmetricKeyType;
  } catch {
    return undefined;
  }
}

/** @throws Error if the etcd documents of Talos 1.15 say something that `cluster.etcd`, which Orrery writes, cannot say */
function requireOlderEtcdKeys(configuration: string, node: string): void {
  const kinds = documentsOf(configuration).map(({ kind }) => kind);
  if (kinds.includes("EtcdCAConfig") && !kinds.includes("EtcdMemberConfig")) {
    throw new Error(`cannot import ${node}: it has no EtcdMemberConfig, but Orrery runs etcd on every control plane`);
  }
  const lost = writtenDocuments(configuration)
    .filter(({ kind }) => sectionOf(kind) === etcdSection)
    .flatMap(({ apiVersion, kind, ...settings }) => Object.keys(settings).map((key) => `${kind}.${key}`));
  if (lost.length === 0) return;
  throw new Error(
    `cannot import ${node}: Orrery cannot keep ${lost.join(" and ")}; ` +
      "finish any change of etcd's CA or members, then remove what is named here from the configurations of all control plane nodes",
  );
}

/** @throws Error if the secrets of a control plane cannot be used */
export function requireSecrets(nodes: readonly RunningNode[]): void {
  for (const { role, configuration, name } of nodes) if (role === "controlplane") secretsBundleOf(configuration, name);
}
