/**
 * A host name for the API of a downstream cluster: when capsule-proxy in the downstream cluster gets its load-balancer
 * address, the management cluster gets a route to it.
 * Source: github.com/projectsveltos/event-manager, v1.13.0: api/v1beta1/eventtrigger_types.go, examples/cross-clusters/,
 * controllers/eventtrigger_deployer.go (what is instantiated with the event: ConfigMaps with an annotation for it);
 * projectsveltos/libsveltos: api/v1beta1/eventsource_type.go (`resourceSelectors` with a Lua function `evaluate`);
 * github.com/projectcapsule/capsule-proxy, v0.13.1: charts/capsule-proxy/templates/service.yaml (port 9001);
 * cert-manager.io/docs/usage/ingress (the annotation; the certificate is kept in the Secret that `tls` names);
 * kubernetes.github.io/ingress-nginx/user-guide/tls (without a Secret the default certificate answers);
 * Kubernetes: a Service without selector has the endpoints of EndpointSlices with the label kubernetes.io/service-name.
 */

import type { KubernetesObject } from "../../../model/facts.ts";
import { onlyDownstream } from "../plan/object-names.ts";

const engineNamespace = "projectsveltos";
const name = "downstream-kube-api";
const port = 9001;

/**
 * Metadata of all objects of a route. Sveltos keeps the profile of an event when its cluster is deleted
 * (`removeEventTrigger`), so Kubernetes must delete them. The ID also updates that profile for a new cluster.
 */
const ofCluster = `namespace: {{ .Cluster.metadata.namespace }}
  ownerReferences:
    - apiVersion: cluster.x-k8s.io/v1beta2
      kind: Cluster
      name: {{ .Cluster.metadata.name }}
      uid: "{{ .Cluster.metadata.uid }}"`;

/** How external requests reach services of the management cluster. */
export interface Entry {
  kind: "Ingress" | "HTTPRoute" | "TLSRoute";
  /** Class of the Ingress, or Gateway of the route. */
  parent: { name: string; namespace?: string };
  /** ClusterIssuer for the certificate of the Ingress. @default none: the default certificate of its controller */
  issuer?: string;
}

/** Returns the objects for Sveltos. They create nothing until capsule-proxy has its address. */
export function kubeRoute(
  domain: string,
  entry: Entry,
  management: Readonly<Record<string, string>>,
): KubernetesObject[] {
  return [eventSource(), configMap(domain, entry), eventTrigger(management)];
}

function eventSource(): KubernetesObject {
  return {
    apiVersion: "lib.projectsveltos.io/v1beta1",
    kind: "EventSource",
    metadata: { name },
    spec: {
      collectResources: true,
      resourceSelectors: [
        {
          group: "",
          version: "v1",
          kind: "Service",
          namespace: "capsule-system",
          evaluate: [
            "function evaluate()",
            "  local hs = { matching = false, message = '' }",
            "  local status = obj.status and obj.status.loadBalancer",
            "  if obj.metadata.name == 'capsule-proxy' and status and status.ingress and #status.ingress > 0 then",
            "    hs.matching = true",
            "  end",
            "  return hs",
            "end",
            "",
          ].join("\n"),
        },
      ],
    },
  };
}

function eventTrigger(management: Readonly<Record<string, string>>): KubernetesObject {
  return {
    apiVersion: "lib.projectsveltos.io/v1beta1",
    kind: "EventTrigger",
    metadata: { name },
    spec: {
      sourceClusterSelector: { matchLabels: { capsule: "true" }, matchExpressions: [onlyDownstream] },
      destinationCluster: { ...management },
      eventSourceName: name,
      oneForEvent: true,
      syncMode: "Continuous",
      // The route is deleted with the label of its cluster.
      stopMatchingBehavior: "WithdrawPolicies",
      policyRefs: [{ kind: "ConfigMap", name, namespace: engineNamespace }],
    },
  };
}

/** Creates the template of the objects in the management cluster. Sveltos fills in the cluster and its Service. */
function configMap(domain: string, entry: Entry): KubernetesObject {
  const object = `kube-{{ .Cluster.metadata.name }}`;
  const host = `kube.{{ .Cluster.metadata.name }}.${domain}`;
  const objects = [
    `apiVersion: v1
kind: Service
metadata:
  name: ${object}
  ${ofCluster}
spec:
  ports:
    - name: https
      port: 443
      targetPort: ${port}
`,
    `apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: ${object}
  ${ofCluster}
  labels:
    kubernetes.io/service-name: ${object}
addressType: IPv4
ports:
  - name: https
    port: ${port}
    protocol: TCP
endpoints:
  - addresses:
      - "{{ dig "ip" "" (index .Resource.status.loadBalancer.ingress 0) }}"
`,
    { Ingress: ingress, HTTPRoute: route, TLSRoute: passthrough }[entry.kind](object, host, entry),
  ];
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    // The annotation for templates would fill in the values of the target cluster, which has no such Service.
    metadata: { name, namespace: engineNamespace, annotations: { "projectsveltos.io/instantiate": "ok" } },
    data: { "objects.yaml": objects.join("---\n") },
  };
}

/** Requests such as `kubectl logs --follow` have no time limit. */
function route(object: string, host: string, { parent }: Entry): string {
  return `${routeTo("HTTPRoute", object, host, parent)}    - backendRefs:
        - name: ${object}
          port: 443
      timeouts:
        request: 0s
`;
}

/** external-dns 0.21 cannot read this version of TLSRoute, so it gets the host name from the redirect. */
function passthrough(object: string, host: string, { parent }: Entry): string {
  return `${routeTo("TLSRoute", object, host, parent)}    - backendRefs:
        - name: ${object}
          port: 443
---
${routeTo("HTTPRoute", object, host, parent, 80)}    - filters:
        - type: RequestRedirect
          requestRedirect:
            scheme: https
`;
}

/** Returns a route up to its first rule. */
function routeTo(kind: string, object: string, host: string, parent: Entry["parent"], listener?: number): string {
  return `apiVersion: gateway.networking.k8s.io/v1
kind: ${kind}
metadata:
  name: ${object}
  ${ofCluster}
spec:
  parentRefs:
    - name: ${parent.name}
${parent.namespace ? `      namespace: ${parent.namespace}\n` : ""}${listener ? `      port: ${listener}\n` : ""}  hostnames:
    - "${host}"
  rules:
`;
}

/** By default, NGINX closes idle connections after a minute, and rejects objects of more than 1 MB. */
function ingress(object: string, host: string, { parent, issuer }: Entry): string {
  return `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ${object}
  ${ofCluster}
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
${issuer ? `    cert-manager.io/cluster-issuer: "${issuer}"\n` : ""}spec:
  ingressClassName: ${parent.name}
  tls:
    - hosts:
        - "${host}"
${issuer ? `      secretName: ${object}-tls\n` : ""}  rules:
    - host: "${host}"
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: ${object}
                port:
                  name: https
`;
}
