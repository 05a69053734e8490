import assert from "node:assert/strict";
import { ageKey, exampleKey } from "../../../src/config/backup.ts";
import { checkCluster } from "../../../src/config/check-value.ts";
import { clusterSchema } from "../../../src/config/cluster.ts";
import { addressRange, cidr, globalCidr } from "../../../src/config/values.ts";
import { bucketEndpointWarnings } from "../../../src/features/backups/guards/bucket-endpoint.ts";

describe("the message for a common first mistake", () => {
  const base = { id: 50, release: "stable" };

  it("suggests the subnet of an address", () => {
    for (const [schema, value, expected] of [
      [cidr, "192.168.1.1/23", 'the subnet instead of an address in it: "192.168.0.0/23"'],
      [cidr, "192.168.1.1", 'a range in CIDR notation such as "192.168.1.0/24"'],
      [cidr, "fd00:7::1", 'a range in CIDR notation such as "fd00:7::/64"'],
      [addressRange, "192.168.1.230/27", 'the subnet instead of an address in it: "192.168.1.224/27"'],
      [globalCidr, "2001:db8:12::1/48", 'the subnet instead of an address in it: "2001:db8:12::/48"'],
      [globalCidr, "2001:none", 'a global IPv6 range such as "2001:db8:1200::/48"'],
    ] as const) {
      assert.deepEqual(
        schema.safeParse(value).error?.issues.map(({ message }) => message),
        [expected],
      );
    }
  });

  it("says how to get the untagged network that vlanId: 0 means", () => {
    const hintOf = (settings: object) =>
      checkCluster({ ...base, ...settings }, "Pulumi.x.yaml", "x").problems.find(({ path }) => path.endsWith("vlanId"))
        ?.hint;
    assert.deepEqual(
      [
        { network: { mode: "vlan", vlanId: 0 } },
        { network: { mode: "external", vlanId: 0 } },
        { downstream: { network: { vlanId: 0 } } },
      ].map(hintOf),
      [
        "for an untagged network, set network.mode to external, and remove the key",
        "for an untagged network, remove the key",
        "for an untagged network, write false",
      ],
    );
  });

  it("asks for a list instead of two age keys in one text", () => {
    for (const between of [",", ", ", " "]) {
      const { error } = ageKey.safeParse(exampleKey + between + exampleKey);
      assert.equal(error?.issues[0]?.message, "one key; write several keys as a list: [age1..., age1...]");
    }
  });

  it("says that pods cannot reach a bucket on localhost", () => {
    const warningsFor = (endpoint: string) => {
      const settings = { endpoint, bucket: "backups", accessKeyId: "id", publicKey: exampleKey };
      return bucketEndpointWarnings(clusterSchema.parse({ ...base, addons: { "talos-backup": { settings } } }));
    };
    assert.deepEqual(warningsFor("http://localhost:9000"), [
      "the backup jobs cannot reach http://localhost:9000, because localhost is their own pod; set `endpoint` to a name or address that both the nodes and this machine can reach, such as http://s3.example.net:9000",
    ]);
    for (const host of ["127.0.0.1", "[::1]", "0.0.0.0"]) assert.equal(warningsFor(`http://${host}`).length, 1, host);
    for (const host of ["localhost.example.net", "10.127.0.1"]) assert.deepEqual(warningsFor(`http://${host}`), []);
  });
});
