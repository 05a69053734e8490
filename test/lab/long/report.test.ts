import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Browser, chromium, type Page } from "playwright-core";
import { renderPage } from "../../../src/cli/report/page.ts";
import { chromiumPath } from "../../../tools/chromium.ts";
import { clusterIn, now, statusOf } from "../../support/fleet-status.ts";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

describe("the report in Chromium", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-report-"));
  let browser: Browser;
  let page: Page;
  let problems = [];
  let pages = 0;

  before(async () => {
    browser = await chromium.launch({ executablePath: chromiumPath(), args: ["--disable-gpu", "--disable-quic"] });
    page = await browser.newPage({ offline: true });
    page.setDefaultTimeout(120_000);
    page.on("pageerror", (error) => problems.push(error.message));
    page.on("console", (message) => problems.push(message.text()));
    page.on("request", (request) => request.isNavigationRequest() || problems.push(request.url()));
  });
  beforeEach(() => {
    problems = [];
  });
  afterEach(() => assert.deepEqual(problems, []));
  after(async () => {
    await browser?.close();
    rmSync(folder, { recursive: true });
  });

  async function open(status) {
    const file = join(folder, `${pages++}.html`);
    writeFileSync(file, renderPage(status, now));
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.goto(pathToFileURL(file).href);
  }

  async function find(text) {
    await page.getByRole("searchbox").fill(text);
    return page.locator("#results a").allTextContents();
  }

  const focused = () => page.evaluate(() => document.activeElement.closest("[id]")?.id);

  it("finds addresses in any notation, VM IDs, nodes and add-ons", async () => {
    await open(statusOf(3));
    const { name, host, vmId, addresses } = clusterIn(statusOf(3), "luna").summary.nodes[3];
    const [ipv6, ipv4] = addresses;
    const expected = `${name} worker of luna on ${host} · VM ${vmId} · ${ipv6} · ${ipv4}`;
    const long = ipv6.replace("::", ":0:0:0:0:0000:").toUpperCase();
    for (const text of [ipv4, ipv6, long, `[${ipv6}]:50000`, `${ipv4}/24`, `${vmId}`, ` ${name.toUpperCase()} `]) {
      assert.equal((await find(text))[0], expected, text);
    }
    assert.deepEqual(await find("10.102.200.7"), ["10.102.128.0/17 pods of luna"]);
    assert.deepEqual(await find("fd00:101:96::a"), ["fd00:101:96::/112 services of sol"]);
    assert.match((await find("https://[fd00:101::10]:6443"))[0], /Kubernetes API of sol$/);
    assert.match((await find("cert-man sol")).join("\n"), /^cert-manager add-on of sol · \S+$/);
    assert.deepEqual(await find("(.*"), []);
    assert.equal(await page.getByRole("status").textContent(), "No matches");
  });

  it("works with a keyboard alone", async () => {
    await open(statusOf(30));
    const row = page.locator('[id="node.terra.terracp01"]');
    assert.equal(await row.isVisible(), false);
    await page.keyboard.type("terracp01\n");
    assert.equal(await focused(), "node.terra.terracp01");
    const { y } = await row.boundingBox();
    assert.ok(y > 60 && y < 780, `${y}`);
    await page.keyboard.type("/solwk");
    for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await page.keyboard.press(key);
    assert.equal(await focused(), "node.sol.solwk02");
    await page.keyboard.type("luna\n ");
    assert.equal(await page.locator('[id="cluster.luna"]').getAttribute("open"), null);
    await page.keyboard.type("x");
    await page.keyboard.press("Escape");
    assert.equal(await page.getByRole("searchbox").inputValue(), "");
    assert.equal(await page.locator("#results").isVisible(), false);
  });

  it("fits a phone, a tablet and a desktop with 1, 3 and 30 clusters", async () => {
    for (const size of [1, 3, 30]) {
      await open(statusOf(size));
      await page.locator("details").evaluateAll((all) => all.map((each) => each.toggleAttribute("open", true)));
      for (const width of [320, 768, 1000, 1280]) {
        await page.setViewportSize({ width, height: 800 });
        const rightmost = await page.evaluate(() => {
          const edges = [...document.querySelectorAll("#clusters td")].map(
            (each) => each.getBoundingClientRect().right,
          );
          return Math.max(document.documentElement.scrollWidth, ...edges);
        });
        assert.ok(rightmost <= width, `${size} clusters need ${rightmost} of ${width} pixels`);
      }
    }
  });

  it("follows the light and the dark scheme, with a contrast of 4.5 to 1", async () => {
    await open(statusOf(1));
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      const luminances = async (names) => {
        const style = (all) => all.map((name) => getComputedStyle(document.body).getPropertyValue(`--${name}`));
        return (await page.evaluate(style, names)).map(luminanceOf);
      };
      const texts = await luminances(["text", "dim", "ok", "warn", "bad", "info"]);
      for (const ground of await luminances(["page", "card", "soft"])) {
        assert.equal(ground > 0.5, colorScheme === "light");
        for (const text of texts) assert.ok((Math.max(text, ground) + 0.05) / (Math.min(text, ground) + 0.05) >= 4.5);
      }
    }
  });

  it("shows the users' text as text", async () => {
    const text = `</script><!--<img src=x> "R&D" &amp; $& 'é'`;
    const status = statusOf(1);
    const luna = clusterIn(status, "luna");
    Object.assign(luna, { stack: text, warnings: [text] });
    Object.assign(luna.summary, { purpose: text, owner: text });
    luna.summary.addons[0].name = text;
    await open(status);
    assert.equal(await page.locator("img").count(), 0);
    assert.equal(await page.locator(".name small").textContent(), text);
    assert.equal((await find("R&D healthy"))[0], `${text} cluster · ${text} · ${text} · Healthy`);
    await page.keyboard.press("Enter");
    assert.match(await focused(), /^cluster\./);
  });

  it("is written by the command for a fleet in the lab, without secrets", async function () {
    this.timeout(600_000);
    const site = new TestSite();
    try {
      await site.deploy("luna");
      site.addStack("terra");
      site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 4 } } }));
      const root = join(import.meta.dirname, "../../..");
      const args = [
        join(root, "tools/run.js"),
        join(root, "src/cli/main.ts"),
        "report",
        "--lab",
        "--folder",
        site.folder,
      ];
      const to = join(folder, "new", "site");
      const { status, stdout, stderr } = spawnSync(process.execPath, [...args, "--to", to], { encoding: "utf8" });
      checkOutput(stdout + stderr);
      assert.equal(status, 0, stdout + stderr);
      await page.goto(`${pathToFileURL(join(to, "index.html")).href}#cluster.luna`);
      const textOf = (id) => page.locator(`[id="${id}"]`).innerText();
      assert.match(await textOf("cluster.luna"), /Healthy.*1 change.*36\d days left.*add node lunawk04/s);
      assert.match(await textOf("cluster.terra"), /Not deployed/);
      assert.match(await textOf("host.pve01"), /Online.*of 4096 GiB.*If pve01 fails.*keep quorum \(2 of 3 left\)/s);
      const written = readFileSync(join(to, "index.html"), "utf8") + JSON.stringify(await site.run("status --json"));
      const credentials = ["kubeconfig", "talosconfig"].map((name) => site.read(`.orrery/lab/luna/${name}`)).join("");
      const secrets = credentials.match(/[A-Za-z0-9+/]{60,}/g);
      assert.ok(secrets.length >= 6);
      assert.deepEqual(
        secrets.filter((secret) => written.includes(secret)),
        [],
      );
    } finally {
      site.remove();
    }
  });
});

/** Source: w3.org/TR/WCAG22, "relative luminance". */
function luminanceOf(hex: string): number {
  const digits = hex.length === 4 ? hex.replace(/\w/g, "$&$&") : hex;
  const [red, green, blue] = digits.match(/\w\w/g).map((pair) => {
    const value = Number.parseInt(pair, 16) / 255;
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}
