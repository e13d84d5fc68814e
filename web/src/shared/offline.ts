import { isSingleFile } from "../engine/load";
import { ownScript } from "../engine/trusted-types";
import { addressOf } from "./site";

/** Installs the service worker after the page has loaded, because its downloads must not delay the first picture. */
export function installOffline(): void {
  if (!import.meta.env.PROD || isSingleFile() || !("serviceWorker" in navigator)) return;
  const install = () =>
    navigator.serviceWorker
      .register(ownScript(`${addressOf("front")}sw.js`), { updateViaCache: "none" })
      .catch(() => {}); // if the browser forbids it, the page works only online
  if (document.readyState === "complete") void install();
  else addEventListener("load", () => void install(), { once: true });
}
