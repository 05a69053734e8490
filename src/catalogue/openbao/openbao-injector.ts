import type { z } from "zod";
import { type ClusterFacts, defineAddon, type KubernetesObject } from "../../addons/addon.ts";
import { imageOf } from "../../model/defaults/images.ts";
import { appRoleProblems, appRoleSettings, vaultUrlWarnings } from "./app-role.ts";
import { openbaoPrivileges } from "./server.ts";
import { clusterGrant, kubernetesLogin, tokenReviewers, vaultAuthority } from "./vault-login.ts";
import { requiredAgents } from "./webhook.ts";

const settings = appRoleSettings.pick({
  url: true,
  mount: true,
  namespace: true,
  authority: true,
  privateAuthority: true,
});
type Settings = z.output<typeof settings>;

const name = "openbao-injector";
const metadata = { name, namespace: name };
const labels = { "app.kubernetes.io/name": name };

export default defineAddon({
  description: "injects secrets and dynamic credentials from an OpenBAO or Vault outside the cluster into pods",
  tested: "pods",
  sources: [
    "https://github.com/openbao/openbao-helm, openbao-0.29.2: charts/openbao/templates/injector-*.yaml: it cannot read the server's authority from a Secret, so the entry has no chart",
    "https://github.com/hashicorp/vault-k8s, v1.7.2: subcommand/injector/flags.go, agent-inject/agent/annotations.go",
  ],
  namespace: { name, podSecurity: "restricted" },
  movable: true,
  settings,
  example: { url: "https://bao.example.net:8200" },
  warnings: (_, { url }) => vaultUrlWarnings("url", url),
  check: (_, chosen) => appRoleProblems(chosen, ""),
  objects: (facts, chosen) => [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    // The injector creates its own certificate, and writes the CA into its webhook's `caBundle`.
    ...clusterGrant(name, { kind: "ServiceAccount", ...metadata }, [
      { ...webhooks, verbs: ["get", "list", "watch"] },
      { ...webhooks, resourceNames: [name], verbs: ["patch"] },
    ]),
    // Agents log in with the service accounts of their pods.
    ...tokenReviewers(`${name}-agents`, {
      apiGroup: "rbac.authorization.k8s.io",
      kind: "Group",
      name: "system:serviceaccounts",
    }),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadata, annotations: { "pulumi.com/skipAwait": "true" } },
      spec: { selector: labels, ports: [{ name: "https", port: 443, targetPort: 8080 }] },
    },
    injector(facts, chosen),
    webhook,
  ],
  workloads: () => [],
  secrets: (_, { privateAuthority }) => (privateAuthority ? [vaultAuthority(name)] : []),
});

const webhooks = { apiGroups: ["admissionregistration.k8s.io"], resources: ["mutatingwebhookconfigurations"] };

const webhook: KubernetesObject = {
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "MutatingWebhookConfiguration",
  metadata: { name },
  webhooks: [
    {
      name: "vault.hashicorp.com",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      clientConfig: { service: { ...metadata, path: "/mutate" } },
      rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
      ...requiredAgents,
    },
  ],
};

function injector(facts: ClusterFacts, chosen: Settings): KubernetesObject {
  const { url, namespace, authority, privateAuthority, mount = kubernetesLogin.mountOf(facts.name) } = chosen;
  const secretKeyRef = { name: vaultAuthority(name).name, key: "ca.crt" };
  const variables = {
    LISTEN: ":8080",
    VAULT_ADDR: url,
    VAULT_AUTH_PATH: `auth/${mount}`,
    VAULT_IMAGE: imageOf("openbao", facts),
    ...(namespace ? { VAULT_NAMESPACE: namespace } : {}),
    ...(authority ? { VAULT_CACERT_BYTES: authority } : {}),
    TLS_AUTO: name,
    TLS_AUTO_HOSTS: `${name}.${name}.svc`,
    // REVOKE_ON_SHUTDOWN does not work: its hook needs /bin/vault and the home folder of Vault's image.
  };
  const container = {
    name: "injector",
    image: imageOf("vault-k8s", facts),
    args: ["agent-inject"],
    env: [
      ...Object.entries(variables).map(([key, value]) => ({ name: `AGENT_INJECT_${key}`, value })),
      ...(privateAuthority ? [{ name: "AGENT_INJECT_VAULT_CACERT_BYTES", valueFrom: { secretKeyRef } }] : []),
    ],
    readinessProbe: { httpGet: { path: "/health/ready", port: 8080, scheme: "HTTPS" } },
    resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "256Mi" } },
    securityContext: openbaoPrivileges.container,
  };
  const spec = {
    serviceAccountName: name,
    priorityClassName: "system-cluster-critical",
    securityContext: openbaoPrivileges.pod,
    containers: [container],
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { ...metadata, annotations: { "reloader.stakater.com/auto": "true" } },
    // Two pods would overwrite each other's `caBundle` in the webhook.
    spec: {
      strategy: { type: "Recreate" },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  };
}
