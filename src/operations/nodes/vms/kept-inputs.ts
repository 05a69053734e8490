/** Changes the final Pulumi inputs of an existing VM, so that an update keeps what Orrery does not manage. */
import * as pulumi from "@pulumi/pulumi";
import { needsRealCluster, settingsPlace } from "../../../config/command-name.ts";
import type { VmRecord } from "../../../model/vm-record.ts";
import {
  describeDevice,
  deviceEntries,
  foreignDevices,
  hardware,
  inConfig,
  kindsToKeep,
  undeletedDevices,
} from "../../../proxmox/vms/host-devices.ts";
import type { VmConfig } from "../../../proxmox/vms/vm-control.ts";
import type { VmValues } from "../../../proxmox/vms/vm-volumes.ts";

type Registration = Pick<pulumi.ResourceTransformationArgs, "name" | "props" | "opts">;

interface ExistingVm {
  /**
   * The VM's identity and own devices, as Orrery stores them in the state. @default the VM is new, or was never read
   */
  record?: VmRecord;
  /** The VM's settings in Proxmox VE at the start of the run. @default they were not read */
  config?: VmConfig;
  /** The VM's resource in the Pulumi state. @default the state lacks it */
  stored?: VmValues;
  /** Whether an earlier run has recorded its devices. */
  hasDeviceRecord: boolean;
}

export class KeptInputs {
  /**
   * The inputs in `ignoreChanges`, by the name of the VM. An input is ignored if the VM has devices of its kind that
   * were added by hand, or that the Proxmox provider cannot read.
   */
  readonly ignored = new Map<string, readonly string[]>();
  /** The devices that the program gives each VM, by its name, in the format of `VmRecord.devices`. */
  readonly devices = new Map<string, readonly string[]>();

  /** Adds the VM's UUID and the `ignoreChanges` that keep hand-added devices, and warns about devices that stay. */
  apply(registration: Registration, vm: ExistingVm, warn: (message: string) => void): Registration {
    const { name, props, opts } = registration;
    const { record, config = {}, stored, hasDeviceRecord } = vm;
    const own = record?.devices ?? [];
    const kinds = (record && stored ? kindsToKeep(vm.config, stored, own, props) : []).filter(
      ({ input }) => !opts.ignoreChanges?.includes(input),
    );
    const inputs = kinds.map(({ input }) => input);
    this.ignored.set(name, inputs);
    this.devices.set(name, deviceEntries(props));
    // Warn if no devices are recorded yet: a device that looks added by hand can then be one that has just left the
    // stack file.
    for (const kind of hasDeviceRecord ? [] : kinds) {
      for (const device of foreignDevices(kind, inConfig(kind, config), own, props))
        warn(
          `the VM of ${name} keeps ${describeDevice(kind, device)}, which ${settingsPlace()} does not name; if it does not need it, remove it in Proxmox VE`,
        );
    }
    for (const kind of hardware) {
      for (const device of undeletedDevices(kind, config, own, props))
        warn(
          `the VM of ${name} keeps ${describeDevice(kind, device)}, because the provider cannot remove it; on its host, run \`${needsRealCluster(`qm set ${record?.vmId} --delete ${device.slot}`)}\``,
        );
    }
    // A VM that replaces a lost VM must not get its UUID, or it would be mistaken for the lost VM.
    const uuid = record?.mayBeReplaced ? undefined : record?.uuid;
    return keepingUuid({ name, props, opts: ignoring(opts, inputs) }, uuid, warn);
  }
}

/**
 * Keeps the UUID of a VM. If the user's transform sets `smbios`, the UUID is put into that input. Otherwise, changes of
 * `smbios` are ignored. The input still gets the UUID then, because Pulumi's `transforms` option can overwrite
 * `ignoreChanges` later.
 */
function keepingUuid(
  { name, props, opts }: Registration,
  uuid: string | undefined,
  warn: (message: string) => void,
): Registration {
  if (uuid === undefined) return { name, props, opts: ignoring(opts, ["smbios"]) };
  if (props.smbios === undefined)
    return { name, props: { ...props, smbios: { uuid } }, opts: ignoring(opts, ["smbios"]) };
  const smbios = pulumi.output<{ uuid?: string } | undefined>(props.smbios).apply((given) => {
    if (given?.uuid?.toLowerCase() === uuid) return given;
    if (given?.uuid) warn(`the VM of ${name} keeps its UUID ${uuid}; \`smbios.uuid\` only applies to new VMs`);
    return { ...given, uuid };
  });
  return { name, props: { ...props, smbios }, opts };
}

function ignoring(opts: pulumi.ResourceOptions, inputs: readonly string[]): pulumi.ResourceOptions {
  return { ...opts, ignoreChanges: [...(opts.ignoreChanges ?? []), ...inputs] };
}
