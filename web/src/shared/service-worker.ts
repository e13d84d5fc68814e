// How a page talks to src/sw.ts. The guides use this too, so it must not import the engine.
import { trustedScriptUrl } from "../engine/trusted-types";

/** Installs the service worker of the site at `root`, which then downloads the site's main pages. */
export function installServiceWorker(root: string): void {
  navigator.serviceWorker
    ?.register(trustedScriptUrl(`${root}sw.js`), { updateViaCache: "none" })
    .catch(() => {}); // without a service worker, the site still works online
}

/** Asks the service worker to cache files that it doesn't download by itself. */
export function cacheFiles(urls: readonly string[]): void {
  const absolute = urls.map((url) => new URL(url, document.baseURI).href);
  void navigator.serviceWorker?.ready.then(({ active }) => active?.postMessage(absolute));
}
