/**
 * Detects the removal of settings that Talos writes to a device and does not revert when they leave the configuration.
 * Only a reboot restores the device's default values.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers (network/ethernet_spec.go,
 * network/link_spec.go, files/udev.go).
 */
import { listAt, type Plain } from "../../talos/config/patches/stack-patches.ts";

const defaultMtu = 1500;

const linkKinds = /^((Dummy)?Link|Bond|Bridge|VLAN|VRF|Wireguard)Config$/;

/**
 * Returns whether a change removes a setting that stays in effect until the node reboots.
 * @param running documents in which every setting that has a v1alpha1 key is written with that key; the same for `next`
 */
export function dropsLastingSettings(running: readonly Plain[], next: readonly Plain[]): boolean {
  const drops = (read: (documents: readonly Plain[]) => string[]): boolean => {
    const after = read(next);
    return read(running).some((setting) => !after.includes(setting));
  };
  return drops(ethernetSettingsOf) || drops(udevAttributesOf) || dropsLinkSettings(running, next);
}

function ethernetSettingsOf(documents: readonly Plain[]): string[] {
  return documents
    .filter(({ kind }) => kind === "EthernetConfig")
    .flatMap((document) =>
      [
        ...["features", "rings", "channels"].flatMap((group) =>
          Object.keys(document[group] ?? {}).map((key) => `${group}.${key}`),
        ),
        ...(document.wakeOnLan ? ["wakeOnLan"] : []),
      ].map((setting) => `${document.name} ${setting}`),
    );
}

/** Returns the attributes of devices and the kernel parameters that rules assign. */
function udevAttributesOf(documents: readonly Plain[]): string[] {
  const rules = documents.flatMap((each) =>
    listAt<string>(each, each.kind === "UdevRulesConfig" ? "rules" : "machine.udev.rules"),
  );
  return rules.flatMap((rule) => String(rule).match(/\b(ATTR|SYSCTL)\{[^}]+\}(?=\s*=(?!=))/g) ?? []);
}

/**
 * Returns whether a link loses its MTU or MAC address setting. Links that leave the configuration don't count: Talos
 * deletes a logical link, and no longer uses a physical one.
 */
function dropsLinkSettings(running: readonly Plain[], next: readonly Plain[]): boolean {
  const after = linksOf(next);
  return linksOf(running).some(({ name, link }) => {
    const same = after.filter((each) => each.name === name);
    const keys = link.mtu === defaultMtu ? ["hardwareAddr"] : ["hardwareAddr", "mtu"];
    return same.length > 0 && keys.some((key) => link[key] && !same.some((each) => each.link[key]));
  });
}

/** A link without a name is named after its selector. */
function linksOf(documents: readonly Plain[]): { name: unknown; link: Plain }[] {
  return documents.flatMap((document) => {
    if (linkKinds.test(String(document.kind))) return { name: document.name, link: document };
    return listAt(document, "machine.network.interfaces").flatMap((link) => {
      const name = link.interface ?? JSON.stringify(link.deviceSelector);
      return [{ name, link }, ...listAt(link, "vlans").map((vlan) => ({ name: `${name}.${vlan.vlanId}`, link: vlan }))];
    });
  });
}
