/**
 * Readiness rules for those custom resources of Orrery's add-ons that need more than the condition `Ready`. Pure
 * functions.
 */
import { valueAt } from "../../../config/schema-tree.ts";
import { groupOf } from "../../../model/facts.ts";
import type { CephCluster } from "../../clients/custom-objects.ts";
import { errorCodes, isReportDisabled, outageCodes } from "../storage/ceph-report.ts";
import { conditionOf, failed, pending, type Unready, unread, wordsOf } from "./conditions.ts";
import { ofGateway, ofPolicy, ofRoute } from "./gateway-status.ts";
import type { SeenObject } from "./types.ts";

type Rule = (object: SeenObject) => Unready | undefined;

/** The patterns match `<group> <kind>`. */
const rules: [RegExp, Rule][] = [
  [/^apiregistration\.k8s\.io APIService$/, (object) => unmet(object, "Available")],
  [/^gateway\.networking\.k8s\.io Gateway(Class)?$/, ofGateway],
  [/^gateway\.networking\.k8s\.io \w+Route$/, ofRoute],
  [/^gateway\.envoyproxy\.io \w+Policy$/, ofPolicy],
  [/^cert-manager\.io (Certificate|(Cluster)?Issuer)$/, (object) => issuing(object) ?? lacks(object, "Ready")],
  // Source: github.com/cert-manager/trust-manager: pkg/bundle/bundle.go.
  [/^trust\.cert-manager\.io Bundle$/, (object) => unmet(object, "Synced") ?? lacks(object, "Synced")],
  [/^external-secrets\.io ((Cluster)?SecretStore|(External|Push)Secret)$/, (object) => lacks(object, "Ready")],
  [/^external-secrets\.io ClusterExternalSecret$/, ofClusterSecret],
  // Check `Installed` first: a package's previous version stays healthy while the next one cannot be installed.
  [/^pkg\.crossplane\.io (Provider|Function)$/, (object) => unmet(object, "Installed") ?? lacks(object, "Healthy")],
  [/^operator\.cluster\.x-k8s\.io \w+Provider$/, ofProvider],
  [/^postgresql\.cnpg\.io Cluster$/, ofDatabase],
  [/^monitoring\.coreos\.com (Prometheus|Alertmanager)$/, (object) => unmet(object, "Reconciled", "Available")],
  [/^cilium\.io /, ofCilium],
  [/^ceph\.rook\.io CephCluster$/, ofCeph],
  [/^ceph\.rook\.io CephBlockPool$/, ofRook],
  [/^longhorn\.io Volume$/, ofLonghorn],
  [/^longhorn\.io BackupTarget$/, ofBackupTarget],
  // Source: github.com/perfectra1n/volsync: kopiamaintenance_controller.go.
  [/^volsync\.backube KopiaMaintenance$/, (object) => unmet(object, "MaintenanceHealthy")],
  [/^lib\.projectsveltos\.io SveltosCluster$/, ofSveltos],
  [/^talos\.dev ServiceAccount$/, ofTalos],
];

/** Applies the readiness rule of an object's controller; undefined if only the usual conditions are left to check. */
export function controllerProblem(object: SeenObject): Unready | undefined {
  const type = `${groupOf(object.apiVersion)} ${object.kind}`;
  return rules.find(([pattern]) => pattern.test(type))?.[1](object);
}

/** Returns the first of these conditions that exists and is not true. */
function unmet(object: SeenObject, ...types: string[]): Unready | undefined {
  const found = types.map((type) => conditionOf(object, type)).find((each) => each && each.status !== "True");
  // `NoPodReady` only counts as pending, because the pods themselves show whether they are starting or have failed.
  const isWaiting = found?.status !== "False" || /^(WaitingFor|NoPodReady)/.test(found.reason ?? "");
  return found && (isWaiting ? pending(wordsOf(found), found.lastTransitionTime) : failed(wordsOf(found)));
}

function lacks(object: SeenObject, type: string): Unready | undefined {
  return conditionOf(object, type) ? undefined : unread(object);
}

function textAt({ status }: SeenObject, ...path: PropertyKey[]): string {
  return String(valueAt(status, path) ?? "");
}

/**
 * Treats a Certificate that is being issued as pending, unless it has expired. A valid one stays ready in a renewal.
 */
function issuing(object: SeenObject): Unready | undefined {
  const unready = conditionOf(object, "Ready", "False");
  return unready && unready.reason !== "Expired" && conditionOf(object, "Issuing", "True")
    ? pending(wordsOf(unready), unready.lastTransitionTime)
    : undefined;
}

/** Source: github.com/external-secrets/external-secrets, v2.15.0: apis/externalsecrets/v1/clusterexternalsecret_types.go. */
function ofClusterSecret(secret: SeenObject): Unready | undefined {
  const [namespace, reason] = ["namespace", "reason"].map((field) => textAt(secret, "failedNamespaces", 0, field));
  return namespace ? failed(`namespace ${namespace}: ${wordsOf({ reason })}`) : undefined;
}

/**
 * Judges a Cluster API provider by its installed version first, because `ProviderInstalled` stays false after one
 * failed download, even if the next attempt has succeeded.
 * Source: sigs.k8s.io/cluster-api-operator, v0.28.0.
 */
function ofProvider(provider: SeenObject): Unready | undefined {
  const installed = textAt(provider, "installedVersion");
  const isInstalled = installed !== "" && installed === (valueAt(provider, ["spec", "version"]) ?? installed);
  if (isInstalled) return undefined;
  return unmet(provider, "PreflightCheckPassed", "ProviderInstalled", "ProviderUpgraded") ?? lacks(provider, "Ready");
}

/**
 * Explains an unready database by its phase, because `Ready` only says "Cluster Is Not Ready".
 * Source: github.com/cloudnative-pg/cloudnative-pg: api/v1/cluster_types.go.
 */
function ofDatabase(database: SeenObject): Unready | undefined {
  const phase = database.status?.phase;
  const unready = conditionOf(database, "Ready", "False");
  if (!phase || !unready) return undefined;
  const isActive = /^(Setting up|Creating|Upgrading|Applying|Promoting)|in progress$|being restarted/.test(phase);
  const words = wordsOf({ reason: phase, message: textAt(database, "phaseReason") });
  return isActive ? pending(words, unready.lastTransitionTime) : failed(words);
}

/** Except for `Valid` of a network policy, a condition of Cilium is true if something is wrong. */
function ofCilium(object: SeenObject): Unready | undefined {
  const fault = object.status?.conditions?.find(
    ({ type, status }) =>
      status === "True" && /^(cilium\.io\/(PoolConflict|Conflicting|Missing)|io\.cilium\/bad-)/.test(type),
  );
  return fault ? failed(wordsOf({ ...fault, reason: fault.type })) : unmet(object, "Valid");
}

/** Reports Ceph's errors, and the warnings that mean an outage. A small cluster can have other warnings permanently. */
function ofCeph(object: SeenObject): Unready | undefined {
  const cluster = object as CephCluster;
  if (isReportDisabled(cluster)) return ofRook(object);
  if (!cluster.status?.ceph?.health) return ofRook(object) ?? pending("Rook has not reported the health of Ceph");
  const errors = [...new Set([...errorCodes(cluster), ...outageCodes(cluster)])].map((reason) =>
    wordsOf({ reason, message: textAt(object, "ceph", "details", reason, "message") }),
  );
  return errors.length > 0 ? failed(`Ceph reports ${errors.join("; ")}`) : ofRook(object);
}

function ofRook(object: SeenObject): Unready | undefined {
  const reason = object.status?.phase;
  return reason === "Failure" ? failed(wordsOf({ reason, message: textAt(object, "message") })) : undefined;
}

/** Only reports a `faulted` volume, because a `degraded` one still works. */
function ofLonghorn(volume: SeenObject): Unready | undefined {
  if (textAt(volume, "robustness") !== "faulted") return undefined;
  const [namespace, claim] = ["namespace", "pvcName"].map((field) => textAt(volume, "kubernetesStatus", field));
  return failed(`faulted: ${claim ? `PVC ${namespace}/${claim}` : "it"} has no working replica`);
}

/**
 * Ignores a target without a URL, because Longhorn also reports its unconfigured default target as unavailable.
 * Source: github.com/longhorn/longhorn-manager, v1.13.1: controller/backup_target_controller.go.
 */
function ofBackupTarget(target: SeenObject): Unready | undefined {
  const fault = valueAt(target, ["spec", "backupTargetURL"]) ? conditionOf(target, "Unavailable", "True") : undefined;
  return fault && failed(`Longhorn cannot store backups there: ${wordsOf({ message: fault.message })}`);
}

/** Source: github.com/projectsveltos/libsveltos: api/v1beta1/sveltoscluster_type.go. */
function ofSveltos(cluster: SeenObject): Unready | undefined {
  if (textAt(cluster, "connectionStatus") !== "Down") return undefined;
  return failed(wordsOf({ reason: "its connection is down", message: textAt(cluster, "failureMessage") }));
}

/** Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/kubeaccess. */
function ofTalos(account: SeenObject): Unready | undefined {
  const reason = textAt(account, "failureReason");
  return reason ? failed(reason) : undefined;
}
