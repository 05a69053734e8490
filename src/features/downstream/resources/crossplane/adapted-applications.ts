/**
 * Prometheus and Zitadel for a `PlatformService`. As add-ons they get Secrets and machine settings from the stack file,
 * which a tenant does not have, so these versions work without them.
 * Source: github.com/prometheus-community/helm-charts, kube-prometheus-stack: UPGRADE.md (from 79 on, Grafana's password
 * is random); github.com/zitadel/zitadel-charts, zitadel-9.34.0: templates/extra_manifests.yaml (each is a template).
 */
import { isDeepStrictEqual } from "node:util";
import type { Addon, ClusterFacts, ExpectedSecret, KubernetesObject, Values } from "../../../../addons/addon.ts";
import { secretPlaceholder } from "../../../../addons/addon.ts";
import { mergeValues } from "../../../../addons/merge.ts";
import { isObject } from "../../../../config/is-object.ts";

/** Replaces `{{` in templates that are meant for Helm, because Sveltos would evaluate them first. */
export const helmBraces = "stand-in-braces";

interface Adaptation {
  /** Names for `application`. */
  names: readonly string[];
  /** Add-on whose chart is also installed. @default none */
  needs?: string;
  values: (addon: Addon, facts: ClusterFacts) => Values;
  /** Returns further values for persistent volumes. The name `<first name>-ephemeral` omits them. @default none */
  volumes?: (addon: Addon, facts: ClusterFacts) => Values;
}

const disabled = { enabled: false };

/** Changes that an add-on needs to run in a tenant's cluster, by its name. */
export const adaptations: Readonly<Record<string, Adaptation>> = {
  "kube-prometheus-stack": {
    names: ["prometheus", "kube-prometheus-stack"],
    values: (addon, facts) =>
      mergeValues(addon.values?.(facts, addon.settings.parse({ storageGiB: 0 })) ?? {}, {
        grafana: { admin: { existingSecret: "" } },
        // It needs a privileged namespace.
        nodeExporter: disabled,
        // On Talos, they only listen on loopback.
        ...{ kubeEtcd: disabled, kubeControllerManager: disabled, kubeScheduler: disabled },
      }),
    volumes: (addon, facts) => {
      const valuesWith = (settings: object) => addon.values?.(facts, addon.settings.parse(settings)) ?? {};
      return addedValues(valuesWith({ storageGiB: 0 }), valuesWith({}));
    },
  },
  zitadel: {
    names: ["zitadel"],
    needs: "cloudnative-pg",
    values(addon, facts) {
      // A tenant's cluster can have a single node.
      const settings = addon.settings.parse({ replicas: 1, database: { instances: 1 } });
      const secrets = (addon.secrets?.(facts, settings) ?? []).map(randomSecret);
      const objects = [...secrets, ...(addon.objectsBefore?.(facts, settings) ?? [])];
      const values = addon.values?.(facts, settings);
      const ofAddon = JSON.parse(JSON.stringify(values?.extraManifests).replaceAll("{{", helmBraces));
      // The cleanup job would delete the token of the login, which Zitadel only creates with a new database.
      return { ...values, cleanupJob: disabled, extraManifests: [...objects.map(createdOnce), ...ofAddon] };
    },
  },
};

/** Returns the values that are new or different. */
function addedValues(before: Values, after: Values): Values {
  return Object.fromEntries(
    Object.entries(after).flatMap(([key, value]) => {
      const old = before[key];
      if (isDeepStrictEqual(old, value)) return [];
      return [[key, isObject(old) && isObject(value) ? addedValues(old, value) : value]];
    }),
  );
}

/** The value suits both Secrets of Zitadel: its key has 32 characters, and a password needs all four kinds of them. */
function randomSecret({ name, keys }: ExpectedSecret): KubernetesObject {
  const random = `${helmBraces} randAlphaNum 28 }}-aA1`;
  const entries = Object.entries(keys).map(([key, value]) => [key, value === secretPlaceholder ? random : value]);
  return { apiVersion: "v1", kind: "Secret", metadata: { name }, stringData: Object.fromEntries(entries) };
}

/**
 * Returns an object that Helm creates before the chart's jobs if it is missing, and never changes or deletes. Helm keeps
 * hooks when it uninstalls a release, and skips those of an unknown type.
 */
function createdOnce({ metadata: { name }, ...object }: KubernetesObject): KubernetesObject {
  const exists = `lookup "${object.apiVersion}" "${object.kind}" .Release.Namespace "${name}"`;
  const annotations = {
    "helm.sh/hook": `${helmBraces} empty (${exists}) | ternary "pre-install,pre-upgrade" "none" }}`,
    "helm.sh/hook-weight": "-1",
  };
  return { ...object, metadata: { name, annotations } } as KubernetesObject;
}
