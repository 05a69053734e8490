/**
 * Warns about edits of Talos' bootstrap manifests, which have no effect because Talos only creates missing objects. The
 * warning comes with the edit: a later comparison with the cluster is impossible, because other tools often take these
 * objects over.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/k8s/manifest_apply.go.
 */
import { isDeepStrictEqual } from "node:util";
import { cli } from "../../config/command-name.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { versionsIn } from "../observed/configured-versions.ts";

const ofComponents = ["cluster.coreDNS.image", "cluster.proxy.mode", "cluster.proxy.extraArgs"];

/**
 * Warns that Talos does not update the objects of a changed manifest.
 * Returns undefined if the change only adds or removes manifests, or if an upgrade of Kubernetes applies it.
 */
export function changedManifestsWarning(node: GateNode, running: string, next: string): string | undefined {
  const { kubernetes } = versionsIn(next);
  if (node.role === "worker" || versionsIn(running).kubernetes !== kubernetes) return undefined;
  const [before, after] = [mainDocumentOf(running), mainDocumentOf(next)];
  const onlyIn = (main: unknown, other: unknown, key: string) =>
    listAt(main, key).filter((entry) => !listAt(other, key).some((each) => isDeepStrictEqual(each, entry)));
  const isReplaced = (key: string): boolean =>
    onlyIn(before, after, key).some((old) => onlyIn(after, before, key).some(({ name }) => name === old.name));
  const changed = [
    ...["cluster.inlineManifests", "cluster.extraManifests"].filter(isReplaced),
    ...ofComponents.filter((key) => !isDeepStrictEqual(settingAt(before, key), settingAt(after, key))),
  ];
  if (changed.length === 0) return undefined;
  return (
    `the change of ${changed.join(", ")} reaches no existing object, because Talos only creates missing ones; ` +
    `after \`up\`, run \`${cli("talosctl")} -n <address of a control plane> upgrade-k8s --to ${kubernetes?.replace(/^v/, "")} --manifests-no-prune\`; ` +
    "only omit that flag if talosctl rejects it, because it keeps the objects of removed manifests, including namespaces and their PVCs"
  );
}
