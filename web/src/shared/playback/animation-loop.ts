/** Calls a function before each picture that the browser draws, with the milliseconds since the last one. */
export function everyPicture(tick: (passed: number) => void): void {
  let before = performance.now();
  requestAnimationFrame(function next(now) {
    tick(now - before);
    before = now;
    requestAnimationFrame(next);
  });
}
