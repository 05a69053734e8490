import { exampleKey } from "../../../../../src/addons/backup-store.ts";
import { exampleKeyProblems } from "../../../../../src/features/backups/guards/example-key.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { hazardDecisions, hazardsOf, splitHazards } from "../../../../../src/program/plan/guards/hazards.ts";
import { table } from "../../../../support/tables.ts";
import { check, clusterWith } from "../images/site.ts";

const base = check({}).plan;
const [node] = base.facts.nodes;
const planWith = ({ config, facts, shared, ...more }) => ({
  ...base,
  addons: [],
  config: { ...base.config, ...config },
  facts: { ...base.facts, ...facts },
  shared: { ...base.shared, ...shared },
  ...more,
});
const empty = { nodes: new Map(), resources: StoredResources.none };
const running = (more = {}) => ({
  ...empty,
  nodes: new Map([["xcp01", { address: "192.0.2.11" }]]),
  urns: [],
  ...more,
});
const storing = (...resources: object[]) => running({ resources: StoredResources.of(resources) });

describe("a harmful setting", () => {
  const withCondition = (condition?: string) => ({
    config: { rollout: { ...base.config.rollout, healthChecks: [{ condition }] } },
  });
  const issuer = (issuerUrl: string) => ({ config: { machine: { ...base.config.machine, oidc: { issuerUrl } } } });
  const backups = (publicKey: unknown, more = {}) => ({
    addons: [{ name: "cilium" }, { name: "talos-backup" }],
    config: { addons: { "talos-backup": { settings: { publicKey, ...more } } } },
  });
  const [example, ofKey] = [backups(exampleKey), "addons.talos-backup.settings.publicKey"];
  const stored = (kind: string, name = "talos-backup", spec = {}) => {
    const type = `kubernetes:a/v1:${kind}`;
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.platformAddons, type], name);
    return { urn, type, outputs: { kind, metadata: { name }, spec } };
  };
  const site = (publicKey: string, endpoint?: string) => ({ shared: { backup: { publicKey, endpoint } } });
  const threads = (count?: number) => ({ shared: { proxmox: { hosts: { [node.vm.host]: { threads: count } } } } });
  const tooFew = threads(node.vm.cores - 1);
  const vm = (cores: number, nodeName = node.vm.host, { type = types.vm, name = "xcp01" } = {}) => ({
    urn: urnOf({ project: "orrery", stack: "x" }, [types.talosCluster, type], name),
    type,
    outputs: { nodeName, cpu: { cores } },
  });
  const stacking = check({
    nodes: {
      patches: [
        {
          machine: { network: { interfaces: [{ deviceSelector: { hardwareAddr: "02:*" }, vlans: [{ vlanId: 7 }] }] } },
        },
      ],
    },
  }).plan;
  const ofPatch = { config: stacking.config, facts: stacking.facts };
  const downstream = (addons: object) => ({ config: { downstream: { clusters: {}, addons } } });
  const withMedia = (media = {}) => ({
    config: { downstream: clusterWith({ downstream: { clusters: { media: { id: 1, ...media } } } }).downstream },
  });
  const hiding = withMedia({
    patches: [{ machine: { disks: [{ device: "/dev/sdb", partitions: [{ mountpoint: "/var/lib" }] }] } }],
  });
  const { facts, addons } = check(
    { addons: { "cert-manager": true, "cluster-api-operator": true } },
    { talos: "v1.14.1", kubernetes: "1.37.4", charts: { "cluster-api": "v1.12.10" } },
  ).plan;
  const unsupported = { facts, addons };
  const withClusterApi = (version: string) => {
    const provider = addons.flatMap(({ objects }) => objects).find(({ kind }) => kind === "CoreProvider");
    const type = "kubernetes:a/v1:CoreProvider";
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.platformAddons, type], "x");
    return storing({ urn, type, outputs: { ...provider, spec: { ...provider.spec, version } } });
  };
  table(
    "is refused or tolerated:",
    ({ deployed, ofNewCluster = [], ...changes }) => {
      const { refused, tolerated } = splitHazards(hazardsOf(planWith(changes), deployed, ofNewCluster));
      return [
        ...refused.map(({ path }) => `refused ${path}`),
        ...tolerated.map(({ path, onlyWarns }) => `${onlyWarns ? "warning" : "decision"} ${path}`),
      ].map((text) => text.trim());
    },
    [
      ["the defaults have none", { deployed: empty }, []],
      ["a new cluster is refused", { ofNewCluster: [{ path: "a" }], deployed: empty }, ["refused a"]],
      ["a deployed one must decide", { ofNewCluster: [{ path: "a" }], deployed: running() }, ["decision a"]],
      [
        "so must one that is built again",
        { ofNewCluster: [{ path: "a" }], deployed: { ...empty, isRebuilt: true } },
        ["decision a"],
      ],
      ["a condition with a status", withCondition("Ready=True"), ["decision rollout.healthChecks[0].condition"]],
      ["not a plain condition", withCondition("Ready"), []],
      [
        "a discovery document as issuer",
        issuer("https://a.example.net/.well-known/openid-configuration"),
        ["decision machine.oidc.issuerUrl"],
      ],
      ["not an issuer", issuer("https://a.example.net"), []],
      ["a value of an add-on", { addons: [{ name: "a", hazards: [{ path: "b" }] }], deployed: empty }, ["refused b"]],
      ["the example's key in a new cluster", { ...example, deployed: empty }, [`refused ${ofKey}`]],
      ["that key among others", backups(["age1own", exampleKey]), [`decision ${ofKey}`]],
      ["not another key", { ...backups("age1own"), deployed: empty }, []],
      ["not in a disabled add-on", { ...example, addons: [{ name: "cilium" }], deployed: empty }, []],
      ["not if the site's schema reports it", { ...example, ...site(exampleKey) }, []],
      [
        "but for another bucket than the site's",
        { ...example, ...site(exampleKey, "https://s3.example.net") },
        [`decision ${ofKey}`],
      ],
      ["and beside another key of the site", { ...example, ...site("age1own") }, [`decision ${ofKey}`]],
      [
        "a job that has the key",
        {
          ...example,
          deployed: storing(stored("CronJob", "other"), stored("CronJob", undefined, { key: exampleKey })),
        },
        [`decision ${ofKey}`],
      ],
      [
        "a job that would get it",
        { ...example, deployed: storing(stored("Namespace"), stored("CronJob")) },
        [`refused ${ofKey}`],
      ],
      [
        "a job in Git, which can have it",
        { ...example, deployed: storing(stored("Namespace")) },
        [`decision ${ofKey}`],
      ],
      [
        "a cluster without the job",
        { ...example, deployed: storing(stored("Namespace", "other"), stored("Secret")) },
        [`refused ${ofKey}`],
      ],
      [
        "that key downstream",
        downstream({ "talos-backup": { key: exampleKey, other: "a" }, mine: { key: exampleKey } }),
        ["decision downstream.addons.talos-backup.key"],
      ],
      ["a patch for a new node", { ...ofPatch, deployed: empty }, /^refused nodes.patches.*deviceSelector$/],
      ["not one that a node runs", { ...ofPatch, deployed: running() }, []],
      [
        "not one of an imported node",
        { ...ofPatch, facts: { nodes: [{ ...stacking.facts.nodes[0], isKept: true }] }, deployed: empty },
        [],
      ],
      ["not one without a state", ofPatch, []],
      [
        "an extension twice only warns",
        { config: { nodes: { ...base.config.nodes, extensions: ["a", "a"] } } },
        ["warning nodes.extensions[1]"],
      ],
      [
        "a value of a downstream add-on",
        {
          ...withMedia(),
          downstream: { addons: { media: [{ name: "b" }, { name: "a", hazards: [{ path: "addons.a.b" }] }] } },
        },
        ["decision downstream.addons.a.b"],
      ],
      [
        "a downstream mount that hides the system's files",
        { ...hiding, deployed: empty },
        /^refused downstream.clusters.media.patches/,
      ],
      [
        "not that mount if Git delivers it",
        { ...hiding, downstream: { addons: {}, delivery: "git" }, deployed: empty },
        [],
      ],
      ["not that mount without a state", hiding, []],
      ["a Kubernetes that Cluster API does not support", { ...unsupported, deployed: empty }, ["refused release"]],
      ["that version in a recovery", { ...unsupported, deployed: { ...empty, hasSecrets: true } }, ["warning release"]],
      ["that version without a state", unsupported, ["warning release"]],
      [
        "that version in a cluster that runs it",
        { ...unsupported, deployed: withClusterApi("v1.12.10") },
        ["warning release"],
      ],
      [
        "a Cluster API that drops that version",
        { ...unsupported, deployed: withClusterApi("v1.13.0") },
        ["refused release"],
      ],
      ["more cores than threads", { ...tooFew, deployed: empty }, ["refused"]],
      ["not as many", { ...threads(node.vm.cores), deployed: empty }, []],
      ["not on bare metal", { ...tooFew, facts: { nodes: [{ ...node, vm: undefined }] }, deployed: empty }, []],
      ["those cores without a state", tooFew, ["warning"]],
      [
        "a VM that has them",
        {
          ...tooFew,
          deployed: storing(
            vm(1, undefined, { name: "other" }),
            vm(1, undefined, { type: types.configurationApply }),
            vm(node.vm.cores),
          ),
        },
        ["warning"],
      ],
      ["one that would get them", { ...tooFew, deployed: storing(vm(1)) }, ["refused"]],
      ["one that has them on another host", { ...tooFew, deployed: storing(vm(node.vm.cores, "other")) }, ["refused"]],
    ],
  );

  table(
    "is explained",
    (changes) =>
      hazardsOf(planWith(changes), undefined, []).map(({ problem }) => `${problem.message}; ${problem.hint}`),
    [["for cores", tooFew, /^xcp01 has \d+ cores, and its host/]],
  );
  table(
    "with the example's key is listed",
    (changes) => exampleKeyProblems(planWith(changes)).map(({ path }) => path),
    [["by its path", example, [ofKey]]],
  );

  const problem = { path: "rollout.healthChecks[0].condition", message: "is wrong" };
  const name = "rollout-healthChecks-0-condition";
  table(
    "needs a decision",
    ({ tolerated, acceptRisks, deployed = {} }) =>
      hazardDecisions({ config: { acceptRisks }, tolerated }, deployed ?? undefined).flatMap(({ fix, accept }) => [
        fix,
        ...Object.keys(accept.set),
      ]),
    [
      ["by its path", { tolerated: [problem] }, ["change this setting", `acceptRisks.${name}`]],
      ["with its hint", { tolerated: [{ ...problem, hint: "a or b" }] }, /^a or b\n/],
      ["with a hint that is an alternative", { tolerated: [{ ...problem, hint: "or b" }] }, /^change it, or b\n/],
      ["not after its acceptance", { tolerated: [problem], acceptRisks: { [name]: true } }, []],
      ["not if it is known to work", { tolerated: [{ ...problem, onlyWarns: true }] }, []],
      ["not while the state is unknown", { tolerated: [problem], deployed: null }, []],
      ["not if there is none", {}, []],
    ],
  );
});
