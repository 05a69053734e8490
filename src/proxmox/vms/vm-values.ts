/** Formats the old and the new values of a VM for a preview. */
import { isUnknown } from "@pulumi/pulumi";
import { isObject } from "../../config/is-object.ts";
import { restartingInputs } from "./vm-restarts.ts";

type Block = Record<string, unknown>;

/** Value of a property, with the provider's path to it, such as `cpu.cores`. */
interface Property {
  path: string;
  value: unknown;
}

/** Inputs that only control how the provider works, and paths that the program ignores or the provider sets. */
const unlisted =
  /^(timeout|(started|rebootAfterUpdate|migrate|stopOnDestroy|deleteUnreferencedDisksOnDestroy|cdrom)\b)|\.(fileFormat|pathInDatastore)$/;

/** Names of inputs whose values are hidden, because a user's transform can set them without marking them as secret. */
const sensitive = /password|secret|token/i;

/**
 * Returns lines such as `memoryMiB: 4096 -> 8192`, for the properties that stack files set.
 * @param given previous inputs, without the defaults of `old`
 */
export function changedVmValues(old: Block = {}, next: Block = {}, given: Block = {}): string[] {
  const [before, after] = [settingsOf(old), settingsOf(next)];
  return Object.keys({ ...settingsOf(given), ...after })
    .filter((name) => differ(before[name]?.value, after[name]?.value))
    .map((name) => lineOf(name, before[name]?.value, after[name]?.value));
}

/**
 * Returns lines for all other properties, such as those that a transform sets, with the provider's names.
 * @param given previous inputs
 */
export function otherChangedVmValues(old: Block = {}, next: Block = {}, given: Block = {}): string[] {
  const settings = [old, next, given].flatMap((vm) => Object.values(settingsOf(vm)).map(({ path }) => path));
  const [stored, wanted, previous] = [leavesOf(old), leavesOf(next), leavesOf(given)];
  // The provider also restarts a VM to revert a manual change that it has read.
  const restarting = restartingInputs(old, next);
  // The settings already show a device that is added or removed.
  const isWholeDevice = (device?: string): boolean =>
    device !== undefined &&
    settings.some((path) => path.startsWith(device)) &&
    [wanted, stored].some((leaves) => !Object.keys(leaves).some((path) => path.startsWith(device)));
  return Object.keys({ ...previous, ...wanted }).flatMap((path) => {
    if (unlisted.test(path) || settings.includes(path) || isWholeDevice(/^\w+\[\w+\]/.exec(path)?.[0])) return [];
    const isRestarting = restarting.includes(/^\w+/.exec(path)?.[0] ?? "");
    const isEdited = differ(previous[path], wanted[path]);
    if (differ(stored[path], wanted[path])) {
      return isEdited || isRestarting ? lineOf(path, stored[path], wanted[path]) : [];
    }
    // The state of a failed update has the planned values, so compare with the previous inputs.
    if (isEdited && previous[path]) return lineOf(path, previous[path], wanted[path]);
    return isRestarting && isObject(wanted[path]) ? lineOf(path, stored[path], wanted[path]) : [];
  });
}

/** The provider treats missing values, zero, false and empty text as equal. Secrets cannot be compared. */
function differ(before: unknown, after: unknown): boolean {
  const textOf = (value: unknown): string => (isObject(value) ? shown(value) : String(value || ""));
  return textOf(before) !== textOf(after);
}

function lineOf(name: string, before: unknown, after: unknown): string {
  const [from, to] = [before, after].map((value) => (value && sensitive.test(name) ? "[hidden]" : shown(value)));
  return `${name}: ${from} -> ${to}`;
}

/** Formats a value. Objects are hidden, because hooks get each input that contains a secret as a Pulumi output. */
function shown(value: unknown): string {
  if (isUnknown(value)) return "[unknown]";
  return isObject(value) ? "[hidden]" : (JSON.stringify(value) ?? "nothing");
}

/** Returns values by their paths. Secrets, unknown values and lists of scalars are not split. */
function leavesOf(value: unknown, path = ""): Block {
  const isBlock = (each: unknown): each is Block => isObject(each) && Object.getPrototypeOf(each) === Object.prototype;
  if (Array.isArray(value) && value.some(isObject)) {
    return Object.assign({}, ...value.map((item, index) => leavesOf(item, itemPath(path, item, index))));
  }
  if (!isBlock(value)) return { [path]: value };
  const entries = Object.entries(value).filter(([key]) => !key.startsWith("__"));
  return Object.assign({}, ...entries.map(([key, item]) => leavesOf(item, path ? `${path}.${key}` : key)));
}

/** The provider identifies a disk by its interface, and not by its position. */
function itemPath(list: string, item: unknown, index: number): string {
  return `${list}[${list === "disks" && isObject(item) && typeof item.interface === "string" ? item.interface : index}]`;
}

/** Returns the properties that stack files set, by the names that users know. */
function settingsOf(vm: Block): Record<string, Property> {
  const pick = (block: unknown, at: string, prefix: string, names: Record<string, string>): [string, Property][] =>
    Object.entries(names).map(([key, name]) => [
      prefix + name,
      { path: at + key, value: isObject(block) ? block[key] : undefined },
    ]);
  const within = (input: string, prefix: string, names: Record<string, string>): [string, Property][] =>
    pick(vm[input], `${input}.`, prefix, names);
  const each = (input: string, prefix: string, names: Record<string, string>): [string, Property][] => {
    const list = vm[input];
    if (!Array.isArray(list)) return [];
    return list.flatMap((one, index) =>
      pick(one, `${itemPath(input, one, index)}.`, `${one?.interface ?? prefix + index}.`, names),
    );
  };
  const storage = { datastoreId: "storage" };
  const settings = [
    ...pick(vm, "", "", { name: "name", nodeName: "host", onBoot: "onBoot", tags: "tags" }),
    ...within("cpu", "", { cores: "cores per socket", sockets: "sockets", type: "cpuType", numa: "numa" }),
    ...within("memory", "", { dedicated: "memoryMiB", floating: "balloonMiB" }),
    ...within("startup", "startup.", { order: "order", upDelay: "upSeconds", downDelay: "downSeconds" }),
    ...each("disks", "disk", { ...storage, size: "sizeGiB", iothread: "iothread", backup: "backup" }),
    ...within("efiDisk", "efidisk0.", storage),
    ...within("tpmState", "tpmstate0.", storage),
    ...within("initialization", "cloud-init.", storage),
    ...each("networkDevices", "net", { bridge: "bridge", vlanId: "vlanId", mtu: "mtu", firewall: "firewall" }),
    ...each("hostpcis", "hostpci", { mapping: "mapping" }),
    ...each("usbs", "usb", { mapping: "mapping" }),
  ];
  return Object.fromEntries(settings.filter(([, { value }]) => value !== undefined));
}
