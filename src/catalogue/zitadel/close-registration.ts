/**
 * The Helm hook that closes Zitadel's form for registering organizations, with which anyone could become the owner of a
 * new organization. Only a new instance reads `DefaultInstance`, so an existing one needs a call to its API.
 * Source: github.com/zitadel/zitadel, v4.20.5: internal/api/ui/login/register_org_handler.go, proto/zitadel/admin.proto
 * (`SetRestrictions`), internal/api/http/middleware/instance_interceptor.go; github.com/zitadel/zitadel-charts,
 * zitadel-9.34.1: templates/extra_manifests.yaml (each is a template), templates/job_setup.yaml (the admin's token).
 */

import type { KubernetesObject, Values } from "../../addons/addon.ts";
import { shellScript } from "../../addons/shell-script.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { DefaultsFacts } from "../../model/defaults/defaults.ts";
import { imageOf } from "../../model/defaults/images.ts";

const service = '{{ include "zitadel.fullname" . }}';
// The name of a Job has at most 63 characters.
const name = '{{ include "zitadel.fullname" . | trunc 44 }}-close-registration';
const config = ".Values.zitadel.configmapConfig";
const isRestricted = `((${config}.DefaultInstance).Restrictions).DisallowPublicOrgRegistration`;

/**
 * Returns the hook's Job and its script as `extraManifests` for the chart. They are Helm templates, so they see the
 * final values, including changes by a stack file or a tenant. The script is in a ConfigMap, because Argo CD does not
 * sync an application in which only a hook is new.
 */
export function closeRegistration(facts: DefaultsFacts): KubernetesObject[] {
  const container = {
    name: "close-registration",
    // The chart's own jobs use this image too, and it has curl.
    image: imageOf("zitadel-kubectl", facts),
    command: ["sh", "/script/close-registration.sh"],
    env: [
      {
        name: "ZITADEL_URL",
        value: `http{{ if (${config}.TLS).Enabled }}s{{ end }}://${service}:{{ .Values.service.port }}`,
      },
      { name: "ZITADEL_DOMAIN", value: `{{ ${config}.ExternalDomain }}` },
      { name: "ADMIN_TOKEN", valueFrom: { secretKeyRef: { name: "iam-admin-pat", key: "pat", optional: true } } },
    ],
    terminationMessagePolicy: "FallbackToLogsOnError",
    resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "script", mountPath: "/script", readOnly: true }],
  };
  const pod = {
    restartPolicy: "Never",
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: "RuntimeDefault" } },
    containers: [container],
    volumes: [{ name: "script", configMap: { name } }],
  };
  const annotations = {
    // If the values allow registration, the hook gets the unknown type `none`, which Helm skips.
    "helm.sh/hook": `{{ if ${isRestricted} }}post-install,post-upgrade{{ else }}none{{ end }}`,
    "helm.sh/hook-delete-policy": "before-hook-creation,hook-succeeded",
  };
  const script = shellScript(new URL("./close-registration.sh", import.meta.url));
  return [
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { "close-registration.sh": script } },
    {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name, annotations },
      spec: { backoffLimit: 2, activeDeadlineSeconds: 600, template: { spec: pod } },
    },
  ];
}

export function closesRegistration(values: Values): boolean {
  return [values.extraManifests].flat().some((object) => valueAt(object, ["metadata", "name"]) === name);
}
