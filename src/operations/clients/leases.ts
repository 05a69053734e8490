/** Reads and writes Kubernetes Leases in the namespace kube-system. */
import { failedWith } from "./errors.ts";
import { fieldManager, type Kubectl, readObject } from "./kubectl.ts";
import { mergeInto, sendObject } from "./write-objects.ts";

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

  constructor(kubectl: Kubectl) {
    this.kubectl = kubectl;
  }

  /** Returns undefined if it does not exist. */
  read(name: string): Promise<Lease | undefined> {
    return readObject(this.kubectl, type, name, "--namespace", namespace, timeout);
  }

  /** Returns false if it already exists. */
  async create(name: string, spec: LeaseSpec): Promise<boolean> {
    const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name, namespace }, spec };
    return isFirst(sendObject(this.kubectl, "create", lease, fieldManager, timeout));
  }

  /**
   * Updates a Lease. Returns false if another client has changed it since it was read.
   * @param read the Lease as it was read. @default the update is unconditional
   */
  async change(name: string, spec: LeaseSpec, read?: Lease): Promise<boolean> {
    const metadata = read && { resourceVersion: read.metadata.resourceVersion };
    return isFirst(mergeInto(this.kubectl, [type, name, "--namespace", namespace], { metadata, spec }, timeout));
  }
}

/** Waits for a write, and returns false if another client has written first. */
async function isFirst(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (failedWith(error, "existing-object", "conflict")) return false;
    throw error;
  }
}

/** Returns a time for a lease. The API only accepts times with microseconds. */
export function leaseTime(timeMs = Date.now()): string {
  return new Date(timeMs).toISOString().replace("Z", "000Z");
}
