/** Calls tick on every animation frame, with the milliseconds since the previous one. */
export function startAnimationLoop(tick: (elapsedMs: number) => void): void {
  let before = performance.now();
  requestAnimationFrame(function next(now) {
    tick(now - before);
    before = now;
    requestAnimationFrame(next);
  });
}
