import { effect } from "@preact/signals";
import { downloads, isSingleFile, loadedModules } from "../engine/load";
import { trustedScriptUrl } from "../engine/trusted-types";
import { pageUrl } from "./site";

let isRegistered = false;

/** Adds a script to the offline cache that the service worker does not download by itself; see build/precache.ts. */
export function keepOffline(url: string): void {
  loadedModules.value = [...loadedModules.peek(), url];
}

/**
 * Makes the site work offline, with the modules that the visitor has used. Call it once the page works: the service
 * worker downloads all other pages.
 */
export function registerServiceWorker(): void {
  if (isRegistered || !import.meta.env.PROD || isSingleFile() || !("serviceWorker" in navigator)) return;
  isRegistered = true;

  const { serviceWorker } = navigator;
  const stop = effect(() => {
    if (Object.keys(downloads.value).length > 0) return;
    queueMicrotask(() => stop());
    serviceWorker
      .register(trustedScriptUrl(`${pageUrl("front")}sw.js`), { updateViaCache: "none" })
      .catch(() => {}); // without a service worker, the playground still works online
  });

  loadedModules.subscribe(async (urls) => {
    const { active, waiting, installing } = await serviceWorker.ready;
    for (const worker of [active, waiting, installing]) {
      for (const url of urls) worker?.postMessage(new URL(url, document.baseURI).href);
    }
  });
}
