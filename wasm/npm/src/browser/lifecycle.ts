export interface LifecycleListener {
  /** The page is about to be unloaded. */
  unload(): void;
  /** The page's code is about to stop running, until `resume`. */
  freeze(): void;
  resume(): void;
  /** The page is entering the back/forward cache. Chromium also freezes it, and resumes it before `leaveCache`. */
  enterCache(): void;
  leaveCache(): void;
}

/** Reports what the browser does with the page until `signal` aborts. Nothing is reported in a worker. */
export function followLifecycle(listener: LifecycleListener, signal: AbortSignal): void {
  const hide = (event: PageTransitionEvent) => (event.persisted ? listener.enterCache() : listener.unload());
  const show = (event: PageTransitionEvent) => event.persisted && listener.leaveCache();

  globalThis.document?.addEventListener("freeze", listener.freeze, { signal });
  globalThis.document?.addEventListener("resume", listener.resume, { signal });
  addEventListener("pagehide", hide, { signal });
  // Capturing puts this ahead of the page's own listeners, which might make calls.
  addEventListener("pageshow", show, { signal, capture: true });
}
