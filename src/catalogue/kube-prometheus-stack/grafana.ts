/**
 * Grafana in the central cluster.
 * Source:
 * https://grafana.com/docs/grafana/latest/setup-grafana/configure-access/configure-authentication/generic-oauth/;
 * https://zitadel.com/docs/apis/openidoauth/endpoints: Zitadel's addresses below its issuer.
 */
import { z } from "zod";
import {
  type ClusterFacts,
  type ExpectedSecret,
  keptAnnotations,
  secretPlaceholder,
  type Values,
} from "../../addons/addon.ts";
import { everyAccount, issuerName, issuerOf, loginSettings, secretOfClient } from "../../addons/login.ts";

export const grafanaLoginSettings = loginSettings.extend({
  /** Group with full access. @default grafana-admins */
  adminGroup: issuerName.default("grafana-admins"),
  /** Group with read-only access, or `"*"` for every account at the issuer. Other users can't log in. @default grafana-readers */
  readerGroup: issuerName.default("grafana-readers"),
  /** Endpoints of the issuer. @default Zitadel's endpoints below the issuer's URL */
  endpoints: z
    .strictObject({
      /** Endpoint for the login. */
      authorize: z.url({ protocol: /^https$/ }),
      /** Endpoint for tokens. */
      token: z.url({ protocol: /^https$/ }),
      /** Endpoint for user information. */
      userinfo: z.url({ protocol: /^https$/ }),
    })
    .optional(),
});

type LoginSettings = z.output<typeof grafanaLoginSettings>;

const adminSecret = "grafana-admin";
const clientSecret = "grafana-login";

export function grafanaValues(
  facts: ClusterFacts,
  customHost: string | undefined,
  login: LoginSettings | undefined,
  volume: { storageGiB: number; storageClass?: string | undefined },
): Values {
  const secretKeyRef = { name: clientSecret, key: "client-secret" };
  const host = customHost ?? (facts.domain ? `grafana.${facts.domain}` : undefined);
  return {
    admin: { existingSecret: adminSecret, userKey: "admin-user", passwordKey: "admin-password" },
    "grafana.ini": {
      ...(host ? { server: { root_url: `https://${host}` } } : {}),
      ...(login ? { "auth.generic_oauth": loginValues(facts, login) } : {}),
    },
    ...(login ? { envValueFrom: { GF_AUTH_GENERIC_OAUTH_CLIENT_SECRET: { secretKeyRef } } } : {}),
    ...(volume.storageGiB > 0 ? persistence(volume.storageClass) : {}),
    // Adds a cluster selector to the dashboards.
    sidecar: {
      resources: { requests: { cpu: "10m", memory: "96Mi" }, limits: { memory: "256Mi" } },
      dashboards: { multicluster: { global: { enabled: true }, etcd: { enabled: true } } },
    },
    resources: { requests: { cpu: "50m", memory: "256Mi" }, limits: { memory: "512Mi" } },
  };
}

/** Returns the values for a volume, so that dashboards and users from the web interface survive a restart. */
function persistence(storageClassName: string | undefined): Values {
  return {
    persistence: { enabled: true, size: "1Gi", storageClassName, annotations: keptAnnotations },
    // Only one pod at a time can use the volume. This acts like `Recreate`, because Argo CD, Flux and Sveltos cannot
    // change the type of an existing Deployment's strategy.
    deploymentStrategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
  };
}

export function grafanaSecrets(namespace: string, login: LoginSettings | undefined): ExpectedSecret[] {
  const password: ExpectedSecret = {
    configKey: "grafanaPassword",
    random: "hex32",
    description: "initial password of Grafana's user admin",
    name: adminSecret,
    namespace,
    keys: { "admin-user": "admin", "admin-password": secretPlaceholder },
  };
  const ofClient = {
    configKey: "grafanaClientSecret",
    description: "client secret of Grafana at the OpenID Connect issuer",
    name: clientSecret,
    namespace,
    keys: { "client-secret": secretPlaceholder },
  };
  return login ? [password, secretOfClient(ofClient, login)] : [password];
}

/** Characters that JMESPath, Grafana's INI file or the templates of its chart interpret. */
const special = /['"`\\#;${}]/g;

/** Returns a JSON string in which the `special` characters are Unicode escapes. */
function jsonText(text: string): string {
  return `"${text.replace(special, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)}"`;
}

function loginValues(facts: ClusterFacts, wanted: LoginSettings): Values {
  const issuer = issuerOf(facts, wanted);
  const { clientId, adminGroup, readerGroup, groupsClaim, endpoints } = wanted;
  // JMESPath requires quotes around names such as `cognito:groups`.
  const groups = /^\w+$/.test(groupsClaim) ? groupsClaim : jsonText(groupsClaim);
  const isIn = (group: string): string =>
    `contains(${groups}[*], ${group.search(special) < 0 ? `'${group}'` : `\`${jsonText(group)}\``})`;
  const isOpen = readerGroup === everyAccount;
  return {
    enabled: true,
    name: "OpenID Connect",
    client_id: clientId,
    scopes: "openid profile email groups",
    auth_url: endpoints?.authorize ?? `${issuer}/oauth/v2/authorize`,
    token_url: endpoints?.token ?? `${issuer}/oauth/v2/token`,
    api_url: endpoints?.userinfo ?? `${issuer}/oidc/v1/userinfo`,
    use_pkce: true,
    role_attribute_path: `${isIn(adminGroup)} && 'Admin' || ${isOpen ? "" : `${isIn(readerGroup)} && `}'Viewer'`,
    // Otherwise, a user without a role becomes a Viewer. Source: pkg/login/social/connectors/generic_oauth.go.
    ...(isOpen ? {} : { role_attribute_strict: true }),
  };
}
