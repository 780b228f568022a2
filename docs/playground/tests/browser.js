// Chromium, a web host with the built site in one of its folders, and the command line.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { after, test } from "node:test";
import { chromium } from "playwright-core";

const { CHROMIUM, SEAWORTHY, SITE } = process.env;
const FOLDER = "/any/folder/";
const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };

export const scratch = mkdtempSync(join(tmpdir(), "playground-"));
const browser = await chromium.launch({ executablePath: CHROMIUM, args: ["--disable-gpu"] });
after(async () => {
  await browser.close();
  rmSync(scratch, { recursive: true });
});

async function serve({ url }, response) {
  const file = url.slice(FOLDER.length) || "index.html";
  const content = url.startsWith(FOLDER) && (await readFile(join(SITE, file)).catch(() => null));
  const headers = { "content-type": TYPES[extname(file)] ?? "application/octet-stream", "cache-control": "no-store" };
  response.writeHead(content ? 200 : 404, headers).end(content || "");
}

// A test that gets a new page, and a function that stops the host. It also fails if the page throws, breaks its content
// security policy, or asks another host for anything.
export function pageTest(name, body, options = {}) {
  test(name, { timeout: 900_000 }, async (t) => {
    const host = createServer(serve).listen(0, "127.0.0.1");
    const stopHost = () => host.close().closeAllConnections();
    t.after(stopHost);
    await once(host, "listening");
    const baseURL = `http://127.0.0.1:${host.address().port}${FOLDER}`;
    const page = await browser.newPage({ baseURL, reducedMotion: "reduce", serviceWorkers: "block", ...options });
    t.after(() => page.close());
    page.setDefaultTimeout(120_000);
    const problems = [];
    page.on("pageerror", (error) => problems.push(error.stack));
    page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
    page.on("request", (request) => {
      if (request.url().startsWith("http") && !request.url().startsWith(baseURL)) problems.push(request.url());
    });
    await body(page, stopHost).finally(() => assert.deepEqual(problems, []));
  });
}

// Waits until an element shows a text, and returns all of its text.
export async function shows(page, selector, hasText) {
  const found = page.locator(selector, { hasText });
  await found.waitFor();
  return found.textContent();
}

// The texts and rectangles of the next frame on a canvas, with their colours.
export const drawn = (page, id) =>
  page.evaluate(async (id) => {
    const context = byId(id).getContext("2d"),
      calls = [];
    const note = (text) => calls.push({ text, colour: context.fillStyle, alpha: context.globalAlpha });
    Object.assign(context, { fillText: (text) => note(String(text)), fillRect: () => note("") });
    // The plots are only drawn again if they have changed.
    plottedWith = "";
    redraw();
    await new Promise(requestAnimationFrame);
    return calls;
  }, id);

export const fingerprintIn = (text) => /fingerprint ([0-9a-f]{16})/.exec(text)[1];
export const shownFingerprint = async (page) => fingerprintIn(await shows(page, "#identity", "fingerprint"));

export const seaworthy = (...words) =>
  spawnSync(SEAWORTHY, words, { cwd: scratch, encoding: "utf8", maxBuffer: Infinity });

// Runs a line as a user would who has pasted it into a terminal.
export const shell = (line, env = {}) =>
  spawnSync("sh", ["-c", line], { cwd: scratch, encoding: "utf8", env: { ...process.env, ...env } });

export const writeScenario = (text) => writeFileSync(join(scratch, "scenario.json"), text);
