/**
 * A CNI for nodes on which Cilium does not run, because a node without one is never ready. It uses plugins of Talos' image, and
 * does not connect pods across nodes.
 */
import { containerdFile } from "../../../../src/talos/config/containerd.ts";

/** Talos creates files only below /var, and /etc/cni is empty after each boot; from Talos 1.14 on, also in a container. */
const folder = "/var/cni/net.d";

/** Talos ignores addresses in the pods' range. */
const bridge = { type: "bridge", ipam: { type: "host-local", subnet: "10.102.255.0/24" } };

const file = (path: string, content: string) => ({ path, op: "create", permissions: 0o600, content });

/**
 * Returns a patch for the stack file.
 * @param isRouted whether pods reach Services and other machines
 */
export function localCniPatch(isRouted: boolean): object {
  const plugin = { ...bridge, isDefaultGateway: isRouted, ipMasq: isRouted, hairpinMode: isRouted };
  const files = [
    file(`${folder}/10-test.conflist`, JSON.stringify({ cniVersion: "1.0.0", name: "test", plugins: [plugin] })),
    file(containerdFile, `[plugins."io.containerd.cri.v1.runtime".cni]\nconf_dir = "${folder}"\n`),
  ];
  return { machine: { files } };
}
