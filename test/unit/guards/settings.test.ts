import { downstreamData } from "../../../src/addons/plan/lost-volumes.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { testGuard } from "../../support/guards.ts";
import { check, clusterWith, deploy, machine, sharedWith } from "../program/plan/images/site.ts";
import { managementSite } from "./management-site.ts";

describe("the guards of a deployed cluster's settings", () => {
  const edit = (before: object, next: object, state: object = {}): string[] =>
    check(next, {}, { ...deploy(before), ...state }).problems;
  const urn = (name: string, ...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, name);

  testGuard("fixed-settings", /all machines would be replaced/, (isHarmful) =>
    edit({}, isHarmful ? { id: 51 } : { owner: "me" }),
  );

  testGuard(
    "versions",
    /1\.35\.12/,
    (isHarmful) => check({}, { kubernetes: isHarmful ? "1.34.1" : "1.35.13" }, deploy({})).problems,
  );

  testGuard("addresses", /cannot change to that of xwk01/, (isHarmful) =>
    edit(
      { workers: { wk: { count: 1 } }, metal: [machine] },
      { metal: [{ ...machine, addresses: [`192.168.1.${isHarmful ? 21 : 52}`] }] },
    ),
  );

  testGuard("removed-clusters", /all its machines and their data/, (isHarmful) =>
    edit(
      {},
      { allowDataLoss: isHarmful ? [] : [downstreamData("media")] },
      { urns: [urn("x-cluster-media", types.downstreamClusters, types.clusterApiCluster)] },
    ),
  );

  testGuard("vm-ids", /50011/, (isHarmful) => {
    const guests = [{ kind: "VM", vmId: isHarmful ? 50_011 : 100, name: "web", host: "pve" }];
    return checkCluster("x", { shared: sharedWith(), clusters: { x: clusterWith({}) } }, { guests }).problems;
  });

  testGuard("fixed-disks", /cannot shrink the disk/, (isHarmful) =>
    edit({}, { nodes: { diskGiB: isHarmful ? 20 : 500 } }),
  );

  testGuard("removed-router", /delete its configuration from the router/, (isHarmful) => {
    const network = { mode: "vlan" };
    return edit(
      { network },
      { network, allowDataLoss: isHarmful ? [] : ["network.router"] },
      { urns: [urn("x-router", types.remoteCommand)] },
    );
  });

  const running = (before: object): object => {
    const { addons } = check(before).plan;
    return {
      chartOf: (addon: string) => addons.find(({ name }) => name === addon),
      urns: addons.map(({ name }) => urn(`x-${name}`, types.platformAddons, types.helmRelease)),
    };
  };

  testGuard("network-plugin", /allowNetworkPluginChange/, (isHarmful) =>
    edit({}, { provided: ["cni"], addons: { cilium: false }, allowNetworkPluginChange: !isHarmful }, running({})),
  );

  testGuard("addon-data", /openebs\.settings\.path/, (isHarmful) => {
    const before = { addons: { openebs: true } };
    const settings = isHarmful ? { path: "/var/other" } : { defaultClass: true };
    return edit(before, { addons: { openebs: { settings } } }, running(before));
  });

  testGuard("harmful-settings", /spegel\.settings\.registries/, (isHarmful) =>
    edit(
      {},
      { addons: { spegel: { settings: { registries: [`https://docker.io${isHarmful ? "/v2" : ""}`] } } } },
      running({}),
    ),
  );

  testGuard("downstream-settings", /Rename control planes/, (isHarmful) => {
    const proxmox = { url: "https://pve.example.net:8006", controlPlaneNames: isHarmful ? "machine" : "vm" };
    const files = managementSite({ proxmox });
    const published = { releases: files.shared.releases, images: {} };
    return checkCluster("sol", files, { published, deployed: deployedIn(StoredResources.none) }).problems;
  });
});
