import assert from "node:assert/strict";
import { withNames } from "../../../../../src/addons/gateway-listeners.ts";
import { platformAddons, platformConfig } from "../../../../support/platform.ts";
import { refused } from "../../../catalogue/planned.ts";
import { byGit, byPulumi, type Deploy } from "./deliveries.ts";

describe("the names of a gateway's listeners", () => {
  const https = (hostname: string) => ({ protocol: "HTTPS", port: 443, hostname });
  /** Title, deployed names, hostnames, their names, and the names in the stack file. */
  const table: [string, Record<string, string>, string, string, Record<string, string>?][] = [
    ["follow the positions in a new gateway", {}, "a b c", "https https-2 https-3"],
    ["stay if a hostname is inserted", { a: "https", b: "https-2" }, "c a b", "https-3 https https-2"],
    ["stay if hostnames are reordered", { a: "https", b: "https-2" }, "b a", "https-2 https"],
    ["stay if a hostname is removed", { a: "https", b: "https-2" }, "b", "https-2"],
    ["pass to a hostname that replaces another", { a: "https", b: "https-2" }, "c b", "https https-2"],
    ["pass to a wildcard that serves the same routes", { "a.x": "https" }, "b.y *.x", "https-2 https"],
    ["fill a gap", { b: "https-2" }, "b c", "https-2 https"],
    ["come from the stack file first", { a: "https" }, "a b", "https-2 https", { b: "https" }],
  ];
  for (const [title, deployed, hostnames, expected, written = {}] of table) {
    it(title, () => {
      const before = Object.entries(deployed).map(([hostname, name]) => ({ ...https(hostname), name }));
      const names = withNames(hostnames.split(" ").map(https), written, before).map(({ name }) => name);
      assert.equal(names.join(" "), expected);
    });
  }

  it("are separate for passthrough", () => {
    const tls = (hostname: string) => ({ ...https(hostname), protocol: "TLS" });
    const before = withNames([https("a"), tls("b")], {});
    const names = withNames([https("b"), tls("c"), tls("a")], {}, before).map(({ name }) => name);
    assert.deepEqual(names, ["https", "tls", "tls-2"]);
  });

  it("are unique in the stack file, and belong to its hostnames", () => {
    const listenerNames = { "a.example.net": "web", "b.example.net": "web", "c.example.net": "http" };
    const gateway = { hostnames: ["a.example.net", "b.example.net"], listenerNames };
    const path = "addons.envoy-gateway.settings.gateway.listenerNames";
    assert.deepEqual(refused("sol", { "cert-manager": true, "envoy-gateway": { settings: { gateway } } }), [
      `${path}: is already the name of another listener`,
      `${path}: is not a hostname of the gateway; a.example.net or b.example.net`,
      `${path}: is already the name of another listener`,
    ]);
  });
});

describe("a deployed listener", () => {
  const git = byGit();
  const addonsOf = (gateway: object, more = {}) => ({
    "cert-manager": true,
    "envoy-gateway": { settings: { gateway }, ...more },
  });
  const own = (delivery: string) => (gateway: object) => ({
    domain: "media.example.net",
    addons: {
      ...(delivery !== "direct" && { [delivery]: delivery === "argocd" ? platformAddons.argocd : true }),
      ...addonsOf(gateway, { delivery }),
    },
  });
  const below = (settings: object) => (gateway: object) =>
    platformConfig({ ...settings, clusters: { media: { id: 1, addons: addonsOf(gateway) } } });
  const [usual, blog] = ["*.media.example.net", "blog.example.org"];

  /** Returns the name of the listener for the blog, which is the last one before its hostname in JSON and in YAML. */
  const nameOfBlog = (text: string) =>
    text
      .slice(0, text.indexOf(blog))
      .match(/(?<=name\W+)https[-\d]*/g)
      ?.at(-1);

  const table: [string, () => Deploy, (gateway: object) => object][] = [
    ["Pulumi", byPulumi, own("direct")],
    ["Pulumi in a downstream cluster", byPulumi, below({})],
    ["Argo CD from Git", git, own("argocd")],
    ["Flux from Git", git, own("flux")],
    ["Sveltos from Git", git, own("sveltos")],
    ["Sveltos from Git in a downstream cluster", git, below({ delivery: "git" })],
    ["Argo CD from Git in a downstream cluster", git, below({ delivery: "git", platform: "argocd" })],
  ];
  for (const [title, start, clusterOf] of table) {
    it(`keeps its name if a hostname is inserted, and the hint records that: ${title}`, () => {
      const deploy = start();
      assert.deepEqual(deploy(clusterOf({})), deploy(clusterOf({})));
      const hostnames = [blog, usual];
      const inserted = deploy(clusterOf({ hostnames }));
      assert.equal(nameOfBlog(inserted.text), "https-2");
      assert.match(
        inserted.warnings.join("\n"),
        /^add-on \S*envoy-gateway: its listeners keep their deployed names, .*; set \S*addons\.envoy-gateway\.settings\.gateway\.listenerNames to \{ "blog\.example\.org": https-2, "\*\.media\.example\.net": https \}$/,
      );
      assert.deepEqual(deploy(clusterOf({ hostnames })), inserted);
      const written = clusterOf({ hostnames, listenerNames: { [blog]: "https-2", [usual]: "https" } });
      assert.deepEqual(deploy(written), { text: inserted.text, warnings: [] });
      assert.equal(nameOfBlog(start()(written).text), "https-2");
      assert.equal(nameOfBlog(start()(clusterOf({ hostnames })).text), "https");
    });
  }

  it("needs no warning if a hostname is appended", () => {
    const deploy = byPulumi();
    deploy(own("direct")({}));
    assert.deepEqual(deploy(own("direct")({ hostnames: [usual, blog] })).warnings, []);
  });

  it("has one warning if a more specific listener takes its requests", () => {
    const deploy = byPulumi();
    deploy(own("direct")({}));
    const cluster = own("direct")({ hostnames: [usual, "shop.media.example.net"] });
    assert.deepEqual(deploy(cluster).warnings, [
      "add-on envoy-gateway: the new listener https-2 takes the requests for shop.media.example.net from the listener https; in routes for that hostname, change sectionName to https-2",
    ]);
    assert.deepEqual(deploy(cluster).warnings, []);
  });

  it("does not pass its name to a new downstream cluster", () => {
    const deploy = byPulumi();
    const media = { id: 1, addons: addonsOf({ hostnames: [usual, blog] }) };
    deploy(platformConfig({ clusters: { media } }));
    const shop = { id: 2, addons: addonsOf({ hostnames: [blog] }) };
    assert.deepEqual(deploy(platformConfig({ clusters: { media, shop } })).warnings, []);
  });
});
