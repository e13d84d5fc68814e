// The service worker, which makes visited pages work offline. The build fills in the list of files and a hash of
// their contents.
//
// Each version of the site has its own cache, which is filled in one step. After an update, the previous worker stays
// in charge until its last tab closes, even though it's already serving the new pages. A worker therefore reads the
// caches of all versions, and it accepts files that its own version doesn't list.

import { fetchPacked } from "./engine/unpack";

/** The part of a service worker's global scope that this file uses. */
interface WorkerScope {
  registration: { scope: string };
  addEventListener(type: "install" | "activate", listener: (event: ExtendableEvent) => void): void;
  addEventListener(type: "message", listener: (event: ExtendableEvent & { data: string[] }) => void): void;
  addEventListener(type: "fetch", listener: (event: FetchEvent) => void): void;
}

/** A service worker event. waitUntil keeps the worker alive until the promise settles. */
interface ExtendableEvent {
  waitUntil(done: Promise<unknown>): void;
}

/** A request that the service worker has intercepted and may respond to. */
interface FetchEvent extends ExtendableEvent {
  request: Request;
  respondWith(response: Promise<Response>): void;
}

declare const __PRECACHE__: { version: string; files: string[]; pages: string[]; onDemand: string[] };
/** The pattern in shared/lab-fragment.ts. */
declare const __LAB_FRAGMENT__: string;

const scope = globalThis as unknown as WorkerScope;
const { version, files, pages, onDemand } = __PRECACHE__;

/** The base URL of the site, with a trailing slash. */
const root = scope.registration.scope;

// All sites on an origin share its caches, so the names include this site's base URL.
const versionPrefix = `castaway ${root} `;
const versionCache = versionPrefix + version;

/** Visited guides outlive an update. Each is stored with its own script and styles, so it needs no version. */
const guideCache = `castaway-guides ${root}`;

/** A page that takes longer than this to arrive in full is served from the cache. */
const networkTimeoutMs = 3000;

scope.addEventListener("install", (event) => event.waitUntil(precache()));

scope.addEventListener("activate", (event) => event.waitUntil(replaceOlderVersions()));

scope.addEventListener("message", (event) => event.waitUntil(keep(event.data)));

scope.addEventListener("fetch", (event) => {
  const { request } = event;
  if (request.method !== "GET" || !request.url.startsWith(root)) return;
  if (isAsset(request.url)) event.respondWith(cacheFirst(request));
  else if (request.mode === "navigate" || isGuide(request.url)) event.respondWith(networkFirst(request));
});

/** An asset's name contains a hash of its contents, so a cached copy is never stale. */
const isAsset = (url: string) => /^(docs\/)?assets\//.test(url.slice(root.length));

const isGuide = (url: string) => url.startsWith(`${root}docs/`);

/** Returns the URL under which a file is cached. */
const cacheKey = (url: string) => url.replace(/(index\.html)?([?#].*)?$/, "");

/** Returns the URL of an asset without its hash, which is the same in all versions of the site. */
const withoutHash = (url: string) => url.replace(/-[\w-]{8}(\.\w+)$/, "$1");

/** Returns the names of the versions' caches, oldest first. */
const versionCaches = async () => (await caches.keys()).filter((name) => name.startsWith(versionPrefix));

/** Downloads this version of the site. A file of onDemand is included only if the visitor has used it before. */
async function precache(): Promise<void> {
  const names = await versionCaches();
  const cached = await Promise.all(names.map(async (name) => (await caches.open(name)).keys()));
  const used = new Set(cached.flat().map((request) => withoutHash(request.url)));
  const wanted = files.filter((file) => !onDemand.includes(file) || used.has(withoutHash(root + file)));
  const freshPages = pages.map((name) => new Request(cacheKey(root + name), { cache: "no-cache" }));

  // Caches are ordered by creation, and the version installed last must have the newest one. After a rollback, this
  // version might still have a cache that is older than the withdrawn version's.
  if (names.at(-1) !== versionCache) await caches.delete(versionCache);
  const cache = await caches.open(versionCache);
  await addAll(cache, [...freshPages, ...wanted.map((file) => new Request(root + file))]);
}

/** Deletes the caches of older versions, after taking over the files that they have kept for this one. */
async function replaceOlderVersions(): Promise<void> {
  const cache = await caches.open(versionCache);
  for (const url of onDemand.map((file) => root + file)) {
    const kept = await findCached(url);
    if (kept && !(await cache.match(url))) await cache.put(url, kept);
  }

  const names = await versionCaches();
  await Promise.all(names.slice(0, names.indexOf(versionCache)).map((name) => caches.delete(name)));
}

/** Caches the files that a page reports using. It stores all or none, so a guide never lacks its styles. */
async function keep(urls: string[]): Promise<void> {
  const missing = new Set<string>();
  for (const url of urls) {
    if (!isAsset(url) || !(await findCached(url))) missing.add(cacheKey(url));
  }

  const cache = await caches.open(urls.some(isGuide) ? guideCache : versionCache);
  await addAll(
    cache,
    [...missing].map((url) => new Request(url)),
  );
}

/** The hosted site has its modules as xz. The cache has them unpacked, so that later visits start sooner. */
const isPacked = ({ url }: Request) => import.meta.env.MODE === "site" && url.endsWith(".wasm");

/** Like Cache.addAll, but unpacks the modules. Their names are unique, so a failure may leave some behind. */
async function addAll(cache: Cache, requests: Request[]): Promise<void> {
  for (const { url } of requests.filter(isPacked)) await cache.put(url, await fetchPacked(url));
  await cache.addAll(requests.filter((request) => !isPacked(request)));
}

/** Returns the newest cached copy of a file. */
async function findCached(url: string): Promise<Response | undefined> {
  const names = isGuide(url) ? [guideCache] : await versionCaches();
  for (const cacheName of names.toReversed()) {
    const response = await caches.match(cacheKey(url), { cacheName, ignoreVary: true });
    if (response) return response;
  }
  return undefined;
}

async function cacheFirst(request: Request): Promise<Response> {
  return (await findCached(request.url)) ?? (isPacked(request) ? fetchPacked(request.url) : fetch(request));
}

/** Prefers the network, so that an update appears at once, unless the connection or the server is failing. */
async function networkFirst(request: Request): Promise<Response> {
  const substitute = (await findCached(request.url)) ?? redirectToParent(request.url);
  if (!substitute) return request.mode === "navigate" ? fetch(request).catch(offlinePage) : fetch(request);

  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), networkTimeoutMs);
  try {
    const response = await fetch(request, { signal: timeout.signal });
    await response.clone().arrayBuffer(); // fetch resolves at the headers, but the body can stall too
    return response.status < 500 ? response : substitute;
  } catch {
    return substitute;
  } finally {
    clearTimeout(timer);
  }
}

/** Returns what to show instead of a page that can't be loaded and hasn't been visited. */
function offlinePage(): Response {
  const html = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Offline · Castaway</title>
    <meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
    <body style="margin: 2rem; font: 1.125rem/1.5 system-ui, sans-serif"><main><h1>You’re offline</h1>
    <p>A guide works offline only once you’ve visited it. Reload this page when you’re connected again.</p>
    <p>Until then, try <a href="${root}lab.html">the lab</a> or <a href="${root}learn.html">the lessons</a>.</p>`;
  return new Response(html, { status: 503, headers: { "Content-Type": "text/html" } });
}

/**
 * Redirects the page of one bug, lesson, or question to the cached page that can show any of them: bugs/NAME.html
 * becomes bugs.html#NAME. Returns undefined for any other URL.
 */
function redirectToParent(url: string): Response | undefined {
  const [, page, name] =
    /^(bugs|lessons|questions)\/([\w-]+)\.html$/.exec(cacheKey(url).slice(root.length)) ?? [];
  if (!name) return undefined;

  const { search, hash } = new URL(url);
  const params = hash.replace(/^[^&]*/, "");
  const asksForLab = page === "questions" && RegExp(__LAB_FRAGMENT__).test(hash); // as in questions/NAME.html#q=OTHER
  if (asksForLab) return Response.redirect(`${root}lab.html${search}${hash}`);
  return Response.redirect(`${root}${page}.html${search}#${name}${params}`);
}
