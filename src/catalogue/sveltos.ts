import { z } from "zod";
import { defineAddon, deployments } from "../addons/addon.ts";
import { inRange } from "../addons/charts/version-range.ts";
import { hasRemoteSchema } from "../addons/delivery/remote-schemas.ts";
import { managementCluster, managementNamespace } from "../addons/sveltos-cluster.ts";

const settings = z.strictObject({
  /** Sends anonymous usage data to the Sveltos project. @default false */
  telemetry: z.boolean().default(false),
  /** Runs the agents in the management cluster instead of the managed clusters. @default false */
  agentless: z.boolean().default(false),
});

export default defineAddon({
  description: "deploys add-ons to this cluster and its managed clusters, selected by labels",
  tested: "process",
  sources: [
    "https://github.com/projectsveltos/helm-charts, projectsveltos 1.13.0: values.yaml, templates/, crds/; 1.15.0: values.yaml",
    "https://github.com/projectsveltos/addon-controller, v1.14.0: api/v1beta1/, controllers/handlers_helm.go: a failed upgrade is retried as an upgrade",
    "https://github.com/projectsveltos/register-mgmt-cluster, main.go: SveltosCluster mgmt in the namespace mgmt",
    "https://projectsveltos.github.io/sveltos/: the namespace must be projectsveltos",
  ],
  chart: { repository: "https://projectsveltos.github.io/helm-charts", name: "projectsveltos", version: "1.18.4" },
  // Source: projectsveltos/addon-controller, v1.19.0: go.mod has Helm 4.3.3.
  breakingVersions: [
    {
      versions: ">=1.19",
      effect: "it cannot install or upgrade Zitadel, because the chart's schema refers to a URL",
      hint: "use Sveltos 1.18, or give Zitadel another delivery",
      when: (addons) => addons.some(({ chart, delivery }) => delivery === "sveltos" && chart && hasRemoteSchema(chart)),
    },
  ],
  // This warning covers downstream clusters, because `when` above only sees the add-ons of the cluster that runs
  // Sveltos.
  stepWarning: (from, to) =>
    inRange(from, "<1.19") && inRange(to, ">=1.19")
      ? "from 1.19 on, Sveltos rejects a chart whose schema refers to a URL, such as Zitadel's, also in downstream clusters"
      : undefined,
  namespace: { name: "projectsveltos", podSecurity: "baseline" },
  namespaceReason: "Orrery creates its objects there",
  settings,
  values: (_, { telemetry, agentless }) => ({
    agent: { managementCluster: agentless },
    telemetry: { disabled: !telemetry },
    // Replaces the default token with a service account token. The default token lasts five hours, and can only be
    // renewed while it is valid. It would not survive a longer outage or a restore of etcd.
    registerMgmtClusterJob: { registerMgmtCluster: { args: ["--labels=", "--service-account-token=true"] } },
    // These controllers are for hundreds of clusters, support bundles and language models.
    shardController: { enabled: false },
    techsupportController: { enabled: false },
    mcpServer: { enabled: false },
  }),
  // Create the namespace here, because the job of the chart that also creates it runs too late for the SveltosCluster.
  objects: (facts) => [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: managementNamespace } },
    managementCluster(facts),
  ],
  provides: () => ["delivery:sveltos", "crd:config.projectsveltos.io", "crd:lib.projectsveltos.io"],
  definitions: {
    "config.projectsveltos.io/v1beta1": {
      namespaced: ["ClusterConfiguration", "ClusterReport", "ClusterSummary", "Profile"],
      clusterWide: ["ClusterProfile", "ClusterPromotion"],
    },
    "lib.projectsveltos.io/v1beta1": {
      namespaced: `AccessRequest ClassifierReport ConfigurationBundle ConfigurationGroup EventReport HealthCheckReport
        ManagementClusterClassifierReport ReloaderReport ResourceSummary Set SveltosCluster`.split(/\s+/),
      clusterWide: `Classifier ClusterHealthCheck ClusterSet DebuggingConfiguration EventSource EventTrigger HealthCheck
        ManagementClusterClassifier Reloader RoleRequest SveltosLicense Techsupport`.split(/\s+/),
    },
  },
  workloads: () =>
    deployments(...`access-manager addon-controller classifier-manager event-manager hc-manager sc-manager`.split(" ")),
  directOnly: "it must run before it can deliver add-ons",
});
