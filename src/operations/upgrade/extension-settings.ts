/**
 * Picks the settings that new Talos extensions need at their first boot, so that they can be applied early. A node only
 * gets its new configuration after the upgrade, but does not finish that boot while a service waits for its
 * configuration or kernel module.
 */
import { parseDocuments } from "../../talos/config/configuration-diff.ts";
import { configurationText } from "../configuration/configuration-text.ts";

interface Document {
  kind?: string;
  name?: string;
  machine?: { kernel?: { modules?: { name: string }[] } };
}

/**
 * Returns the running configuration with the service configurations and kernel modules that only the next one has;
 * undefined if there are none. All supported Talos versions accept these settings.
 */
export function withExtensionSettings(running: string, next: string): string | undefined {
  const [before = [], after = []]: Document[][] = [running, next].map(parseDocuments);
  const isService = ({ kind }: Document) => kind === "ExtensionServiceConfig";
  const services = after.filter(
    (one) => isService(one) && !before.some((old) => isService(old) && old.name === one.name),
  );
  const loaded = modulesOf(before);
  const modules = modulesOf(after).filter(({ name }) => !loaded.some((old) => old.name === name));
  if (services.length + modules.length === 0) return undefined;
  const { machine } = before.find(({ kind }) => kind === undefined) ?? {};
  if (machine && modules.length > 0) {
    machine.kernel = { ...machine.kernel, modules: [...(machine.kernel?.modules ?? []), ...modules] };
  }
  return configurationText([...before, ...services]);
}

function modulesOf(documents: readonly Document[]): { name: string }[] {
  return documents.flatMap(({ kind, name, machine }) =>
    kind === "KernelModuleConfig" ? [{ name: String(name) }] : (machine?.kernel?.modules ?? []),
  );
}
