import { dnsClaim } from "../../../../../../src/addons/external-dns.ts";
import { gitClaims } from "../../../../../../src/addons/outside-claims.ts";
import { describeFix } from "../../../../../../src/model/decisions.ts";
import { sharedClaimDecisions } from "../../../../../../src/program/plan/guards/addons/shared-claims.ts";
import { claimsOf } from "../../../../../../src/program/plan/site-claims.ts";
import { platformConfig } from "../../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";
import { table } from "../../../../../support/tables.ts";

const shared = { ...testShared(), siteId: "ab12" };
const name = "external-dns-powerdns";
const powerdns = (more = {}, values = {}) => {
  const settings = { sources: ["service"], url: "https://dns.example.net", domains: ["example.net"], ownerId: "home" };
  return { [name]: { settings: { ...settings, ...more }, values } };
};
function managing(downstream: object, addons = {}, more = {}) {
  const base = platformConfig({ clusters: { media: { id: 1 } }, ...downstream });
  return { ...base, domain: undefined, addons: { ...base.addons, ...addons }, ...more };
}

describe("a claim on a folder in Git", () => {
  const claims = (folder?: string, written: string[] = [], branch = "main") =>
    gitClaims({ url: "https://git.example.net/a.git", branch, read: { path: { folder, usual: "x/apps" } }, written });
  table("is on the branch", (branch) => claims("apps", [], branch)[0].system.split(" ").at(-1), [
    ["HEAD for a default one", "master", "HEAD"],
    ["that only ends like a default one", "old-main", "old-main"],
    ["that only starts like one", "main-old", "main-old"],
  ]);

  const set = { "settings.repository.path": "x/apps" };
  const note = "first copy this cluster's files there: docs/gitops.md#move-to-another-repository-branch-or-directory";
  table("is fixed", ({ folder, written, isNew }) => claims(folder, written).map(({ fix }) => fix(isNew)), [
    ["by the usual folder", { folder: "apps", isNew: true }, [{ set }]],
    ["only after a copy if the files are applied already", { folder: "apps", isNew: false }, [{ set, note }]],
    ["elsewhere if it has the usual folder", { folder: "./x/apps/", isNew: true }, [undefined]],
    ["elsewhere if no setting moves it", { written: ["platform"], isNew: true }, [undefined]],
  ]);
});

describe("a claim on DNS records", () => {
  const facts = { name: "x", domain: "X.Example.net", siteId: "ab12" };
  const claim = (values: object) => dnsClaim("a", facts, { policy: "sync" }, values);
  table("covers", (values) => [claim(values).parts, claim(values).excludedParts], [
    ["the domain of its cluster by default", {}, [["net/example/x"], []]],
  ]);
  table("of a new add-on is fixed", (values) => claim(values).fix(true).set, [
    ["by its policy if it has the default owner already", {}, { "settings.policy": "upsert-only" }],
  ]);
});

describe("the records of a downstream cluster", () => {
  const claims = (value: object) =>
    claimsOf("sol", testCluster(value), shared).filter(({ cluster, addon }) => cluster === "media" && addon === name);
  const domain = "example.net";
  const described = ({ parts, isDownstream, harm }) => [parts, isDownstream, harm?.("y")];
  const inZone = [
    [
      ["net/example/media"],
      true,
      "deletes the DNS records of y in media.example.net, because both have the ownerId media",
    ],
  ];
  table("are claimed by the management cluster", (value) => claims(value).map(described), [
    ["below the domain of downstream clusters", managing({ dns: true, domain }, powerdns()), inZone],
    ["below its own domain otherwise", managing({ dns: true, domain: undefined }, powerdns(), { domain }), inZone],
    ["not without `dns`", managing({ dns: false, domain }, powerdns()), []],
    ["not without a domain", managing({ dns: true, domain: undefined }, powerdns()), []],
  ]);
  const inCluster = powerdns({ url: "http://api.powerdns.svc" });
  table(
    "are in a server of the management cluster",
    (more) => claims(managing({ dns: true, domain }, inCluster, more)).map(({ system }) => system),
    [
      ["with the name of its stack", {}, / in sol /],
      ["with its own name", { name: "hub" }, / in hub /],
    ],
  );
});

describe("the claims of two clusters", () => {
  /** Decides for the stack `x`, whose own add-on runs already. */
  function decisions({ x = { addons: powerdns() }, y = { addons: powerdns() }, guests = [], managed = undefined }) {
    const clusters = { x: testCluster({ ...x, id: 101 }, "x"), y: testCluster({ ...y, id: 102 }, "y") };
    const known = { urns: [], outputs: () => ({ addons: [{ name }] }) };
    const draft = { stack: "x", site: { shared, clusters }, known, delivered: () => [], existing: { guests } };
    const plan = { config: clusters.x, facts: { name: "x" }, addons: [{ name }], managed };
    return sharedClaimDecisions(draft, plan);
  }
  const withVm = (cluster: string) => ({ guests: [{ kind: "VM", vmId: 101_011, name: `${cluster}cp01` }] });
  const metal = [{ name: "box", role: "worker", suffix: 51, installDisk: "/dev/sda" }];
  const keeps = { policy: "upsert-only" };
  const deletes = /^\S+ in x deletes the DNS records of y in [^\n]*$/;
  table("collide", (site) => decisions(site).map(({ risk }) => risk), [
    ["not if one has none", { x: {} }, []],
    [
      "in one of several domains",
      {
        x: { addons: powerdns({ domains: ["example.net", "example.org"] }) },
        y: { addons: powerdns({ domains: ["example.net", "example.com"] }) },
      },
      deletes,
    ],
    [
      "if one ignores the owner of the other's records",
      { x: { addons: powerdns({}, { registry: "noop" }) }, y: { addons: powerdns(keeps) } },
      deletes,
    ],
    ["not before the copy has VMs", withVm("x"), []],
    [
      "nor if the cluster has another name than its stack",
      { x: { name: "a", addons: powerdns() }, ...withVm("a") },
      [],
    ],
    ["if the copy can run on bare metal", { y: { addons: powerdns(), metal }, ...withVm("x") }, deletes],
  ]);

  const x = managing({ addons: powerdns() });
  const [media, dev] = [
    { name: "media", addons: [{ name }] },
    { name: "dev", addons: [] },
  ];
  table("are separated", (site) => decisions(site).map(({ fix }) => describeFix(fix)), [
    ["by another owner in a new downstream cluster", { x, managed: [dev, media] }, /ownerId: media.ab12/],
    ["by the policy if that cluster is not planned", { x, managed: [dev] }, /policy: upsert-only/],
    ["by the policy if none is", { x }, /policy: upsert-only/],
    [
      "by hand if no edit is safe",
      {
        x: { addons: powerdns({ ...keeps, ownerId: "media" }) },
        y: managing({ dns: true, domain: "example.net" }, powerdns()),
      },
      ["give one of the clusters settings of its own"],
    ],
  ]);
});
