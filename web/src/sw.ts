// The service worker, which makes the playground work offline after the first visit. The build fills in the
// list of files and a hash of their contents.

/** The part of a service worker's global scope that this file uses. */
interface WorkerScope {
  location: Location;
  registration: { scope: string };
  addEventListener(type: "install" | "activate", hear: (event: Extendable) => void): void;
  addEventListener(type: "fetch", hear: (event: FetchEvent) => void): void;
}

interface Extendable {
  waitUntil(done: Promise<unknown>): void;
}

interface FetchEvent extends Extendable {
  request: Request;
  respondWith(response: Promise<Response>): void;
}

export {};

declare const __PRECACHE__: { version: string; files: string[]; pages: string[] };

const scope = globalThis as unknown as WorkerScope;
const root = scope.registration.scope;
const { version, files, pages } = __PRECACHE__;
// All pages of an origin share its caches, so the name includes the folder.
const family = `castaway ${root} `;
const cacheName = family + version;

/** A page is served from the cache if the network does not respond within this time. */
const patience = 3000;

scope.addEventListener("install", (event) => event.waitUntil(fill()));

scope.addEventListener("activate", (event) => event.waitUntil(tidy()));

scope.addEventListener("fetch", (event) => {
  const { request } = event;
  if (request.method !== "GET") return;
  const url = new URL(request.url);
  const name = pageAt(url);
  const part = partAt(url);
  if (name) event.respondWith(page(request, name));
  else if (part) event.respondWith(fetch(request).catch(() => Response.redirect(part)));
  else if (isOurs(url)) event.respondWith(cached(request));
});

/** Downloads all files. Their names change with their contents, so only the pages themselves must bypass the HTTP cache. */
async function fill(): Promise<void> {
  const cache = await caches.open(cacheName);
  const fresh = pages.map((name) => new Request(pageUrl(name), { cache: "no-cache" }));
  await cache.addAll([...fresh, ...files.map((f) => new URL(f, root).href)]);
}

/** Deletes the files of older versions. It runs when no page of an older version is open any more. */
async function tidy(): Promise<void> {
  const old = (await caches.keys()).filter((key) => key.startsWith(family) && key !== cacheName);
  await Promise.all(old.map((key) => caches.delete(key)));
}

/** Returns the URL of a page. The front page's URL has no file name. */
function pageUrl(name: string): string {
  return new URL(name === "index.html" ? "./" : name, root).href;
}

/** Returns the file name of the page at a URL, or undefined if the URL is not a page. */
function pageAt(url: URL): string | undefined {
  const asked = `${url.origin}${url.pathname}`.replace(/index\.html$/, "");
  return pages.find((name) => pageUrl(name) === asked);
}

/**
 * Maps the URL of a single bug or lesson, which is not cached, to its equivalent on the cached index page.
 */
function partAt(url: URL): string | undefined {
  const path = `${url.origin}${url.pathname}`.slice(root.length);
  const [, page, name] = path.match(/^(bugs|lessons)\/([a-z0-9-]+)\.html$/) ?? [];
  return url.href.startsWith(root) && name ? `${root}${page}.html${url.search}#${name}` : undefined;
}

function isOurs(url: URL): boolean {
  return url.href.startsWith(root) && files.includes(url.href.slice(root.length));
}

/** Gets the page from the network, so that a new version appears at once, or from the cache if there is no network. */
async function page(request: Request, name: string): Promise<Response> {
  const kept = await caches.open(cacheName).then((cache) => cache.match(pageUrl(name)));
  if (!kept) return fetch(request);
  try {
    return await fetch(request, { signal: AbortSignal.timeout(patience) });
  } catch {
    return kept;
  }
}

async function cached(request: Request): Promise<Response> {
  return (await caches.match(request, { cacheName })) ?? fetch(request);
}
