/**
 * Detects whether a machine has booted from its disk. Talos reports the system that runs, and never the one on the
 * disk, so only the traces of the boot loader in the kernel's command line show that they are the same.
 * Source: github.com/siderolabs/talos, v1.14.1: pkg/imager/imager.go (`buildCmdline` starts with `talos.platform`),
 * controllers/runtime/security_state.go (`bootedWithUKI` follows from the NVRAM); github.com/ipxe/ipxe:
 * src/image/efi_image.c (the name of the image comes first) and src/arch/x86/image/bzimage.c (it adds nothing).
 */
import type { TalosSpecs } from "../clients/talos-resources.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

type BootSource = "disk" | "elsewhere" | "unknown";

export async function readBootSource(at: NodeAddress, talosctl: Talosctl): Promise<BootSource> {
  const [[kernel], [security]] = await Promise.all([
    talosctl.listFromAny(at, "cmdline"),
    talosctl.listFromAny(at, "securitystate"),
  ]);
  return kernel ? bootSourceOf(kernel.spec.cmdline, security?.spec ?? {}) : "unknown";
}

function bootSourceOf(cmdline: string, { bootedWithUKI, secureBoot }: TalosSpecs["securitystate"]): BootSource {
  const kernel = /(?:^| )BOOT_IMAGE=(\S+)/.exec(cmdline)?.[1];
  // GRUB and PXELINUX name the kernel. An installed Talos has the slots A and B.
  if (kernel) return /^\/[AB]\/vmlinuz$/.test(kernel) ? "disk" : "elsewhere";
  if (/^[^=\s]+ |(^| )initrd=/.test(cmdline)) return "elsewhere";
  // Only a UKI boot without Secure Boot proves the disk. With a BIOS, iPXE looks like kexec, and with Secure Boot, the
  // image ignores the command line in which iPXE would leave its trace.
  return bootedWithUKI && !secureBoot ? "disk" : "unknown";
}
