import assert from "node:assert/strict";
import { parse, parseAllDocuments, stringify } from "yaml";
import { connection } from "../../../src/features/downstream/resources/registration.ts";
import { execute, hasFunctions } from "../../../src/lab/kubernetes/crossplane/functions.ts";
import type { KubernetesObject } from "../../../src/model/facts.ts";
import { plan, specOf } from "../../unit/features/downstream/plan/tenant-plan.ts";

function requireGo(this: Mocha.Context): void {
  if (!hasFunctions()) this.skip();
}

describe("services of tenants", () => {
  before(requireGo);

  it("name an application of the catalogue", () => {
    const { interfaces } = plan();
    const names = /"enum":\[([^\]]*)\]/.exec(
      JSON.stringify(specOf(interfaces, "platformservices.platform.orrery")),
    )?.[1];
    assert.match(names ?? "", /"reloader"/);
    assert.doesNotMatch(names ?? "", /cilium|minio|spegel/);
    const [step] = specOf(interfaces, "platformservices").pipeline as { input: { inline: { template: string } } }[];
    const spec = { application: "reloader", clusters: {}, values: { reloader: { enableHA: false } } };
    const observed = { composite: { resource: { metadata: { name: "one", namespace: "lab" }, spec } } };
    const [chart] = parse(execute(step?.input.inline.template ?? "", ["missingkey=error"], { observed })).spec
      .helmCharts;
    assert.deepEqual([chart.chartName, chart.releaseNamespace], [`${chart.repositoryName}/reloader`, "reloader"]);
    const { enableHA, reloadStrategy } = parse(chart.values).reloader;
    assert.deepEqual([enableHA, reloadStrategy], [false, "annotations"]);
  });

  /** Returns the specifications of the profiles for a service in the cluster `lab`. */
  function profilesFor(application: string) {
    const { interfaces } = plan({ domain: "example.net" });
    assert.match(JSON.stringify(specOf(interfaces, "platformservices.platform.orrery")), RegExp(`"${application}"`));
    const [step] = specOf(interfaces, "platformservices").pipeline as { input: { inline: { template: string } } }[];
    const spec = { application, clusters: {}, values: {} };
    const observed = { composite: { resource: { metadata: { name: "one", namespace: "lab" }, spec } } };
    const text = execute(step?.input.inline.template ?? "", ["missingkey=error"], { observed });
    // Sveltos would evaluate braces.
    assert.doesNotMatch(text, /stand-in|\{\{/);
    return parseAllDocuments(text).map((document) => document.toJS().spec);
  }

  it("name Prometheus, which has a volume, and needs no Secret or privileged pod", () => {
    const [{ helmCharts }, ...others] = profilesFor("prometheus");
    assert.deepEqual([helmCharts[0].chartName, others], [`${helmCharts[0].repositoryName}/kube-prometheus-stack`, []]);
    const { grafana, nodeExporter, prometheus } = parse(helmCharts[0].values);
    const { externalLabels, storageSpec } = prometheus.prometheusSpec;
    assert.deepEqual(
      [grafana.admin.existingSecret, nodeExporter, externalLabels, Object.keys(storageSpec)],
      ["", { enabled: false }, { cluster: "lab" }, ["volumeClaimTemplate"]],
    );
  });

  it("name Zitadel, which gets its Secrets, its database and an operator that stays", () => {
    const [service, operator] = profilesFor("zitadel");
    const { zitadel, extraManifests, cleanupJob } = parse(service.helmCharts[0].values);
    assert.deepEqual(cleanupJob, { enabled: false });
    assert.equal(zitadel.configmapConfig.ExternalDomain, "auth.lab.example.net");
    assert.deepEqual(
      extraManifests.map(({ kind, metadata }: KubernetesObject) => `${kind} ${metadata.name}`),
      [
        `Secret ${zitadel.masterkeySecretName}`,
        "Secret zitadel-admin",
        "Cluster zitadel-database",
        ...["ConfigMap", "Job"].map(
          (kind) => `${kind} {{ include "zitadel.fullname" . | trunc 44 }}-close-registration`,
        ),
      ],
    );
    assert.deepEqual(extraManifests[0].stringData, { masterkey: "{{ randAlphaNum 28 }}-aA1" });
    assert.deepEqual(
      [operator.helmCharts[0].releaseName, operator.stopMatchingBehavior, service.stopMatchingBehavior],
      ["cloudnative-pg", "LeavePolicies", undefined],
    );
  });
});

describe("registration of downstream clusters with Argo CD", () => {
  before(requireGo);

  const server = "https://10.10.40.16:6443";
  const kubeconfig = stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "media", cluster: { server, "certificate-authority-data": "Y2E=" } }],
    users: [{ name: "admin", user: { "client-certificate-data": "Y2VydA==", "client-key-data": "a2V5" } }],
    contexts: [{ name: "admin@media", context: { cluster: "media", user: "admin" } }],
    "current-context": "admin@media",
  });

  /** Evaluates a template with the functions that external-secrets supports. */
  const evaluated = (template: string) => execute(template, [], { kubeconfig });

  it("converts a kubeconfig to Argo CD's format", () => {
    assert.equal(evaluated(connection.server), server);
    assert.deepEqual(JSON.parse(evaluated(connection.config)), {
      tlsClientConfig: { caData: "Y2E=", certData: "Y2VydA==", keyData: "a2V5" },
    });
  });
});
