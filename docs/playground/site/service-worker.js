// Keeps a copy of the playground, so that it works offline. `build` fills in the files and their version.
// A new version takes over when no tab uses the old one, so that a page never mixes two.

const FILES = "./ {files}".split(" ");
// Other folders of the host may have caches of their own.
const PREFIX = `seaworthy ${registration.scope} `;
const CACHE = PREFIX + "{version}";

async function install() {
  const cache = await caches.open(CACHE);
  await cache.addAll(FILES.map((file) => new Request(file, { cache: "no-cache" })));
}

async function activate() {
  for (const name of await caches.keys()) if (name.startsWith(PREFIX) && name !== CACHE) await caches.delete(name);
  await clients.claim();
}

async function respond(request) {
  return (await caches.match(request, { cacheName: CACHE, ignoreSearch: true, ignoreVary: true })) ?? fetch(request);
}

addEventListener("install", (event) => event.waitUntil(install()));
addEventListener("activate", (event) => event.waitUntil(activate()));
addEventListener("fetch", (event) => event.respondWith(respond(event.request)));
