/** Reads and writes Kubernetes Leases in the namespace kube-system. */
import type { PrivateFolder } from "../../util/private-folder.ts";
import { failedWith } from "./errors.ts";
import { fieldManager, type Kubectl, readObject } from "./kubectl.ts";

export interface LeaseSpec {
  /** Null removes the holder. */
  holderIdentity?: string | null;
  leaseDurationSeconds?: number;
  acquireTime?: string;
  renewTime?: string;
}

export interface Lease {
  metadata: { resourceVersion: string };
  spec?: LeaseSpec;
}

const namespace = "kube-system";
const type = "leases.coordination.k8s.io";
const timeout = "--request-timeout=10s";

export class Leases {
  private readonly kubectl: Kubectl;
  private readonly write: PrivateFolder["write"];

  constructor(kubectl: Kubectl, write: PrivateFolder["write"]) {
    this.kubectl = kubectl;
    this.write = write;
  }

  /** Returns undefined if it does not exist. */
  read(name: string): Promise<Lease | undefined> {
    return readObject(this.kubectl, type, name, "--namespace", namespace, timeout);
  }

  /** Returns false if it already exists. */
  async create(name: string, spec: LeaseSpec): Promise<boolean> {
    const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name, namespace }, spec };
    return this.send("create", "--filename", await this.write(`${name}.json`, JSON.stringify(lease)));
  }

  /**
   * Updates a Lease. Returns false if another client has changed it since it was read.
   * @param read the Lease as it was read. @default the update is unconditional
   */
  async change(name: string, spec: LeaseSpec, read?: Lease): Promise<boolean> {
    const metadata = read && { resourceVersion: read.metadata.resourceVersion };
    const file = await this.write(`${name}.json`, JSON.stringify({ metadata, spec }));
    return this.send("patch", type, name, "--namespace", namespace, "--type", "merge", "--patch-file", file);
  }

  private async send(...args: string[]): Promise<boolean> {
    try {
      await this.kubectl(...args, fieldManager, timeout);
      return true;
    } catch (error) {
      if (failedWith(error, "existing-object", "conflict")) return false;
      throw error;
    }
  }
}

/** Returns a time for a lease. The API only accepts times with microseconds. */
export function leaseTime(timeMs = Date.now()): string {
  return new Date(timeMs).toISOString().replace("Z", "000Z");
}
