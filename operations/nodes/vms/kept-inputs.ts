/** Changes the final inputs of an existing VM, so that an update keeps what Orrery does not manage. */
import * as pulumi from "@pulumi/pulumi";

type Registration = Pick<pulumi.ResourceTransformationArgs, "name" | "props" | "opts">;

/**
 * Sets the UUID in any SMBIOS settings of a transform, and otherwise ignores these settings. The input is set in that case
 * too, because one of Pulumi's own `transforms` can replace the ignored paths later.
 * @param uuid of the existing VM; undefined if the VM is new, or was never read
 */
export function keepingUuid(
  { name, props, opts }: Registration,
  uuid: string | undefined,
  warn: (message: string) => void,
): Registration {
  const ignoring = { ...opts, ignoreChanges: [...(opts.ignoreChanges ?? []), "smbios"] };
  if (uuid === undefined) return { name, props, opts: ignoring };
  if (props.smbios === undefined) return { name, props: { ...props, smbios: { uuid } }, opts: ignoring };
  const smbios = pulumi.output<{ uuid?: string } | undefined>(props.smbios).apply((given) => {
    if (given?.uuid?.toLowerCase() === uuid) return given;
    if (given?.uuid) warn(`the VM of ${name} keeps its UUID ${uuid}; \`smbios.uuid\` only applies to new VMs`);
    return { ...given, uuid };
  });
  return { name, props: { ...props, smbios }, opts };
}
