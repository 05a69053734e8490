/**
 * Calls the controller of a CSI driver, as its sidecars would.
 * Source: github.com/container-storage-interface/spec, v1.12.0: csi.proto (the numbers of the fields).
 */
import { Client, credentials } from "@grpc/grpc-js";

/** Fields of a message of Protocol Buffers, by their numbers. */
type Message = { [field: number]: string | number | Message | Message[] };

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
}

function encode(message: Message): Buffer {
  const fields = Object.entries(message).flatMap(([field, values]) =>
    [values].flat().flatMap((value) => {
      if (typeof value === "number") return [Number(field) * 8, ...varint(value)];
      const bytes = typeof value === "string" ? Buffer.from(value) : encode(value);
      return [Number(field) * 8 + 2, ...varint(bytes.length), ...bytes];
    }),
  );
  return Buffer.from(fields);
}

const mapOf = (values: Record<string, string>): Message[] => Object.entries(values).map(([a, b]) => ({ 1: a, 2: b }));

/** A file system for one node. */
const capability = { 2: {}, 3: { 1: 1 } };

export function csiController(socket: string, host: string) {
  const client = new Client(`unix://${socket}`, credentials.createInsecure());
  const call = (method: string, request: Message) =>
    new Promise<Buffer | undefined>((resolve, reject) => {
      const done = (error: Error | null, reply?: Buffer) => (error ? reject(error) : resolve(reply));
      client.makeUnaryRequest(`/csi.v1.Controller/${method}`, encode, (reply: Buffer) => reply, request, done);
    });
  const topology = { 1: mapOf({ "topology.kubernetes.io/region": "proxmox", "topology.kubernetes.io/zone": host }) };
  return {
    capacity: (storage: string) => call("GetCapacity", { 2: mapOf({ storage }), 3: topology }),
    /** Returns the ID of the volume, which must be a file. */
    async create(name: string, storage: string, bytes: number): Promise<string> {
      const request = { 1: name, 2: { 1: bytes }, 3: capability, 4: mapOf({ storage }), 7: { 2: topology } };
      return /proxmox\/[\w./-]+?\.raw/.exec(`${await call("CreateVolume", request)}`)?.[0] ?? "";
    },
    attach: (id: string, node: string) => call("ControllerPublishVolume", { 1: id, 2: node, 3: capability }),
    enlarge: (id: string, bytes: number) => call("ControllerExpandVolume", { 1: id, 2: { 1: bytes } }),
    detach: (id: string, node: string) => call("ControllerUnpublishVolume", { 1: id, 2: node }),
    delete: (id: string) => call("DeleteVolume", { 1: id }),
    close: () => client.close(),
  };
}
