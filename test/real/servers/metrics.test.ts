/**
 * Runs Prometheus 2 in the management cluster, and as an agent in `media`.
 * The test stands in for the chart and the operator, which translate the values; for Envoy, which follows the route and
 * checks the password; and for the scraped API servers.
 * It also stands in for the Secrets.
 * @needs prometheus promtool
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type RequestListener, request, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { secretPlaceholder, type Values } from "../../../src/addons/addon.ts";
import { freePort } from "../../support/ports.ts";
import { downstream, managementObjects, named, objectOf, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";

type SecretKey = { name: string; key: string };

interface PrometheusValues {
  agentMode: boolean;
  prometheusSpec: {
    externalLabels: Values;
    scrapeClasses: { default?: boolean; relabelings: { targetLabel: string; replacement: string }[] }[];
    remoteWrite?: { url: string; basicAuth: { username: SecretKey; password: SecretKey } }[];
    enableRemoteWriteReceiver?: boolean;
    retention?: string;
    retentionSize?: string;
  };
}

interface Route {
  hostnames: string[];
  rules: {
    matches: { path: { value: string }; method: string }[];
    filters: [{ urlRewrite: { path: { replaceFullPath: string } } }];
  }[];
}

describe("metrics of downstream clusters, with Prometheus", () => {
  const servers = new Servers();
  const central = named(sol.addons, "kube-prometheus-stack");
  const agent = named(downstream.addons.media, "kube-prometheus-stack");
  const route = objectOf(managementObjects, "HTTPRoute", "downstream-metrics").spec as Route;
  const password = randomUUID();
  const standIns: Server[] = [];
  let [receiver, gateway, target, authority] = ["", "", "", ""];
  let isDown = false;
  let sample = 1;
  let scraped = 0;

  const forward: RequestListener = (incoming, response) => {
    const { url, method, headers } = incoming;
    const rule = route.rules.find(({ matches }) =>
      matches.some((one) => one.path.value === url && one.method === method),
    );
    if (isDown) return response.writeHead(503).end();
    if (!rule) return response.writeHead(404).end();
    if (headers.authorization !== `Basic ${btoa(`media:${password}`)}`) return response.writeHead(401).end();
    const backend = request(`http://${receiver}${rule.filters[0].urlRewrite.path.replaceFullPath}`, {
      method,
      headers,
    });
    backend.on("response", (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502)));
    return incoming.pipe(backend.on("error", () => response.destroy()));
  };

  async function listen(server: Server): Promise<string> {
    standIns.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  function secretValue({ name, key }: SecretKey): string {
    return (named(agent.secrets, name).keys[key] ?? assert.fail(key)).replace(secretPlaceholder, password);
  }

  function throughGateway(url: string): string {
    assert.ok(route.hostnames.includes(new URL(url).host), url);
    return Object.assign(new URL(url), { host: gateway }).href;
  }

  /** Returns the address of the server. */
  async function startPrometheus(name: string, values: Values): Promise<string> {
    const { agentMode, prometheusSpec: spec } = values.prometheus as PrometheusValues;
    const relabelings = spec.scrapeClasses.find((each) => each.default)?.relabelings ?? [];
    const job = {
      job_name: "apiserver",
      metrics_path: `/${name}`,
      static_configs: [{ targets: [target] }],
      relabel_configs: relabelings.map(({ targetLabel, replacement }) => ({ target_label: targetLabel, replacement })),
    };
    const config = {
      global: { scrape_interval: "1s", external_labels: spec.externalLabels },
      scrape_configs: [job],
      remote_write: spec.remoteWrite?.map(({ url, basicAuth }) => ({
        url: throughGateway(url),
        basic_auth: { username: secretValue(basicAuth.username), password: secretValue(basicAuth.password) },
      })),
    };
    const address = `127.0.0.1:${await freePort()}`;
    const flags = [
      `--config.file=${servers.file(`${name}.json`, JSON.stringify(config))}`,
      `--web.listen-address=${address}`,
      ...(agentMode ? ["--enable-feature=agent", `--storage.agent.path=${name}`] : [`--storage.tsdb.path=${name}`]),
      ...(spec.enableRemoteWriteReceiver ? ["--web.enable-remote-write-receiver"] : []),
      ...(spec.retention ? [`--storage.tsdb.retention.time=${spec.retention}`] : []),
      ...(spec.retentionSize ? [`--storage.tsdb.retention.size=${spec.retentionSize}`] : []),
    ];
    servers.start(["prometheus", ...flags], { SSL_CERT_FILE: authority });
    await eventually(() => servers.run(["curl", "--fail", `http://${address}/-/ready`]));
    return address;
  }

  /** Returns the clusters in the result of a query to the central Prometheus. */
  function clustersOf(query: string): string[] {
    const answer = servers.run(["curl", "--data-urlencode", `query=${query}`, `http://${receiver}/api/v1/query`]);
    const result: { metric: { cluster: string } }[] = JSON.parse(answer).data.result;
    return result.map(({ metric }) => metric.cluster).sort();
  }

  before(async () => {
    const { certificate, key } = servers.certificate("gateway");
    authority = certificate;
    gateway = await listen(createTlsServer({ cert: readFileSync(certificate), key: readFileSync(key) }, forward));
    target = await listen(
      createServer(({ url }, response) => {
        if (url === "/media") scraped++;
        response.setHeader("Content-Type", "text/plain").end(`sample ${sample}\n`);
      }),
    );
    receiver = await startPrometheus("sol", central.values);
    await startPrometheus("media", agent.values);
  });
  after(async () => {
    await servers.stop();
    for (const server of standIns) server.close();
  });

  it("stores the metrics of both clusters, each with its name", async () => {
    await eventually(() => assert.deepEqual(clustersOf("sample == 1"), ["media", "sol"]));
  });

  it("receives what the agent has scraped while the gateway was down", async () => {
    const query = 'max_over_time(sample{cluster="media"}[1h]) == 2';
    [isDown, sample, scraped] = [true, 2, 0];
    // The agent sends a batch every five seconds.
    await eventually(() => assert.ok(scraped > 3));
    sample = 1;
    await eventually(() => assert.ok(scraped > 12));
    assert.deepEqual(clustersOf(query), []);
    isDown = false;
    await eventually(() => assert.deepEqual(clustersOf(query), ["media"]));
  });

  it("alerts for a day about a cluster that stops reporting", () => {
    const files = Object.entries(central.values.additionalPrometheusRulesMap as Values).map(([name, rules]) =>
      servers.file(`${name}.json`, JSON.stringify(rules)),
    );
    const firing = (time: string, ...clusters: string[]) => ({
      eval_time: time,
      expr: 'group by (cluster) (ALERTS{alertname="ClusterNotReporting", alertstate="firing"})',
      exp_samples: clusters.map((cluster) => ({ labels: `{cluster="${cluster}"}`, value: 1 })),
    });
    const test = {
      interval: "1m",
      input_series: [
        { series: 'up{job="apiserver", cluster="sol"}', values: "1+0x1500" },
        { series: 'up{job="apiserver", cluster="media"}', values: "1+0x10" },
      ],
      promql_expr_test: [firing("20m"), firing("30m", "media"), firing("24h", "media"), firing("25h")],
    };
    const file = servers.file("alerts.json", JSON.stringify({ rule_files: files, tests: [test] }));
    assert.match(servers.run(["promtool", "test", "rules", file]), /SUCCESS/);
  });
});
