/**
 * A CNI for VMs on which Cilium does not run, because a node without one is never ready. It uses plugins of Talos' image, and
 * does not connect pods across nodes. ../docker.sh copies the same network into its containers.
 */
import { containerdFile } from "../../../machines/config/containerd.ts";

/** Talos creates files only below /var, and /etc/cni is empty after each boot. */
const folder = "/var/cni/net.d";

/** Talos ignores addresses in the pods' range. */
const network = {
  cniVersion: "1.0.0",
  name: "test",
  plugins: [{ type: "bridge", ipam: { type: "host-local", subnet: "10.102.255.0/24" } }],
};

const file = (path: string, content: string) => ({ path, op: "create", permissions: 0o600, content });

/** A patch for the stack file. */
export const localCniPatch = {
  machine: {
    files: [
      file(`${folder}/10-test.conflist`, JSON.stringify(network)),
      file(containerdFile, `[plugins."io.containerd.cri.v1.runtime".cni]\nconf_dir = "${folder}"\n`),
    ],
  },
};
