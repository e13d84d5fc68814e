// A new version's service worker deletes the files of the old one, so every tab reloads when it takes over.
let isInstalled = Boolean(navigator.serviceWorker?.controller);

navigator.serviceWorker?.addEventListener("controllerchange", () => {
  if (isInstalled) location.reload();
  isInstalled = true;
});
