/** Finds certificates of add-ons that expire soon, and that no controller renews. */

import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { readObject } from "../clients/kubectl.ts";
import { LiveCluster, quick } from "../clients/live-cluster.ts";
import type { DataObject } from "../clients/objects.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { parseCertificate } from "./certificates.ts";
import { hubbleIssuer, hubbleServerSecret } from "./hubble-certificates.ts";

interface InstalledAddon {
  name: string;
  namespace: { name: string };
  values: unknown;
}

interface WatchedSecret {
  secret: string;
  keys: string[];
  subject: string;
  /** The certificate must be renewed this long before it expires. */
  earlyDays: number;
  /** Anchor of the steps in the manual. */
  section: string;
}

const noticeDays = 90;

const usual = { keys: ["ca.crt", "tls.crt"], earlyDays: 0 };

function watchedSecret({ name, values }: InstalledAddon): WatchedSecret | undefined {
  if (name === "envoy-gateway")
    return { ...usual, secret: name, subject: "Envoy Gateway's internal certificate", section: name };
  const issuer = name === "cilium" && hubbleIssuer(values);
  const secret = hubbleServerSecret;
  if (issuer === "helm") return { ...usual, secret, subject: "Hubble's certificate", section: "hubble" };
  if (issuer !== "cronJob") return undefined;
  // Cilium's CronJob issues certificates for a year, and fails if the CA expires before them, so warn a year earlier.
  return { secret, keys: ["ca.crt"], earlyDays: 365, subject: "Hubble's CA", section: "hubble-from-argo-cd" };
}

/**
 * Returns a warning for each add-on whose certificate expires soon and is not renewed automatically.
 * @param kubeconfig path of the file
 * @param unread receives a warning for each certificate that cannot be read. @default the caller reports the outage
 */
export async function expiringCertificates(
  kubeconfig: KubeconfigPath,
  addons: readonly InstalledAddon[],
  nowMs: number = Date.now(),
  unread?: (warning: string) => void,
): Promise<string[]> {
  const { kubectl } = LiveCluster.atFile(kubeconfig, quick);
  const warnings = addons.map(async (addon) => {
    const watched = watchedSecret(addon);
    if (!watched) return [];
    const place = ["secret", watched.secret, "--namespace", addon.namespace.name];
    const seen = await observe(() => readObject<DataObject>(kubectl, ...place));
    if (!seen.isKnown) {
      unread?.(`cannot check when ${watched.subject} expires: ${foreignText().line(seen.reason)}`);
      return [];
    }
    const secret = seen.value;
    if (!secret || secret.metadata.annotations?.["cert-manager.io/certificate-name"]) return [];
    const ends = watched.keys.flatMap((key) => parseCertificate(secret.data?.[key])?.validToDate.getTime() ?? []);
    const endMs = Math.min(...ends);
    if (endMs - nowMs > (watched.earlyDays + noticeDays) * 86_400_000) return [];
    const end = `${endMs < nowMs ? "expired" : "expires"} on ${new Date(endMs).toISOString().slice(0, 10)}`;
    return `${watched.subject} ${end}; to renew it, see docs/replace-credentials.md#${watched.section}`;
  });
  return (await Promise.all(warnings)).flat();
}
