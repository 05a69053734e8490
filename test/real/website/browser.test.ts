/**
 * Builds the website of the manual, and reads it in Chromium: `npm run test:real -- website`.
 * The build installs its packages from the npm registry.
 * @needs chromium
 * @slow
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Browser, chromium, type Page } from "playwright-core";
import { chromiumPath } from "../../../tools/chromium.ts";

const root = resolve(import.meta.dirname, "../../..");
const dist = join(root, "tools/website/dist");
/** The test answers all requests from `dist`, so no server listens here. */
const origin = "http://localhost";

/** The page that each search must list first. */
const searches: Record<string, string> = {
  "delete cluster": "clusters",
  uninstall: "enable-add-ons",
  "pulumi preview": "pulumi",
  "GPU passthrough": "clusters",
  "install Orrery": "first-cluster",
  "add node": "clusters",
  "upgrade kubernetes": "upgrade",
  "restore volume": "backups",
  kubeconfig: "inspect",
  ingress: "traffic",
  "github actions": "ci",
  "power outage": "hosts",
  "rotate certificates": "replace-credentials",
  "helm chart": "own-charts",
  "leaked kubeconfig": "replace-credentials",
  "stack reference": "concepts",
  "rename cluster": "clusters",
  KMS: "state",
};

describe("the website in Chromium", () => {
  let browser: Browser;
  let page: Page;

  before(async () => {
    const env = { ...process.env, WEBSITE_URL: "" };
    execFileSync(process.execPath, [join(root, "tools/website/build.ts")], { env, stdio: "inherit" });
    browser = await chromium.launch({ executablePath: chromiumPath(), args: ["--disable-gpu"] });
    page = await browser.newPage({ baseURL: origin, viewport: { width: 1300, height: 900 } });
    page.setDefaultTimeout(120_000);
    // Starlight loads the search when the browser is idle, which it may never be on a busy machine.
    await page.addInitScript("window.requestIdleCallback = (callback) => setTimeout(callback)");
    await page.context().route("**", (route) => {
      const url = new URL(route.request().url());
      const path = join(dist, url.pathname.replace(/\/$/, "/index.html"));
      return url.origin === origin && existsSync(path) ? route.fulfill({ path }) : route.abort();
    });
  });
  after(() => browser?.close());

  it("says what Orrery is on its home page, and shows a preview", async () => {
    await page.goto("/");
    assert.match(await page.locator("main").innerText(), /Orrery is a Pulumi program.*luna: the change is refused/s);
  });

  it("has the first command, the pictures and the limits on its home page", async () => {
    await page.goto("/");
    assert.match(await page.locator("main").innerText(), /npm start.*Limits.*Nothing has run on physical machines/s);
    for (const name of ["overview.svg", "report.png"])
      await page.locator(`main img[src$="${name}"]`).evaluate((image: HTMLImageElement) => image.decode());
  });

  it("shows the picture of the report in the README, within the width of the text", async () => {
    await page.goto("/overview/");
    const picture = page.locator('main img[src$="report.png"]');
    await picture.evaluate((image: HTMLImageElement) => image.decode());
    assert.ok(await picture.evaluate((image) => image.clientWidth <= image.parentElement.clientWidth));
  });

  it("has four parts in its sidebar", async () => {
    await page.goto("/contents/");
    const parts = await page.locator(".top-level > li > details > summary").allInnerTexts();
    assert.deepEqual(parts, ["Get started", "Guides", "Reference", "Development"]);
  });

  for (const name of ["configuration", "api", "add-ons", "commands", "general"]) {
    it(`shows all columns of the tables in ${name}.md at 1,300 pixels`, async () => {
      await page.goto(`/reference/${name}/`);
      const tables = page.locator("main table");
      assert.ok((await tables.count()) > 0);
      const overflowing = await tables.evaluateAll((all) =>
        all
          .filter((table) => table.scrollWidth > table.parentElement.clientWidth + 1)
          .map((table) => table.querySelector("td").textContent),
      );
      assert.deepEqual(overflowing, []);
    });
  }

  it("shows no Mermaid source in the examples", async () => {
    for (const file of globSync("examples/*/README.md", { cwd: root })) {
      await page.goto(`/${dirname(file)}/`);
      assert.equal(await page.locator('[data-language="mermaid"]').count(), 0, file);
    }
  });

  for (const example of ["frr", "home", "harvester", "sveltos-flux"]) {
    it(`shows the diagram of the example ${example} in the colors of each theme`, async () => {
      await page.goto(`/examples/${example}/`);
      const diagram = page.locator('main img[src$=".svg"]');
      assert.equal(await diagram.count(), 1);
      await diagram.evaluate((image: HTMLImageElement) => image.decode());
      const { x, y } = await diagram.boundingBox();
      const pictureIn = async (theme: string): Promise<Buffer> => {
        await page.locator("header starlight-theme-select select").selectOption(theme);
        // Without the corners, where the page shows through.
        return page.screenshot({ clip: { x: x + 20, y: y + 20, width: 100, height: 100 } });
      };
      assert.ok(!(await pictureIn("light")).equals(await pictureIn("dark")));
    });
  }

  for (const [words, name] of Object.entries(searches)) {
    it(`finds ${name}.md first for "${words}"`, async () => {
      await page.goto("/");
      await page.locator("button[data-open-modal]").click();
      await page.locator(".pagefind-ui__search-input").fill(words);
      const first = page.locator(".pagefind-ui__result").first().locator("a").first();
      assert.equal(await first.getAttribute("href"), `/${name}/`);
    });
  }
});
