/**
 * Configuration of Alertmanager.
 * Source: github.com/prometheus/alertmanager, v0.28: docs/configuration.md: route, receivers, `url_file`,
 * `api_url_file`, `auth_password_file`, `inhibit_rules`; the operator mounts the Secrets of `alertmanagerSpec.secrets`
 * below /etc/alertmanager/secrets.
 */

import { z } from "zod";
import { type ExpectedSecret, type Problem, secretPlaceholder, type Values } from "../../addons/addon.ts";
import { expressionProblems } from "../../addons/regular-expressions.ts";
import { either } from "../../config/suggest.ts";

const receiver = z.discriminatedUnion("type", [
  z.strictObject({
    /** A Slack channel; the secret is the webhook URL. */
    type: z.literal("slack"),
    /** `#alerts` */
    channel: z.string().min(1),
  }),
  z.strictObject({
    /** A generic Alertmanager webhook; the secret is its URL. */
    type: z.literal("webhook"),
  }),
  z.strictObject({
    /** Email; the secret is the password for the mail server. */
    type: z.literal("email"),
    /** Recipient of the alerts. */
    to: z.email(),
    /** Sender of the alerts. */
    from: z.email(),
    /** Mail server: `mail.example.net:587`. */
    server: z.string().regex(/^[^\s:]+:\d+$/, "a host name and a port"),
    /** User at the mail server. @default the sender's address */
    username: z.string().min(1).optional(),
  }),
]);

export const alertSettings = z.strictObject({
  /** Receivers by name; the secret of `ops` is `orrery:alertsOps`. */
  receivers: z.record(z.string().regex(/^[a-z][a-z0-9]*$/, "lower-case letters and digits"), receiver),
  /** Receiver of alerts without a matching route. */
  default: z.string().min(1),
  /** Routes; the first match applies. @default none */
  routes: z
    .array(
      z.strictObject({
        /** Conditions that must all match: `severity = critical`, `cluster =~ "sol|luna"`. */
        matchers: z.array(z.string().regex(/^\w+\s*(=|!=|=~|!~)\s*\S/, "a label, an operator and a value")).min(1),
        /** Name of the receiver. */
        receiver: z.string().min(1),
        /** Also evaluates later routes. @default false */
        continue: z.boolean().default(false),
      }),
    )
    .default([]),
  /** Receiver for the Watchdog alert, which always fires, so that an external service notices when it stops. @default none */
  watchdog: z.string().min(1).optional(),
  /** Interval at which a firing alert is sent again, in hours. @default 12 */
  repeatHours: z.number().min(1).default(12),
});
type AlertSettings = z.output<typeof alertSettings>;

export function alertProblems({ receivers, routes, watchdog, ...rest }: AlertSettings): Problem[] {
  const named: [string, string | undefined][] = [
    ["alerts.default", rest.default],
    ["alerts.watchdog", watchdog],
    ...routes.map((route, index): [string, string] => [`alerts.routes[${index}].receiver`, route.receiver]),
  ];
  return named
    .filter(([, name]) => name !== undefined && !(name in receivers))
    .map(([path, name]) => ({
      path,
      value: name,
      message: "is not a receiver",
      allowed: either(Object.keys(receivers)),
    }));
}

export function alertSecrets({ receivers }: AlertSettings, namespace: string): ExpectedSecret[] {
  return Object.entries(receivers).map(([name, { type }]) => ({
    configKey: `alerts${name[0]?.toUpperCase()}${name.slice(1)}`,
    description: `${type === "email" ? "password at the mail server" : "address of the webhook"} for alerts to ${name}`,
    name: secretName(name),
    namespace,
    keys: { value: secretPlaceholder },
  }));
}

export function alertValues(settings: AlertSettings): Values {
  const { receivers, routes, watchdog, repeatHours } = settings;
  const names = Object.keys(receivers).sort();
  return {
    config: {
      route: {
        receiver: settings.default,
        group_by: ["cluster", "namespace", "alertname"],
        repeat_interval: `${repeatHours}h`,
        routes: [
          {
            matchers: ["alertname = Watchdog"],
            receiver: watchdog ?? "null",
            ...(watchdog ? { repeat_interval: "5m" } : {}),
          },
          // InfoInhibitor only silences other alerts.
          { matchers: ["alertname = InfoInhibitor"], receiver: "null" },
          ...routes,
        ],
      },
      inhibit_rules: inhibitions,
      receivers: [{ name: "null" }, ...names.map((name) => receiverOf(name, receivers[name] as Receiver))],
    },
    alertmanagerSpec: { secrets: names.map(secretName) },
  };
}

/**
 * Inhibition rules, which mute the same alert with a lower severity, and info alerts in a namespace without other
 * alerts. The chart's rules do the same but ignore the cluster, and alerts from several clusters can have the same
 * namespace.
 */
const inhibitions: Values[] = [
  inhibition("severity = critical", "severity =~ warning|info", ["cluster", "namespace", "alertname"]),
  inhibition("severity = warning", "severity = info", ["cluster", "namespace", "alertname"]),
  inhibition("alertname = InfoInhibitor", "severity = info", ["cluster", "namespace"]),
];

function inhibition(source: string, target: string, equal: string[]): Values {
  return { source_matchers: [source], target_matchers: [target], equal };
}

type Receiver = z.output<typeof receiver>;

function receiverOf(name: string, to: Receiver): Values {
  const file = `/etc/alertmanager/secrets/${secretName(name)}/value`;
  if (to.type === "slack") {
    return { name, slack_configs: [{ channel: to.channel, api_url_file: file, send_resolved: true }] };
  }
  if (to.type === "webhook") return { name, webhook_configs: [{ url_file: file, send_resolved: true }] };
  const { from, server, username } = to;
  return {
    name,
    email_configs: [
      {
        to: to.to,
        from,
        smarthost: server,
        auth_username: username ?? from,
        auth_password_file: file,
        send_resolved: true,
      },
    ],
  };
}

function secretName(receiverName: string): string {
  return `alertmanager-${receiverName}`;
}

/**
 * Checks the regular expressions in the routes' matchers. Commas outside of quotes separate several matchers. Source:
 * pkg/labels/parse.go of Alertmanager.
 */
export function matcherProblems({ routes }: AlertSettings): Problem[] {
  return routes.flatMap(({ matchers }, route) =>
    matchers.flatMap((text, index) =>
      (text.match(/("(\\.|[^"\\])*"|[^,])+/gs) ?? []).flatMap((matcher) => {
        const [, , escaped = ""] = /^\w+\s*[=!]~\s*("?)(.*)\1$/s.exec(matcher.trim()) ?? [];
        const expression = escaped.replace(/\\(["\\])/g, "$1");
        return expressionProblems(`alerts.routes[${route}].matchers[${index}]`, expression, text);
      }),
    ),
  );
}
