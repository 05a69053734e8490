/**
 * The machine configuration of a node in each step of a rotation.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/rotate/pki.
 */
import { type Document, isMap } from "yaml";
import { mainDocumentOf } from "../configuration/configuration-diff.ts";
import { editedConfiguration } from "../configuration/edited-configuration.ts";
import type { Api, Authority, Step } from "./record.ts";

export interface Change {
  api: Api;
  old: Authority;
  next: Authority;
}

interface Section {
  type?: string;
  ca?: Partial<Authority>;
  acceptedCAs?: { crt: string }[];
}

const sections = { talos: "machine", kubernetes: "cluster" } as const;

/**
 * Disables the controller that writes the ConfigMap `kube-root-ca.crt`. Talos gives it the issuing authority alone, and
 * adds this value to its own list of controllers.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/k8s/control_plane_static_pod.go.
 */
const noPublisher = "-root-ca-certificate-publisher-controller";

export function roleIn(configuration: string): "controlplane" | "worker" {
  return (mainDocumentOf(configuration).machine as Section | undefined)?.type === "worker" ? "worker" : "controlplane";
}

/** Returns the certificate of the authority that issues the certificates of an API. */
export function issuerIn(configuration: string, api: Api): string | undefined {
  return (mainDocumentOf(configuration)[sections[api]] as Section | undefined)?.ca?.crt;
}

/**
 * Returns a configuration as it must be after a step. The result does not depend on the steps that it has been through.
 * Other accepted authorities stay. After the last step, the text is the one that the provider generates with the new
 * authority, which an import compares.
 */
export function configurationAfter(step: Exclude<Step, "restart">, text: string, change: Change): string {
  return editedConfiguration(text, (main) => editFor(step, main, text, change));
}

function editFor(step: Exclude<Step, "restart">, main: Document, text: string, { api, old, next }: Change): void {
  const section = sections[api];
  const isControlPlane = roleIn(text) === "controlplane";
  const [issuer, other] = step === "accept" ? [old, next] : [next, old];
  main.setIn([section, "ca", "crt"], issuer.crt);
  if (isControlPlane) main.setIn([section, "ca", "key"], issuer.key);

  const { acceptedCAs } = mainDocumentOf(text)[section] as Section;
  const own = (acceptedCAs ?? []).filter(({ crt }) => crt !== old.crt && crt !== next.crt);
  const accepted = step === "drop" ? own : [...own, { crt: other.crt }];
  if (accepted.length > 0) main.setIn([section, "acceptedCAs"], accepted);
  else main.deleteIn([section, "acceptedCAs"]);

  if (api === "kubernetes" && isControlPlane) setPublisher(main, step === "drop");
}

function setPublisher(main: Document, isEnabled: boolean): void {
  const flags = ["cluster", "controllerManager", "extraArgs"];
  const path = [...flags, "controllers"];
  // Since Talos 1.13, a flag can have a list of values.
  const before: string | string[] | undefined = main.toJS().cluster?.controllerManager?.extraArgs?.controllers;
  const own = [before ?? []].flat().flatMap((value) => value.split(",").filter((name) => name !== noPublisher));
  // The first entry for a controller decides.
  const controllers = isEnabled ? own : [noPublisher, ...own];
  if (controllers.length > 0) {
    main.setIn(path, Array.isArray(before) ? controllers : controllers.join(","));
  } else if (before !== undefined) {
    main.deleteIn(path);
    const others = main.getIn(flags);
    if (isMap(others) && others.items.length === 0) main.deleteIn(flags);
  }
}
