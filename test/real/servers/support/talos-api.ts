/**
 * The part of Talos' API that its control plane provider calls.
 * Source: github.com/siderolabs/talos, v1.13.0: api/machine/machine.proto.
 */
import { promisify } from "node:util";
import { Server, ServerCredentials, status, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { messageOf } from "../../../../model/message.ts";
import type { Open } from "../../proxmox/support/client.ts";

/** The members of a cluster's etcd. */
export class Etcd {
  isBootstrapped = false;
  /** Host names by member ID. */
  readonly members = new Map<number, string>();
  /** Members that another node has removed, or has tried to remove. */
  readonly evicted = new Set<string>();
  private lastId = 0;

  join(hostname: string): void {
    this.lastId += 1;
    this.members.set(this.lastId, hostname);
  }

  idOf(hostname: string): number | undefined {
    return [...this.members].find(([, name]) => name === hostname)?.[0];
  }

  remove(id = 0): void {
    if (this.members.size === 1)
      throw new Error("etcdserver: re-configuration failed due to not enough started members");
    this.members.delete(id);
  }
}

/** Encodes a field of a message. All numbers are less than 128, and all lengths less than 16384. */
function field(number: number, value: number | string | Buffer[]): Buffer {
  if (typeof value === "number") return Buffer.from([number * 8, value]);
  const bytes = typeof value === "string" ? Buffer.from(value) : Buffer.concat(value);
  const length = bytes.length < 128 ? [bytes.length] : [(bytes.length % 128) + 128, bytes.length >> 7];
  return Buffer.concat([Buffer.from([number * 8 + 2, ...length]), bytes]);
}

function methodsOf(hostname: string, etcd: Etcd): Record<string, (request: Buffer) => Buffer | undefined> {
  return {
    // The provider lists etcd's folder, and bootstraps the cluster if the metadata has an error.
    List: () => field(1, etcd.isBootstrapped ? [] : [field(2, "no such file or directory")]),
    Events: () => undefined,
    Bootstrap: () => void Object.assign(etcd, { isBootstrapped: true }),
    ServiceList: () => {
      const isMember = etcd.idOf(hostname) !== undefined;
      const state = field(2, isMember ? "Running" : "Failed");
      return field(1, [
        field(2, [field(1, "etcd"), state, field(3, [field(1, [state])]), field(4, [field(2, Number(isMember))])]),
      ]);
    },
    EtcdMemberList: () =>
      field(
        1,
        [...etcd.members].map(([id, name]) => field(3, [field(2, id), field(3, name)])),
      ),
    EtcdForfeitLeadership: () => undefined,
    EtcdLeaveCluster: () => void etcd.remove(etcd.idOf(hostname)),
    EtcdRemoveMemberByID: ([, id = 0]) => {
      etcd.evicted.add(etcd.members.get(id) ?? `${id}`);
      return void etcd.remove(id);
    },
  };
}

/** Serves the API of a control plane to clients with a certificate of the authority. */
export async function serveTalos(
  { hostname, address }: { hostname: string; address: string },
  etcd: Etcd,
  tls: Record<"authority" | "certificate" | "key", Buffer>,
): Promise<Server> {
  const server = new Server();
  const same = (bytes: Buffer = Buffer.alloc(0)) => bytes;
  const coding = {
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
  for (const [name, answer] of Object.entries(methodsOf(hostname, etcd))) {
    // On the wire, a single response is the same as a stream with one message.
    const method = { path: `/machine.MachineService/${name}`, requestStream: false, responseStream: true, ...coding };
    const handle: UntypedServiceImplementation[string] = (call: Open) => {
      try {
        call.write(same(answer(call.request)));
        if (name !== "Events") call.end();
      } catch (error) {
        call.emit("error", { code: status.UNKNOWN, details: messageOf(error) });
      }
    };
    server.addService({ [name]: method }, { [name]: handle });
  }
  const credentials = ServerCredentials.createSsl(
    tls.authority,
    [{ cert_chain: tls.certificate, private_key: tls.key }],
    true,
  );
  await promisify(server.bindAsync.bind(server))(`${address}:50000`, credentials);
  return server;
}
