/**
 * Values of the OpenBAO chart for the servers, and their configuration.
 * Source: github.com/openbao/openbao-helm, openbao-0.29.2: templates/_helpers.tpl (arguments pass through a shell,
 * configuration can be JSON); github.com/openbao/openbao, v2.6.2: website/content/docs/configuration/, command/server.go.
 */
import type { Values } from "../../addons/addon.ts";

export const openbaoNames = {
  name: "openbao",
  tlsSecret: "openbao-server-tls",
  setUpMap: "openbao-set-up",
  unsealSecret: "openbao-unseal",
  adminSecret: "openbao-admin",
} as const;

const { name, tlsSecret, setUpMap, unsealSecret, adminSecret } = openbaoNames;
const certificates = `/openbao/userconfig/${tlsSecret}`;

interface OpenbaoServer {
  replicas: number;
  /** Number of servers that run, which the values of the stack file can change. */
  servers: number;
  storageGiB: number;
  storageClass?: string | undefined;
  /** The servers unseal themselves, and one of them configures OpenBAO. */
  setsItselfUp: boolean;
  /** Creates a disruption budget that protects the quorum. */
  budget: boolean;
}

/** Security contexts for the pod security level `restricted`. */
export const openbaoPrivileges = {
  pod: {
    runAsNonRoot: true,
    runAsUser: 100,
    runAsGroup: 1000,
    fsGroup: 1000,
    seccompProfile: { type: "RuntimeDefault" },
  },
  container: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
};

export function openbaoServer(server: OpenbaoServer): Values {
  const { replicas, servers, storageGiB, storageClass, setsItselfUp, budget } = server;
  return {
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    priorityClassName: "system-cluster-critical",
    // A server that must be unsealed by hand is not restarted automatically.
    updateStrategyType: setsItselfUp ? "RollingUpdate" : "OnDelete",
    // A server reads its certificate when it starts; the add-on reloader restarts it, if the cluster has it.
    statefulSet: {
      ...(setsItselfUp ? { annotations: { "reloader.stakater.com/auto": "true" } } : {}),
      securityContext: openbaoPrivileges,
    },
    dataStorage: { enabled: true, size: `${storageGiB}Gi`, storageClass },
    extraVolumes: [
      { type: "secret", name: tlsSecret },
      ...(setsItselfUp ? [{ type: "configMap", name: setUpMap }] : []),
    ],
    extraEnvironmentVars: { BAO_CACERT: `${certificates}/ca.crt` },
    ...(setsItselfUp
      ? {
          extraSecretEnvironmentVars: [
            { envName: "BAO_UNSEAL_KEY", secretName: unsealSecret, secretKey: "key" },
            { envName: "BAO_ADMIN_PASSWORD", secretName: adminSecret, secretKey: "password" },
          ],
          extraArgs: setUpArgument(servers),
          // A server without data counts as ready, because the StatefulSet only starts the next server once this one is
          // ready.
          readinessProbe: { path: "/v1/sys/health?standbyok=true&uninitcode=204" },
        }
      : {}),
    ha: {
      enabled: true,
      replicas,
      disruptionBudget: { enabled: budget },
      // Uses the DNS name from the certificate. The chart's default contains the pod's IP address without brackets,
      // which is invalid for IPv6.
      apiAddr: `https://$(BAO_K8S_POD_NAME).${name}-internal:8200`,
      raft: { enabled: true, setNodeId: true, config: JSON.stringify(configuration(replicas, setsItselfUp), null, 2) },
    },
  };
}

/**
 * Returns a shell expression that passes the initialization requests of set-up.ts to one server, because several would
 * each create a separate Raft cluster. That server is the last to start, so that it can ask all the others first. If
 * one of them has data, it joins them instead, and while one doesn't answer, it waits. `-status` exits with 2 both for
 * a server without data and for an unreachable one, so only its output tells them apart. The shell of the container's
 * command line evaluates this.
 */
function setUpArgument(servers: number): string {
  const others = Array.from({ length: servers - 1 }, (_, index) => index).join(" ");
  const status = `BAO_CLIENT_TIMEOUT=5 BAO_MAX_RETRIES=0 bao operator init -status -tls-skip-verify -address=https://${name}-$n.${name}-internal:8200`;
  const ask = `known=1; for n in ${others}; do answer=$(${status}) && exit; echo "$answer" | grep -q "is not initialized" || known=0; done; test $known = 1`;
  const steps = [
    `test "$HOSTNAME" = ${name}-${servers - 1} || exit 0`,
    ...(servers > 1 ? [`until ${ask}; do sleep 2; done`] : []),
    `echo -config=/openbao/userconfig/${setUpMap}/set-up.json`,
  ];
  return `$(${steps.join("; ")})`;
}

function configuration(replicas: number, setsItselfUp: boolean): Record<string, unknown> {
  const peers = Array.from({ length: replicas }, (_, index) => ({
    leader_api_addr: `https://${name}-${index}.${name}-internal:8200`,
    leader_ca_cert_file: `${certificates}/ca.crt`,
  }));
  return {
    ui: true,
    listener: [
      {
        tcp: {
          address: "[::]:8200",
          cluster_address: "[::]:8201",
          tls_cert_file: `${certificates}/tls.crt`,
          tls_key_file: `${certificates}/tls.key`,
          telemetry: { unauthenticated_metrics_access: true },
        },
      },
    ],
    storage: [{ raft: { path: "/openbao/data", retry_join: peers } }],
    service_registration: [{ kubernetes: {} }],
    telemetry: { prometheus_retention_time: "30s", disable_hostname: true },
    audit: [{ file: { "to-stdout": { description: "standard output", options: { file_path: "stdout" } } } }],
    ...(setsItselfUp ? { seal: [{ static: { current_key_id: "1", current_key: "env://BAO_UNSEAL_KEY" } }] } : {}),
  };
}
