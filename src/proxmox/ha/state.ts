/**
 * Keeps an update of an HA resource from starting or stopping its VM. The resource has a requested state, which Proxmox
 * VE changes whenever its VM is started or shut down. The provider sends a requested state with every update: with
 * `ignoreChanges`, the possibly outdated one in the Pulumi state. The HA manager then starts or stops the VM to match.
 * Sources: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/cluster/ha/model_haresource.go
 * (`toRequestBase`); github.com/pulumi/pulumi-terraform-bridge, pkg/pf/tfbridge/provider_update.go.
 */
import { orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { observe } from "../../model/observation.ts";
import type { ProxmoxApi } from "../api.ts";
import { VmControl } from "../vms/vm-control.ts";

type Api = Pick<ProxmoxApi, "call" | "run">;
type Settings = Record<string, unknown>;

/** Returns the settings of a resource, except for its state. */
export function haSettings({ comment, failback, group, maxRestart, maxRelocate }: Settings): string {
  return JSON.stringify([comment, failback, group, maxRestart, maxRelocate]);
}

/**
 * Returns the HA state that leaves a VM as it is: the requested state of its HA resource, or the VM's power state if
 * that resource is new or cannot be read.
 */
export async function currentState(api: Api, vmId: number): Promise<string> {
  const requested = await observe(() => requestedState(api, `vm:${vmId}`));
  if (requested.isKnown) return requested.value;
  const vms = new VmControl(api);
  return (await vms.isRunning(await vms.locate({ vmId }))) ? "started" : "stopped";
}

/** @throws Error if an update with this state would start or stop the VM */
export async function requireState(api: Api, node: string, id: string, sent: unknown): Promise<void> {
  const requested = await requestedState(api, id);
  if (requested === sent) return;
  throw new Error(
    `the high availability of ${node} was not changed, because that would set its state from ${requested} to ${sent}; run \`${orrery(`up ${hintedStack()} --refresh`)}\``,
  );
}

async function requestedState(api: Api, id: string): Promise<string> {
  const { state = "started" } = await api.call<{ state?: string }>("GET", `/cluster/ha/resources/${id}`);
  return state === "enabled" ? "started" : state;
}
