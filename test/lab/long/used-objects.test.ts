import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { renderCommand } from "../../../src/features/gitops/cli/render-command.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { homeCluster, homeShared, lan, ownRanges } from "../../support/home-site.ts";
import { withPulumi } from "../support/automation.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { runInLab } from "../support/lab-command.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { TestSite } from "../support/site.ts";
import { storedSite } from "../support/stored-site.ts";

const route = (name: string, hostname = "shop.x.example.net") => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "HTTPRoute",
  metadata: { name: "web", namespace: "default" },
  spec: { parentRefs: [{ name, namespace: "envoy-gateway-system" }], hostnames: [hostname] },
});
const broker = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "broker", namespace: "default" },
  spec: { type: "LoadBalancer", ports: [{ port: 1883 }] },
};
const gateway = (name: string, more: object = {}) => ({ settings: { gateway: { name } }, ...more });

function siteWith(config: object): TestSite {
  const site = new TestSite([]);
  const write = (stack, content) =>
    writeFileSync(join(site.folder, `Pulumi.${stack}.yaml`), stringify({ config: content }));
  write("shared", { "orrery:shared": homeShared() });
  write("x", { "orrery:cluster": config });
  after(() => site.remove());
  return site;
}

function clusterWith(addons: object): object {
  const { downstream: _, network, ...cluster } = homeCluster({});
  const loadBalancerRanges = ["192.168.7.200-192.168.7.220"];
  return { ...cluster, domain: "x.example.net", network: { ...network, loadBalancerRanges }, addons };
}

/** Returns the errors of a command that must fail without changing anything. */
async function refusalOf(site: TestSite, line: string): Promise<string> {
  const mark = site.mark();
  const [{ result, failure }] = (await site.run(line, undefined, { previewFirst: false })).stacks;
  assert.equal(result, "failed");
  assert.deepEqual(
    site.recordsSince(mark).filter(({ kind }) => /^(kubernetes|helm|git)\./.test(kind)),
    [],
  );
  return JSON.stringify(failure);
}

describe("edits that would break the user's objects", function () {
  this.timeout(900_000);

  describe("in a cluster", () => {
    const site = siteWith(clusterWith({ "cert-manager": true, "envoy-gateway": gateway("public") }));
    const edit = (name: string, last: number, allowDataLoss: string[] = []) =>
      site.edit("x", (config) => {
        Object.assign(config, { allowDataLoss });
        config.addons["envoy-gateway"] = gateway(name);
        config.network.loadBalancerRanges = [`192.168.7.200-192.168.7.${last}`];
      });

    it("are refused before the first change, also by plain Pulumi", async () => {
      await site.succeed("up x");
      await byHand(site, "x", ({ api }) => {
        for (const each of [route("public"), broker]) api.apply(each);
        api.setStatus(api.live(broker), { loadBalancer: { ingress: [{ ip: "192.168.7.215" }] } });
      });
      edit("internal", 210);
      const both = /Service default\/broker \(192.168.7.215\).*HTTPRoute default\/web/s;
      assert.match(await refusalOf(site, "up x --only"), both);
      const { code, output } = await pulumiCli(site, ["preview", "--stack", "x"]);
      assert.notEqual(code, 0);
      assert.match(output, both);
    });

    const targeted = async (...target: string[]) =>
      (await withPulumi(site, "x", (stack, options) => stack.up({ ...options, target }))).join("\n");
    const objects = () => JSON.stringify(site.world().parts.kubernetes.clusters);

    it("are refused at their resources with --target, while other add-ons pass", async () => {
      edit("public", 210);
      site.edit("x", ({ addons }) => Object.assign(addons, { "cert-manager": { values: { replicaCount: 2 } } }));
      assert.match(await targeted("**CiliumLoadBalancerIPPool**"), /was not updated: .*Service default\/broker/);
      assert.doesNotMatch(objects(), /192\.168\.7\.210/);
      const mark = site.mark();
      assert.equal(await targeted("**Release::x-cert-manager"), "");
      assert.equal(site.recordsSince(mark).filter(({ kind }) => kind.startsWith("helm.")).length, 1);
    });

    it("are refused with a --target that only deletes, also in its preview", async () => {
      edit("internal", 220);
      // The engine keeps whatever a resource that is not targeted depends on.
      const targets = ["**::x-envoy-gateway-gateway-public", "**::deletion-guard"];
      const refusal = /was not deleted: .*HTTPRoute default\/web/;
      assert.match(
        (await pulumiCli(site, ["preview", "--stack", "x", ...targets.map((each) => `--target=${each}`)])).output,
        refusal,
      );
      assert.match(await targeted(...targets), refusal);
      assert.match(objects(), /"Gateway\.[^"]*\/public"/);
    });

    it("pass with the override, after which `status` only warns", async () => {
      edit("internal", 215, ["envoy-gateway/gateway/public"]);
      await site.succeed("up x --only");
      await byHand(site, "x", ({ api }) => api.setStatus(api.live(broker), { loadBalancer: {} }));
      const { stacks } = await runCommand(site, 0, "status", "x", "--strict");
      assert.match(
        stacks[0].warnings.join("\n"),
        /no load balancer address: Service default\/broker.*no parent: HTTPRoute default\/web/s,
      );
    });

    it("do not stop a plain destroy", async () => {
      await byHand(site, "x", ({ api }) => api.apply(route("internal")));
      edit("other", 215);
      assert.match(await refusalOf(site, "up x --only"), /HTTPRoute default\/web/);
      assert.deepEqual(
        await withPulumi(site, "x", (stack, options) => stack.destroy({ ...options, runProgram: true })),
        [],
      );
      assert.deepEqual(site.world().parts.proxmox.vms, {});
    });
  });

  describe("with an issuer in the manifests", () => {
    const typeOf = (kind: string) => ({ apiVersion: "cert-manager.io/v1", kind });
    const issuer = { ...typeOf("ClusterIssuer"), metadata: { name: "testing" }, spec: { selfSigned: {} } };
    const certificate = {
      ...typeOf("Certificate"),
      metadata: { name: "web", namespace: "default" },
      spec: { secretName: "web", dnsNames: ["web.example.net"], issuerRef: { kind: issuer.kind, name: "testing" } },
    };
    const site = siteWith(clusterWith({ "cert-manager": { manifests: [issuer] } }));
    const uidOf = async () => {
      let uid = "";
      await byHand(site, "x", ({ api }) => (uid = api.live(issuer).metadata.uid));
      return uid;
    };

    it("do not include its move into a chart", async () => {
      await site.succeed("up x");
      await byHand(site, "x", ({ api }) => api.apply(certificate));
      const first = await uidOf();
      const chart = join(site.folder, "charts/pki");
      mkdirSync(join(chart, "templates"), { recursive: true });
      writeFileSync(join(chart, "Chart.yaml"), stringify({ apiVersion: "v2", name: "pki", version: "1.0.0" }));
      const write = (name: string) =>
        writeFileSync(join(chart, "templates/issuer.yaml"), stringify({ ...issuer, metadata: { name } }));
      site.edit("x", (config) => {
        config.addons = { "cert-manager": true, pki: { chart: { path: "charts/pki" }, after: ["cert-manager"] } };
      });
      write("other");
      assert.match(await refusalOf(site, "up x --only"), /Certificate default\/web would lose its issuer/);

      write("testing");
      const { stacks } = await site.run("up x --only", undefined, { previewFirst: false });
      const text = JSON.stringify(stacks[0].failure);
      const [, urn] = /the chart of pki now contains it.*? state delete '([^']+)'/.exec(text) ?? assert.fail(text);
      await runInLab(site.folder, `exec --stack x pulumi state delete ${urn} --yes`.split(" "));
      await site.succeed("up x --only");
      assert.equal(await uidOf(), first);
    });

    it("are refused while the control plane is only down", async () => {
      site.edit("x", ({ network }) => Object.assign(network, { loadBalancerRanges: ["192.168.7.200-192.168.7.210"] }));
      await withLab(site, ({ env }) => stopVms(env, ["xcp01"]));
      assert.match(await refusalOf(site, "up x --only"), /cannot check which objects break/);
    });
  });

  describe("with an add-on that only Git manages", () => {
    const repository = { url: "https://git.example.net/clusters.git", takesOver: true };
    const envoy = (name: string) => gateway(name, { delivery: "argocd" });
    const site = siteWith(
      clusterWith({ argocd: { settings: { repository } }, "cert-manager": true, "envoy-gateway": envoy("public") }),
    );

    it("are neither pushed nor rendered", async () => {
      // Engines cannot install Envoy Gateway beside a later one.
      site.edit("shared", ({ releases }) =>
        Object.assign(releases.stable, { cilium: "1.19.11", gatewayApi: undefined }),
      );
      await site.succeed("up x --push");
      await byHand(site, "x", ({ api }) => api.apply(route("public")));
      site.edit("x", ({ addons }) => Object.assign(addons, { "envoy-gateway": envoy("internal") }));
      assert.match(await refusalOf(site, "up x --only --push"), /HTTPRoute default\/web/);
      const to = join(site.folder, "git");
      execFileSync("git", [
        "clone",
        "--quiet",
        join(site.folder, ".orrery/lab/repositories/git.example.net/clusters.git"),
        to,
      ]);
      const request = { verb: "render", stack: "x", to, lab: true, json: true, folder: site.folder };
      await assert.rejects(renderCommand(request, site.folder), /HTTPRoute default\/web.*Nothing was written/s);
    });

    it("are pushed once the route lists both names", async () => {
      const both = route("public");
      both.spec.parentRefs.push(...route("internal").spec.parentRefs);
      await byHand(site, "x", ({ api }) => api.apply(both));
      assert.equal((await site.succeed("up x --only --push")).x.git.pushed.length, 1);
    });
  });

  describe("in a downstream cluster", () => {
    const site = siteWith(homeCluster({ network: ownRanges, workers: 1 }, { network: lan }));

    it("are refused", async () => {
      await site.succeed("up x");
      await byHand(site, "x", ({ api: { world } }) => {
        const media = new ClusterApi(world, Object.values(world.state.parts.kubernetes.clusters)[1]);
        media.apply(broker);
        media.setStatus(media.live(broker), { loadBalancer: { ingress: [{ ip: "192.168.7.209" }] } });
      });
      site.edit("x", ({ downstream }) => {
        downstream.clusters.media.network.loadBalancerRanges = ["192.168.7.200-192.168.7.205"];
      });
      assert.match(await refusalOf(site, "up x --only"), /in downstream cluster media: Service default\/broker/);
    });

    it("include turning off the announcements", async () => {
      site.edit("x", ({ downstream }) => {
        downstream.clusters.media.network.loadBalancerRanges = ownRanges.loadBalancerRanges;
        downstream.clusters.media.addons = { cilium: { settings: { l2Announcements: false } } };
      });
      const refusal = await refusalOf(site, "up x --only");
      assert.match(refusal, /in downstream cluster media: Service default\/broker \S+ would lose its announcement/);
    });

    it("leave a warning in `status` if they are made by hand", async () => {
      site.edit("x", ({ downstream }) => delete downstream.clusters.media.addons);
      await byHand(site, "x", ({ api: { world } }) => {
        const media = new ClusterApi(world, Object.values(world.state.parts.kubernetes.clusters)[1]);
        media.setStatus(media.live(broker), { loadBalancer: {} });
      });
      const { stacks } = await runCommand(site, 0, "status", "x", "--strict");
      const warning = /downstream cluster media: no load balancer address: Service default\/broker/;
      assert.match(stacks[0].warnings.join("\n"), warning);
    });
  });

  describe("in the first run on a state of version 1.7", () => {
    const { site } = storedSite("69989fd8");

    it("are refused", async () => {
      await byHand(site, "sol", ({ api }) => api.apply(route("public", "shop.sol.example.net")));
      site.edit("sol", ({ addons }) =>
        Object.assign(addons["envoy-gateway"].settings.gateway, { hostnames: ["*.example.org"] }),
      );
      assert.match(await refusalOf(site, "up sol --only"), /HTTPRoute default\/web \(shop.sol.example.net:443\)/);
    });
  });
});
