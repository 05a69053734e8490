/**
 * Talos, with the containerd and the etcd of its release. The patches let a container behave like a machine, so that nodes
 * get Orrery's configurations unchanged. ../talos/namespaces/machine.sh does what they ask for in /machine.
 */
import type { Recipe } from "./build.ts";

export const talosVersion = "v1.14.1";
export const talosModule = "github.com/siderolabs/talos";

const machined = "internal/app/machined";
const server = `${machined}/internal/server/v1alpha1/v1alpha1_server.go`;
const lifecycle = "internal/app/lifecycle/lifecycle.go";

const patches = [
  // A node accepts `reboot`, `shutdown` and `upgrade`.
  { file: `${machined}/pkg/runtime/mode.go`, find: "Reboot|Shutdown|Upgrade|Rollback", replace: "Rollback" },
  // Its services keep their OOM score, because root often lacks CAP_SYS_RESOURCE in a sandbox.
  {
    file: `${machined}/pkg/system/runner/process/process.go`,
    find: "if p.opts.OOMScoreAdj != 0 {",
    replace: "if false {",
  },
  // Its veth counts as a physical link.
  {
    file: `${machined}/pkg/controllers/network/link_status.go`,
    find: "if link.Attributes.Info != nil {",
    replace: 'if link.Attributes.Info != nil && link.Attributes.Name != "eth0" {',
  },
  // It accepts a configuration that does not forward the cluster's DNS to the host.
  {
    file: server,
    find: "type modeWrapper struct {",
    replace: "func (modeWrapper) InContainer() bool { return false }\n\ntype modeWrapper struct {",
  },
  // It has no partitions, so the driver wipes the folders that a reset names.
  {
    file: server,
    find: "\topts := ResetOptions{",
    replace:
      'os.WriteFile("/machine/reset", []byte(in.String()), 0o600)\nin.SystemPartitionsToWipe = nil\nopts := ResetOptions{',
  },
  // It pulls the installer, but the driver stands in for running it.
  { file: lifecycle, find: '\t"fmt"\n', replace: '\t"fmt"\n\t"os"\n' },
  {
    file: lifecycle,
    find: 'return status.Error(codes.FailedPrecondition, "upgrade is not supported in container mode")',
    replace: `os.WriteFile("/machine/installer", []byte(req.GetSource().GetImageName()), 0o600)
return ss.Send(&machine.LifecycleServiceUpgradeResponse{Progress: &machine.LifecycleServiceInstallProgress{Response: &machine.LifecycleServiceInstallProgress_ExitCode{}}})`,
  },
];

export const talos: Recipe = {
  name: "talos",
  programs: { machined: `${talosModule}/${machined}`, etcd: "go.etcd.io/etcd/server/v3" },
  patches: patches.map((patch) => ({ module: talosModule, ...patch })),
};

/** It does not compile with the newer CRI API in Talos' module. */
export const containerd: Recipe = {
  name: "containerd",
  programs: {
    containerd: "github.com/containerd/containerd/v2/cmd/containerd",
    "containerd-shim-runc-v2": "github.com/containerd/containerd/v2/cmd/containerd-shim-runc-v2",
  },
};
