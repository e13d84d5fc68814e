import { isSingleFile } from "../engine/load";
import { trustedScriptUrl } from "../engine/trusted-types";
import { pageUrl } from "./site";

/** Registers the service worker after the load event, so that its downloads don't delay the first render. */
export function registerServiceWorker(): void {
  if (!import.meta.env.PROD || isSingleFile() || !("serviceWorker" in navigator)) return;
  const install = () =>
    navigator.serviceWorker
      .register(trustedScriptUrl(`${pageUrl("front")}sw.js`), { updateViaCache: "none" })
      .catch(() => {}); // without a service worker, the playground still works online
  if (document.readyState === "complete") void install();
  else addEventListener("load", () => void install(), { once: true });
}
