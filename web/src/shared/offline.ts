import { isSingleFile } from "../engine/load";
import { ownScript } from "../engine/trusted-types";
import { addressOf } from "./site";

/** Registers the service worker after the load event, so that its downloads don't delay the first render. */
export function installOffline(): void {
  if (!import.meta.env.PROD || isSingleFile() || !("serviceWorker" in navigator)) return;
  const install = () =>
    navigator.serviceWorker
      .register(ownScript(`${addressOf("front")}sw.js`), { updateViaCache: "none" })
      .catch(() => {}); // without a service worker, the playground still works online
  if (document.readyState === "complete") void install();
  else addEventListener("load", () => void install(), { once: true });
}
