import { mock } from "node:test";
import { RequestError } from "../../../../../src/model/request-error.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { unprovenProblem } from "../../../../../src/operations/observed/owned-vms.ts";
import { undeletableVmFindings } from "../../../../../src/program/guards/proxmox/unavailable-hosts.ts";
import { formerGroup } from "../../../../../src/program/proxmox-groups.ts";
import { ProxmoxApi } from "../../../../../src/proxmox/api.ts";
import { checkEndpoints } from "../../../../../src/proxmox/group-access.ts";
import { lines, table } from "../../../../support/tables.ts";

const failure = (status: number) => new RequestError(`${status}`, { status });

table(
  "the endpoints of hosts",
  async (groups) => {
    const clients = groups.map(([hosts, answer]) => ({
      hosts,
      reply: async () => (Array.isArray(answer) ? { data: answer.map((node) => ({ node })) } : Promise.reject(answer)),
    }));
    const { problems, silent, members } = await checkEndpoints({ groups: clients });
    return [
      ...problems.map(({ message }) => message),
      ...[...silent].map(([host, reason]) => `${host} is silent: ${reason}`),
      ...[...members].map(([host, all]) => `${host}: ${all}`),
    ];
  },
  [
    [
      "can have further hosts",
      [
        [["a"], ["b", "a"]],
        [["c"], ["c"]],
      ],
      ["a: a,b", "c: c"],
    ],
    ["must have each host", [[["a", "b"], ["a"]]], ["the endpoint of b has no host with this name, only a", "a: a"]],
    [
      "must not be in one Proxmox cluster",
      [
        [["a"], ["a", "b"]],
        [["b"], ["b", "a"]],
      ],
      ["a and b are in one Proxmox cluster", "a: a,b", "b: a,b"],
    ],
    [
      "are not blamed for the mistake of another",
      [
        [
          ["a", "c"],
          ["a", "b"],
        ],
        [["b"], ["a", "b"]],
      ],
      ["the endpoint of c has no host with this name, only a, b", "a: a,b", "b: a,b"],
    ],
    ["can be down", [[["a", "b"], failure(595)]], ["a is silent: 595", "b is silent: 595"]],
    ["must accept the token", [[["a"], failure(401)]], ["cannot use the endpoint of a: 401"]],
  ],
);

describe("an endpoint that has left the stack file", () => {
  afterEach(() => mock.reset());
  const resource = (type: string, name: string, outputs = {}) => ({
    urn: urnOf({ project: "p", stack: "x" }, [type], name),
    type,
    outputs,
  });
  const image = (nodeName: string) => resource(types.downloadedFile, "image", { nodeName });
  const mapping = (name: string, type = "proxmoxve:hardware/mapping/pci:Pci") => resource(type, name, { name: "gpu" });
  const merged = /^error: c, d had a separate endpoint/;
  const isMerged = true;
  table(
    "can go",
    async ({ resources, answer = ["c", "d"], isMerged = false }) => {
      mock.method(ProxmoxApi.prototype, "reply", async () =>
        Array.isArray(answer) ? { data: answer.map((node) => ({ node })) } : Promise.reject(answer),
      );
      const old = { name: "proxmox-c", hosts: ["c", "d"], endpoint: "https://c.invalid:8006" };
      await formerGroup(old, { proxmox: { hosts: isMerged ? { c: {} } : {} } }, StoredResources.of(resources));
    },
    [
      ["with its images", { resources: [image("c")] }, undefined],
      [
        "not with a VM",
        { resources: [image("c"), resource(types.vm, "xwk01", { nodeName: "d" })] },
        /still has the VMs of xwk01; add it again/,
      ],
      [
        "not with images while it is down",
        { resources: [image("c")], answer: failure(595) },
        /cannot be deleted \(595\)/,
      ],
      [
        "not if other hosts answer there",
        { resources: [image("c")], answer: ["e"] },
        /cannot be deleted \(the endpoint of c/,
      ],
      ["while it is down and has nothing", { resources: [image("a")], answer: failure(595) }, undefined],
      [
        "with its VMs if it joins another group",
        { resources: [resource(types.vm, "xwk01", { nodeName: "c" })], isMerged },
        undefined,
      ],
      [
        "not with its security group",
        { resources: [image("c"), resource(types.securityGroup, "x-security-group-c")], isMerged },
        merged,
      ],
      [
        "not with its firewall",
        { resources: [resource(types.localCommand, "data-center-firewall-c")], isMerged },
        merged,
      ],
      ["not with its mappings", { resources: [mapping("mapping-gpu-c")], isMerged }, merged],
      [
        "beside those of other groups",
        {
          resources: [
            resource(types.securityGroup, "x-security-group"),
            resource(types.localCommand, "data-center-firewall"),
            mapping("mapping-gpu"),
            mapping("mapping-gpu-c", "my:own:Component"),
          ],
          isMerged,
        },
        undefined,
      ],
    ],
  );
});

table(
  "the VM of a removed node on a host that is down",
  (hosts) => {
    const nodes = new Map([["xwk01", { vmId: 100, live: { host: "a", isOffline: true } }]]);
    return lines(undeletableVmFindings([], { nodes }, { hosts }));
  },
  [
    ["is refused", { a: {} }, /^refusal: cannot delete the VM of xwk01[^\n]*$/],
    ["is refused without that host in the stack file", {}, /^refusal: [^\n]*$/],
    [
      "waits if the stack file says so",
      { a: { offline: true } },
      /^warning: VM 100 of the removed node xwk01 stays[^\n]*$/,
    ],
  ],
);

table(
  "a VM that only resembles ours",
  ([kind, template]) => unprovenProblem({ claim: { name: "x", vmId: 100, template }, ownership: { kind } }, "deleted"),
  [
    ["is not deleted", ["unproven"], /^VM 100 cannot be deleted.*start it/],
    [
      "is not deleted as a template",
      ["unproven", {}],
      /delete it in Proxmox VE; otherwise, rename it and remove its tags$/,
    ],
    ["differs from our own", ["own"], undefined],
  ],
);
