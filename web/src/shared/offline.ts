import { effect } from "@preact/signals";
import { downloads, isSingleFile, loadedModules } from "../engine/load";
import { cacheFiles, installServiceWorker } from "./service-worker";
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
  if (isRegistered || !import.meta.env.PROD || isSingleFile()) return;
  isRegistered = true;

  const stop = effect(() => {
    if (Object.keys(downloads.value).length > 0) return;
    queueMicrotask(() => stop());
    installServiceWorker(pageUrl("front"));
  });
  loadedModules.subscribe(cacheFiles);
}
