/**
 * The issuer `acme` of cert-manager.
 * Source: https://cert-manager.io/docs/configuration/acme/: wildcards require DNS01, `dnsZones` selects the solver;
 * https://letsencrypt.org/docs/challenge-types/: HTTP-01 cannot be used for wildcards.
 */
import { z } from "zod";
import { either } from "../config/suggest.ts";
import { dnsName } from "../config/values.ts";
import { type ExpectedSecret, type KubernetesObject, type Problem, secretPlaceholder } from "./addon.ts";

export const acmeSettings = z.strictObject({
  /** E-mail address of the ACME account. */
  email: z.email(),
  /** Directory of the ACME server. @default Let's Encrypt */
  server: z.url({ protocol: /^https$/ }).default("https://acme-v02.api.letsencrypt.org/directory"),
  /** How cert-manager proves that you own a name. */
  solver: z.discriminatedUnion("type", [
    z.strictObject({
      /** Solves HTTP-01 challenges with a route on a gateway. */
      type: z.literal("gateway"),
      /** Name of the Gateway. */
      gateway: z.string().min(1),
      /** Namespace of the Gateway. */
      namespace: z.string().min(1),
    }),
    z.strictObject({
      /** Solves DNS-01 challenges in a Cloudflare zone; its API token is `orrery:cloudflareToken`. */
      type: z.literal("cloudflare"),
      /** Zones whose names the issuer signs. @default any zone */
      zones: z.array(dnsName).min(1).optional(),
    }),
  ]),
});

export const cloudflareToken: ExpectedSecret = {
  configKey: "cloudflareToken",
  description: "Cloudflare API token with permission to edit the DNS zones",
  name: "cloudflare-api-token",
  namespace: "cert-manager",
  keys: { "api-token": secretPlaceholder },
};

export function acmeIssuer({ email, server, solver }: z.output<typeof acmeSettings>): KubernetesObject {
  const { name, keys } = cloudflareToken;
  const way =
    solver.type === "gateway"
      ? {
          http01: {
            gatewayHTTPRoute: { parentRefs: [{ kind: "Gateway", name: solver.gateway, namespace: solver.namespace }] },
          },
        }
      : {
          dns01: { cloudflare: { apiTokenSecretRef: { name, key: Object.keys(keys)[0] } } },
          ...(solver.zones ? { selector: { dnsZones: solver.zones } } : {}),
        };
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "ClusterIssuer",
    metadata: { name: "acme" },
    spec: { acme: { email, server, privateKeySecretRef: { name: "acme-account" }, solvers: [way] } },
  };
}

/**
 * Rejects the issuer `acme` for certificates that need a private CA: their names exist only inside the cluster, or
 * other settings must contain their CA.
 */
export function untrustedNamesProblem(issuer: string, names: string): Problem[] {
  if (issuer !== "acme") return [];
  return [{ path: "issuer", value: issuer, message: `cannot sign ${names}`, allowed: "your own authority" }];
}

/**
 * Checks host names that the issuer `acme` must sign certificates for.
 * @param chosen settings of the add-on cert-manager, from the stack file or with defaults; undefined if the cluster
 *   does not have it. Its own errors are reported elsewhere
 * @param path of the list of host names in the settings of the calling add-on
 */
export function acmeProblems(hostnames: readonly string[], chosen: unknown, path: string): Problem[] {
  const acme = acmeSettings.safeParse((chosen as { acme?: unknown } | undefined)?.acme);
  if (!acme.success) return [];
  const { solver } = acme.data;
  return hostnames.flatMap((hostname): Problem[] => {
    if (solver.type === "gateway") {
      if (!hostname.startsWith("*.")) return [];
      const message = `requests a certificate for ${hostname} from the issuer acme, but a wildcard cannot be validated over a gateway`;
      return [{ path, message, hint: "name the hosts, or set addons.cert-manager.settings.acme.solver to cloudflare" }];
    }
    if (!solver.zones || solver.zones.some((zone) => hostname === zone || hostname.endsWith(`.${zone}`))) return [];
    const message = `requests a certificate for ${hostname} from the issuer acme, which has no matching zone`;
    const hint = "add the zone to addons.cert-manager.settings.acme.solver.zones";
    return [{ path, message, allowed: `names in ${either(solver.zones)}`, hint }];
  });
}
