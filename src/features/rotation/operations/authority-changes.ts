/**
 * The machine configuration of a node in each step of a rotation.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/rotate/pki.
 */
import { type Document, isMap } from "yaml";
import { type Section, sections } from "../../../operations/certificates/issuer.ts";
import type { Api, Authority, Step } from "../../../operations/certificates/rotation-record.ts";
import { editedConfiguration, type FindDocument } from "../../../operations/configuration/edited-configuration.ts";
import { mainDocumentOf } from "../../../talos/config/configuration-diff.ts";
import { settingAt } from "../../../talos/config/patches/stack-patches.ts";

export interface Change {
  api: Api;
  old: Authority;
  next: Authority;
}

/**
 * Disables the controller that writes the ConfigMap `kube-root-ca.crt`. Talos gives it the issuing authority alone, and
 * adds this value to its own list of controllers.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/k8s/control_plane_static_pod.go.
 */
const noPublisher = "-root-ca-certificate-publisher-controller";

export function roleIn(configuration: string): "controlplane" | "worker" {
  return (mainDocumentOf(configuration).machine as Section | undefined)?.type === "worker" ? "worker" : "controlplane";
}

/**
 * Returns a configuration as it must be after a step. The result does not depend on the steps that it has been through.
 * Other accepted authorities stay. After the last step, the text is the one that Talos generates with the new
 * authority, which an import compares.
 */
export function configurationAfter(step: Exclude<Step, "restart">, text: string, change: Change): string {
  const { api, old, next } = change;
  const isControlPlane = roleIn(text) === "controlplane";
  const [{ crt, key }, other] = step === "accept" ? [old, next] : [next, old];
  const { acceptedCAs = [] } = mainDocumentOf(text)[sections[api]] as Section;
  const own = acceptedCAs.map((each) => each.crt).filter((each) => each !== old.crt && each !== next.crt);
  const trust = { crt, key: isControlPlane ? key : undefined, accepted: step === "drop" ? own : [...own, other.crt] };
  return editedConfiguration(text, (main, find) => {
    const document = api === "kubernetes" ? find("KubeAPIServerCAConfig") : undefined;
    if (document) setInDocument(document, trust);
    else setInMain(main, sections[api], trust);
    if (api === "kubernetes" && isControlPlane) setPublisher(main, find, step === "drop");
  });
}

/** Authorities of a node, in base64. */
interface Trust {
  crt: string;
  /** Undefined for a worker. */
  key?: string;
  accepted: string[];
}

function setInMain(main: Document, section: string, { crt, key, accepted }: Trust): void {
  main.setIn([section, "ca", "crt"], crt);
  if (key !== undefined) main.setIn([section, "ca", "key"], key);
  setList(
    main,
    [section, "acceptedCAs"],
    accepted.map((each) => ({ crt: each })),
  );
}

/** The document has PEM. A worker lists the issuing authority as the first accepted one. */
function setInDocument(document: Document, { crt, key, accepted }: Trust): void {
  const pem = (text: string) => Buffer.from(text, "base64").toString();
  if (key !== undefined) document.set("issuingCA", { cert: pem(crt), key: pem(key) });
  setList(document, ["acceptedCAs"], (key === undefined ? [crt, ...accepted] : accepted).map(pem));
}

function setList(document: Document, path: string[], entries: unknown[]): void {
  if (entries.length > 0) document.setIn(path, entries);
  else document.deleteIn(path);
}

function setPublisher(main: Document, find: FindDocument, isEnabled: boolean): void {
  const document = find("KubeControllerManagerConfig") ?? main;
  const flags = document === main ? ["cluster", "controllerManager", "extraArgs"] : ["extraArgs"];
  const path = [...flags, "controllers"];
  // Since Talos 1.13, a flag can have a list of values.
  const before = settingAt(document.toJS(), path) as string | string[] | undefined;
  const own = [before ?? []].flat().flatMap((value) => value.split(",").filter((name) => name !== noPublisher));
  // The first entry for a controller decides.
  const controllers = isEnabled ? own : [noPublisher, ...own];
  if (controllers.length > 0) {
    document.setIn(path, Array.isArray(before) ? controllers : controllers.join(","));
  } else if (before !== undefined) {
    document.deleteIn(path);
    const others = document.getIn(flags);
    if (isMap(others) && others.items.length === 0) document.deleteIn(flags);
  }
}
