/** Unmet conditions that every healthy node passes through. As errors they name a fault, but as progress they must not. */
import { isConnectionError } from "../../machines/tools/tool-errors.ts";

/** Each entry needs a test with the check that returns its text, so that a change of the text does not go unnoticed. */
const phases: [reason: RegExp, phase: string][] = [
  [/^no (controller manager|scheduler) .*has worked as leader yet$/, "the $1 is taking over"],
  [
    /^the kubelet on (\S+) is not healthy \((Initialized|Starting|Preparing|Waiting|Running): (?!Error).*/s,
    "the kubelet on $1 is starting",
  ],
  [/^etcd on (\S+) is not a healthy voting member$/, "etcd on $1 is starting"],
  [
    /^(the [\w ]+ on \S+) (is not ready with its current configuration( \(ContainerCreating\).*)?$|does not report `\/readyz`.*)/,
    "$1 is starting",
  ],
  [/^(\S+) is not registered in Kubernetes$/, "$1 is joining Kubernetes"],
  [
    /^(\S+) is not ready in Kubernetes(: .*(NetworkPluginNotReady|stopped posting| yet\b).*)?$/s,
    "$1 is becoming ready",
  ],
];

/** Returns the progress text for a condition that is normal for a few minutes; undefined for all others. */
export function normalPhase(reason: string): string | undefined {
  const found = phases.find(([form]) => form.test(reason));
  if (found) return reason.replace(...found);
  const [, node] = /^talosctl .*? on (\S+) \(/.exec(reason) ?? [];
  const isOfClient = node !== undefined || /^(kubectl|Unable to connect|The connection to the server)/.test(reason);
  const isSilent =
    (isConnectionError(reason) || reason.includes("did not respond within")) && !/x509|tls:/.test(reason);
  return isOfClient && isSilent ? `${node ?? "Kubernetes"} has not answered yet` : undefined;
}
