import { z } from "zod";
import { untrustedNamesProblem } from "../../addons/acme.ts";
import { defineAddon } from "../../addons/addon.ts";
import { issuerNeed } from "../../addons/common-needs.ts";
import { agentAuthority, agentCertificate, agentNamespace, reloadAnnotation, reloaderNeed } from "./agents.ts";

const settings = z.strictObject({
  /** Host name of the add-on argocd-agent-principal in another cluster. */
  principal: z.string().min(1),
  /** Port of the principal. @default 443 */
  port: z.number().int().min(1).max(65535).default(443),
  /**
   * Source of the applications: `managed` applications come from the principal, `autonomous` ones from the Argo CD of
   * this cluster; the principal shows both. For `managed`, create a namespace with this cluster's name next to the
   * principal, and an AppProject that lists it in `sourceNamespaces` and `destinations`. That project overwrites one of
   * the same name in this cluster. @default managed
   */
  mode: z.enum(["managed", "autonomous"]).default("managed"),
  /** cert-manager ClusterIssuer whose CA the principal trusts. @default vault */
  issuer: z.string().min(1).default("vault"),
});

const name = "argocd-agent";
const clientSecret = "argocd-agent-client-tls";

export default defineAddon({
  description: "connects this cluster's Argo CD to a principal in another cluster; needs outgoing connections only",
  tested: "process",
  sources: [
    "https://github.com/argoproj-labs/argocd-agent, acb60cd (chart 0.2.6, v0.8.1): install/helm-repo/argocd-agent-agent: values.yaml, templates/",
    "https://github.com/argoproj-labs/argocd-agent, acb60cd: docs/configuration/tls-certificates.md, authentication.md, cmd/argocd-agent/agent.go",
    "https://github.com/argoproj-labs/argocd-agent/issues/1097: chart in oci://ghcr.io/argoproj-labs/argocd-agent",
  ],
  chart: { repository: "oci://ghcr.io/argoproj-labs/argocd-agent", name: "argocd-agent-agent", version: "0.2.6" },
  namespace: { name: agentNamespace },
  namespaceReason: "Orrery creates its objects there",
  settings,
  example: { principal: "argocd-agent.sol.example.net" },
  check: (_, { issuer }) => untrustedNamesProblem(issuer, "the cluster's name at the principal"),
  values: (_, { principal, port, mode }) => ({
    fullnameOverride: name,
    agentMode: mode,
    server: principal,
    serverPort: String(port),
    auth: "mtls:any",
    tlsSecretName: clientSecret,
    tlsRootCASecretName: agentAuthority.name,
    deploymentAnnotations: {
      ...reloadAnnotation(clientSecret),
      // Also restart the agent when this ConfigMap of the chart changes, because it has the address and the mode as
      // environment variables.
      "configmap.reloader.stakater.com/reload": `${name}-params`,
    },
    priorityClassName: "system-cluster-critical",
    resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } },
  }),
  objectsBefore: ({ name: cluster }, { issuer }) => [
    agentCertificate(clientSecret, issuer, cluster, { usages: ["client auth"] }),
  ],
  needs: (_, { issuer }) => [
    { capability: "crd:cert-manager.io" },
    issuerNeed(issuer, "issuer"),
    reloaderNeed,
    { capability: "crd:argoproj.io" },
  ],
  secrets: () => [agentAuthority],
});
