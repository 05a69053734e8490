import { talosHas } from "../../config/talos-versions.ts";
import { messageOf } from "../../model/message.ts";
import { changedPathsOf, documentsOf } from "../../talos/config/configuration-diff.ts";
import { sha256 } from "../../util/checksums.ts";
import type { World } from "../world/world.ts";
import { type ClientCredentials, handshakeError, verifyHandshake } from "./client-credentials.ts";
import { componentsOf } from "./components.ts";
import { changesThatReboot, factsOf } from "./configuration.ts";
import { type Contents, writeSecret } from "./contents.ts";
import { TalosError, unreachable } from "./errors.ts";
import type { Etcd } from "./etcd.ts";
import { etcFilesOf } from "./extension-services.ts";
import { kubeconfigOf } from "./kubeconfig.ts";
import { addressesOf, configurationOf, type Machines, platformModeOf, talosVersionOf } from "./machines.ts";
import { runTalosctl } from "./real-talosctl.ts";
import type { ConfigurationFacts, EtcdCluster, Machine, TalosPart } from "./state.ts";
import { talosTrust, withIssued } from "./trust.ts";
import { backingError, partitionsOf } from "./volumes.ts";

/** Time until a started machine's container runtime is available. */
const criMs = 5_000;

/** The Talos API of the machines, with the functions that providers and tools use. */
export function openTalosApi(
  world: World,
  part: TalosPart,
  machines: Machines,
  etcd: Etcd,
  contents: Contents,
  otherKubeconfig?: string,
) {
  return {
    world,
    part,
    machines,
    etcd,
    contents,
    connect,
    connectInsecure,
    connectEither,
    apply,
    stage,
    applyNow,
    patch,
    factsFor,
    activeConfiguration,
    bootstrap,
    kubeconfig,
    reset,
    etcdOf,
  };

  function dial(address: string): Machine {
    const found = machines.at(address);
    if (!found || found.apiFault === "unreachable") throw unreachable(address);
    if (found.apiFault === "refused") throw unreachable(address, "connection refused");
    return found;
  }

  /**
   * Connects to a machine in maintenance mode, which requires no certificate.
   * @throws TalosError Unavailable if it cannot be reached, or has a configuration and requires a certificate
   */
  function connectInsecure(address: string): Machine {
    const found = dial(address);
    if (found.phase !== "maintenance") {
      throw new TalosError(
        "Unavailable",
        'connection error: desc = "error reading server preface: remote error: tls: certificate required"',
      );
    }
    return found;
  }

  /**
   * Connects to `node` through the machine at `endpoint`.
   * @throws TalosError Unavailable if one of them is not available or the certificates do not match
   */
  function connect(endpoint: string, node: string, credentials: ClientCredentials): Machine {
    const door = dial(endpoint);
    if (door.apiFault === "expired") {
      throw handshakeError("tls: failed to verify certificate: x509: certificate has expired or is not yet valid");
    }
    const facts = configurationOf(door);
    if (door.phase === "maintenance" || !facts) {
      throw handshakeError("tls: failed to verify certificate: x509: certificate signed by unknown authority");
    }
    const { issuer, accepted } = talosTrust(facts);
    const certificateOf = (key: string) => part.authorities[key] ?? "";
    verifyHandshake(credentials, certificateOf(issuer), accepted.map(certificateOf));
    if (node === endpoint) return door;
    const behind = machines.at(node);
    if (behind?.phase !== "running" || behind.apiFault) throw unreachable(node);
    const other = behind.active && talosTrust(behind.active);
    if (!other?.accepted.includes(issuer) || !accepted.includes(other.issuer)) throw unreachable(node);
    return behind;
  }

  /** Connects like the provider: in maintenance mode if the machine is in it, otherwise with certificates. */
  function connectEither(endpoint: string, node: string, credentials: ClientCredentials): Machine {
    const door = machines.at(endpoint);
    return door?.phase === "maintenance" ? connectInsecure(endpoint) : connect(endpoint, node, credentials);
  }

  /** Applies a configuration to a machine in the mode `auto`, or only describes its effect. */
  async function apply(machine: Machine, text: string, dryRun = false): Promise<string> {
    const isNew = machine.phase === "maintenance";
    const problem = await validate(machine, text);
    if (problem)
      throw new TalosError("InvalidArgument", `${isNew ? "configuration validation failed: " : ""}${problem}`);
    if (!isNew) return applyRunning(machine, text, dryRun);
    if (dryRun) return "Dry run summary:\nNode is running in maintenance mode and does not have a config yet.";
    // Another caller may have applied one while this configuration was validated.
    if (machine.phase !== "maintenance") throw unreachable(machine.hardware.addresses[0] ?? "");
    contents.put(text);
    machines.configure(machine, factsFor(machine, text));
    return "";
  }

  /** Stores a configuration for the next boot. */
  async function stage(machine: Machine, text: string): Promise<string> {
    const problem = await validate(machine, text);
    if (problem) throw new TalosError("InvalidArgument", problem);
    contents.put(text);
    machines.reconfigure(machine, factsFor(machine, text), "next-boot");
    return "Staged configuration to be applied after the next reboot";
  }

  /** Applies a configuration in the mode `no-reboot`, or in the mode `try` for `trialMs`. */
  async function applyNow(machine: Machine, text: string, trialMs?: number): Promise<string> {
    const problem = await validate(machine, text);
    if (problem) throw new TalosError("InvalidArgument", problem);
    const paths = changesThatReboot(activeConfiguration(machine) ?? "", text);
    if (!talosHas(talosVersionOf(machine), "appliesWithoutReboot") && paths.length > 0)
      throw new TalosError("InvalidArgument", "this config change can't be applied in immediate mode");
    contents.put(text);
    if (trialMs === undefined) machines.reconfigure(machine, factsFor(machine, text), "now");
    else machines.tryOut(machine, factsFor(machine, text), trialMs);
    return "Applied configuration without a reboot";
  }

  function applyRunning(machine: Machine, text: string, dryRun: boolean): string {
    const active = configurationOf(machine);
    if (!active) throw unreachable(addressesOf(machine)[0] ?? "");
    const before = contents.get(active.hash);
    const paths = talosHas(talosVersionOf(machine), "appliesWithoutReboot") ? [] : changesThatReboot(before, text);
    const reboots = paths.length > 0;
    const details = `Applied configuration ${reboots ? "with" : "without"} a reboot`;
    if (dryRun) {
      // Source: github.com/siderolabs/talos, v1.13.9: v1alpha1_server.go stops the timer before it checks for a dry run.
      if (!talosHas(talosVersionOf(machine), "appliesWithoutReboot")) machines.stopTrialTimer(machine);
      const diff = changedPathsOf(before, text).join("\n") || "No changes.";
      return `Dry run summary:\n${details} (skipped in dry-run).\nConfig diff:\n\n${diff}`;
    }
    contents.put(text);
    const isInstalling = machine.phase === "installing";
    machines.reconfigure(machine, factsFor(machine, text), reboots || isInstalling ? "next-boot" : "now");
    if (!reboots || isInstalling) return details;
    machines.reboot(machine, "configuration applied");
    return `${details}: this config change can't be applied in immediate mode\ndiff:\n${paths.join("\n")}`;
  }

  /** Replaces the configuration of a running machine with one that only differs in image names. */
  function patch(machine: Machine, text: string): void {
    contents.put(text);
    machines.reconfigure(machine, factsFor(machine, text), "now");
  }

  function factsFor(machine: Machine, text: string): ConfigurationFacts {
    const facts = factsOf(text, fallbackName(machine.hardware.key), (certificate) => {
      const name = sha256(certificate).slice(0, 16);
      part.authorities[name] = certificate;
      return name;
    });
    const more = { components: componentsOf(text), etcFiles: etcFilesOf(text), ownPartitions: partitionsOf(text) };
    const clusterId = part.clusterKeys?.[facts.clusterId] ?? facts.clusterId;
    return withIssued({ ...facts, ...more, clusterId }, machine.active, part);
  }

  /** Validates a configuration with the machine's own Talos version; returns undefined if it is valid or only has warnings. */
  async function validate(machine: Machine, text: string): Promise<string | undefined> {
    try {
      if (!documentsOf(text).some((document) => document.kind === undefined)) {
        return "the applied machine configuration doesn't contain v1alpha1 config, did you mean to patch the machine config instead?";
      }
    } catch (error) {
      return messageOf(error);
    }
    const version = talosVersionOf(machine);
    const mode = platformModeOf(machine);
    const verdict = await contents.remember("validate", JSON.stringify([version, mode, sha256(text)]), () =>
      contents.inScratch(async (folder) => {
        const config = writeSecret(folder, "machine.yaml", text);
        const run = await runTalosctl(version, ["validate", "--config", config, "--mode", mode], folder, contents.lab);
        return run.code === 0
          ? ""
          : run.stderr.trim() || run.stdout.trim() || `talosctl validate ended with ${run.code}`;
      }),
    );
    return verdict || backingError(machine, text);
  }

  /** Returns the current configuration of a running machine; undefined if it has none. */
  function activeConfiguration(machine: Machine): string | undefined {
    const active = configurationOf(machine);
    return active && contents.get(active.hash);
  }

  /** Starts a new etcd cluster with the machine as its first member. */
  function bootstrap(machine: Machine): void {
    if (machine.phase !== "running" || machine.waitsForVolume || world.clock.nowMs < machine.phaseSinceMs + criMs) {
      throw new TalosError("FailedPrecondition", "bootstrap is not available yet");
    }
    if (machine.active?.role === "worker") {
      throw new TalosError("FailedPrecondition", "bootstrap can only be performed on a control plane node");
    }
    etcd.bootstrap(machine);
    if (machine.active) etcd.considerJoins(machine.active.clusterId);
  }

  /** Creates a kubeconfig with a new client certificate; does not need the Kubernetes API. */
  function kubeconfig(machine: Machine): string {
    if (machine.phase !== "running" || machine.active?.role !== "controlplane") {
      throw new TalosError("Unimplemented", "kubeconfig is only available on control plane nodes");
    }
    return otherKubeconfig ?? kubeconfigOf(contents.get(machine.active.hash));
  }

  /** Wipes partitions of a machine, and reboots it. @param labels @default all */
  function reset(machine: Machine, isGraceful: boolean, labels?: string[]): void {
    if (machine.phase === "maintenance") {
      throw new TalosError("Unknown", "system partitions to wipe params is not supported in the maintenance mode");
    }
    if (isGraceful) etcd.leave(machine);
    machines.wipe(machine, labels?.includes("STATE") === false, labels);
  }

  /** Returns the etcd cluster of a machine. @throws TalosError if it runs no etcd or has no quorum */
  function etcdOf(machine: Machine, needsQuorum = true): EtcdCluster {
    if (machine.active?.role !== "controlplane") {
      throw new TalosError("Unimplemented", "etcd is only available on control plane nodes");
    }
    const cluster = etcd.at(machine);
    if (!cluster) throw new TalosError("Unknown", "error building etcd client: context deadline exceeded");
    if (needsQuorum && !etcd.health(cluster).quorum) {
      throw new TalosError("Unknown", "context deadline exceeded");
    }
    return cluster;
  }
}

export type TalosApi = ReturnType<typeof openTalosApi>;

/** Returns the name that Talos derives from the machine's identity if the configuration contains none. */
function fallbackName(key: string): string {
  const digest = sha256(key);
  return `talos-${digest.slice(0, 3)}-${digest.slice(3, 6)}`;
}
