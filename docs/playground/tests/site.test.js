import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { pageTest, shows } from "./browser.js";

const NOTICES = "THIRD-PARTY-LICENSES.txt";

test("the page links to the licences of its dependencies, which are not in the offline copy", () => {
  const read = (name) => readFileSync(join(process.env.SITE, name), "utf8");
  assert.ok(read("index.html").includes(`href="${NOTICES}"`));
  assert.match(read(NOTICES), /^serde /m);
  assert.ok(!read("service-worker.js").includes(NOTICES));
});

test("all files that a visit downloads have at most 2 MB with gzip", (t) => {
  const names = readdirSync(process.env.SITE, { recursive: true });
  const files = names.filter((name) => name.includes(".") && name !== NOTICES);
  const bytes = files.reduce((sum, name) => sum + gzipSync(readFileSync(join(process.env.SITE, name))).length, 0);
  t.diagnostic(`${bytes} bytes`);
  assert.ok(bytes <= 2_000_000);
});

pageTest("the content security policy allows only the site's own files and WebAssembly", async (page) => {
  await page.goto("");
  const policy = await page.getAttribute("meta[http-equiv=Content-Security-Policy]", "content");
  const sources = policy.split("; ").flatMap((directive) => directive.split(" ").slice(1));
  assert.match(policy, /^default-src 'none'/);
  assert.deepEqual(new Set(sources), new Set(["'none'", "'self'", "'wasm-unsafe-eval'"]));
});

pageTest(
  "after the first visit, the playground works without its host",
  async (page, stopHost) => {
    await page.goto("");
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    stopHost();
    await page.goto("?again#story=stale-read&bug&step=5");
    await shows(page, "#verdict", "VIOLATION");
    await page.click("#to-editor");
    await shows(page, "#name", "find-the-bug");
  },
  { serviceWorkers: "allow" },
);

pageTest(
  "every mode fits on a phone in dark mode, and a tap crashes a node",
  async (page) => {
    for (const [mode, name] of Object.entries({ story: "kill-the-leader", editor: "find-the-bug", live: "live" })) {
      await page.goto(`#${mode}`);
      await shows(page, "#name", name);
      assert.deepEqual(await page.evaluate(() => [document.documentElement.scrollWidth, isDark]), [360, true]);
    }
    await page.tap("#node-3");
    await shows(page, "#node-3", "down");
  },
  { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true, colorScheme: "dark" },
);
