/**
 * The progress of an unfinished rotation of certificate authorities. It is stored as a resource in the stack's state,
 * which the program does not register.
 */

export type Api = "talos" | "kubernetes";

export const apiNames: Record<Api, string> = { talos: "Talos", kubernetes: "Kubernetes" };

/** A certificate authority; PEM, base64 encoded. */
export interface Authority {
  crt: string;
  key: string;
}

/**
 * A step of a CA rotation. `accept`: nodes also accept the new authority. `restart`: pods accept it too. `issue`: the
 * new authority signs all certificates. `drop`: nodes refuse the old one.
 */
export type Step = "accept" | "restart" | "issue" | "drop";

export interface RotationRecord {
  /** APIs that the user has asked to rotate. */
  apis: Api[];
  /** API whose authority is changing. */
  api: Api;
  /** First step that is not complete. */
  step: Step;
  /** Nodes that have rebooted in the step `restart`. */
  rebooted: string[];
  /** The new authority; secret. The old one stays in the cluster's secrets until the end. */
  authority: Authority;
}

export function flagsOf(apis: readonly Api[]): string[] {
  return apis.map((api) => `--${api}`);
}
