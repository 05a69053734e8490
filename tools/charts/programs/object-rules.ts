/** Finds objects that the Kubernetes API accepts, but with which a program fails. */
import type { Bag } from "../../../src/addons/charts/chart-files.ts";
import { definitionsTimeoutSeconds } from "../../../src/operations/addons/definitions.ts";
import { bag, list, nameOf, templateOf } from "../pods.ts";

export function objectProblems(objects: readonly Bag[]): string[] {
  return [...scrapeProblems(objects), ...objects.flatMap(injectorProblems), ...definitionProblems(objects)];
}

/**
 * Operators from Kubebuilder's template require a token for metrics over HTTPS. VolSync has a flag that disables this.
 * Source: github.com/backube/volsync, v0.16.0: cmd/main.go (`FilterProvider`).
 */
function scrapeProblems(objects: readonly Bag[]): string[] {
  const servers = objects.filter((workload) =>
    list(templateOf(workload).spec.containers)
      .map(({ args }) => String(args))
      .some((args) => args.includes("--metrics-bind-address") && !args.includes("--metrics-require-rbac=false")),
  );
  return objects
    .filter(scrapesAnonymously)
    .flatMap((monitor) =>
      servers
        .filter((server) => podSelectorsOf(monitor, objects).some((labels) => hasLabels(templateOf(server), labels)))
        .map((server) => `${nameOf(monitor)} sends no token, so ${nameOf(server)} responds with 401`),
    );
}

function scrapesAnonymously({ kind, spec }: Bag): boolean {
  if (kind !== "ServiceMonitor" && kind !== "PodMonitor") return false;
  return list(bag(spec).endpoints ?? bag(spec).podMetricsEndpoints).some(
    (each) => each.scheme === "https" && !(each.authorization || each.bearerTokenFile || each.bearerTokenSecret),
  );
}

function podSelectorsOf({ kind, spec }: Bag, objects: readonly Bag[]): unknown[] {
  const { matchLabels } = bag(bag(spec).selector);
  if (kind === "PodMonitor") return [matchLabels];
  const services = objects.filter((each) => each.kind === "Service" && hasLabels(each, matchLabels));
  return services.flatMap((service) => bag(service.spec).selector ?? []);
}

function hasLabels({ metadata }: { metadata?: unknown }, labels: unknown): boolean {
  return Object.entries(bag(labels)).every(([key, value]) => bag(bag(metadata).labels)[key] === value);
}

/**
 * Source: github.com/hashicorp/vault-k8s, v1.7.2: agent-inject/agent/container_sidecar.go (`createLifecycle`), config.go
 * (`TokenFile`); github.com/openbao/openbao: Dockerfile.
 */
function injectorProblems(workload: Bag): string[] {
  return list(templateOf(workload).spec.containers).flatMap(({ image, env }) => {
    const setting = (key: string): string =>
      String(list(env).find(({ name }) => name === `AGENT_INJECT_${key}`)?.value);
    const agent = setting("VAULT_IMAGE");
    const hasHook = String(image).includes("vault-k8s") && setting("REVOKE_ON_SHUTDOWN") === "true";
    if (!hasHook || !agent.includes("openbao")) return [];
    return `${nameOf(workload)} adds a shutdown hook that needs /bin/vault and the home folder /home/vault, which fails in ${agent}`;
  });
}

/** An estimate: a busy API server needed more than a minute for Envoy Gateway's definitions, about one megabyte of JSON. */
const secondsPerMegabyte = 60;

/** Counts all definitions, because the output of Helm does not show which of them `up` applies itself. */
function definitionProblems(objects: readonly Bag[]): string[] {
  const megabytes = JSON.stringify(objects.filter(({ kind }) => kind === "CustomResourceDefinition")).length / 1e6;
  if (megabytes * secondsPerMegabyte <= definitionsTimeoutSeconds) return [];
  return [
    `${megabytes.toFixed(1)} MB of definitions can take a busy API server longer than the timeout of ${definitionsTimeoutSeconds} seconds`,
  ];
}
