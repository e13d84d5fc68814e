/**
 * Runs in a page before its own scripts, and defines globalThis.control, which makes tests independent of the
 * machine's speed:
 *
 * - It counts the commands in flight to the engine, so that a test can wait until all have a response.
 * - With manualClock, the page's animation loop runs only inside runUntil, in lockstep with the engine. So a run
 *   passes through the same simulated times on every machine, and no state ends before a test has seen it.
 * - With engineLag, the engine receives no command for that many milliseconds after each click or key press.
 */
export function instrument({ manualClock, engineLag = 0 }) {
  const { requestAnimationFrame, setTimeout } = globalThis;
  const nextFrame = () => new Promise((resolve) => requestAnimationFrame(resolve));
  const timer = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

  // Commands are buffered as long as there is a hold.
  const buffered = [];
  let holds = 0;
  function hold() {
    holds++;
  }
  function release() {
    if (--holds === 0) for (const send of buffered.splice(0)) send();
  }
  function holdUntil(promise) {
    hold();
    promise.then(release);
  }
  if (engineLag > 0) {
    for (const input of ["click", "keydown"])
      addEventListener(input, () => holdUntil(timer(engineLag)), true);
  }

  const inFlight = new Map(); // the number of commands without a response, by worker
  const waiters = [];
  const isBusy = () => [...inFlight.values()].some((count) => count > 0);
  function setInFlight(worker, count) {
    inFlight.set(worker, count);
    for (const wake of waiters.splice(0)) wake();
  }
  const { postMessage, terminate } = Worker.prototype;
  Worker.prototype.postMessage = function (message, ...rest) {
    const send = () => postMessage.call(this, message, ...rest);
    if (typeof message !== "string") return send(); // not a command: see src/engine/protocol.ts
    if (!inFlight.has(this)) {
      this.addEventListener("message", ({ data }) => {
        if (data.kind === "frame") setInFlight(this, inFlight.get(this) - 1);
      });
      // The loop is recognized only after its first frame, which therefore must not find a run to advance.
      if (manualClock) holdUntil(nextFrame());
    }
    setInFlight(this, (inFlight.get(this) ?? 0) + 1);
    if (holds > 0) buffered.push(send);
    else send();
  };
  Worker.prototype.terminate = function () {
    setInFlight(this, 0);
    terminate.call(this);
  };

  // A callback that requests itself again is an animation loop. Others, such as Preact's effects, are not held back.
  const loops = [];
  const callbacks = new Map();
  let running = null;
  let now = 0;
  function call(callback) {
    running = callback;
    callback(now);
    running = null;
  }
  function flushCallbacks() {
    for (const [id, callback] of [...callbacks]) if (callbacks.delete(id)) call(callback);
  }
  let requested = 0;
  if (manualClock) {
    globalThis.requestAnimationFrame = (callback) => {
      requested++;
      if (callback === running) {
        loops.push(callback);
      } else {
        callbacks.set(requested, callback);
        requestAnimationFrame(flushCallbacks);
      }
      return requested;
    };
    globalThis.cancelAnimationFrame = (id) => callbacks.delete(id);
  }

  /** Waits until no command is in flight and no effect is pending. Each can cause the other. */
  async function idle() {
    for (;;) {
      while (isBusy()) await new Promise((wake) => waiters.push(wake));
      const before = requested;
      flushCallbacks();
      await timer(0); // Preact runs effects in a task after the animation frame
      if (!isBusy() && requested === before) return;
    }
  }

  /** Like idle, and lets the browser render, so that the page has also reacted to new sizes. */
  async function settled() {
    await idle();
    await nextFrame();
    await idle();
  }

  /**
   * Runs animation frames, frameTime milliseconds apart, until a condition holds. Returns whether it does.
   */
  async function runUntil(condition, frameTime, maxFrames) {
    await settled();
    for (let frames = 0; !condition(frames); frames++) {
      if (frames === maxFrames) return false;
      now += frameTime;
      for (const loop of loops.splice(0)) call(loop);
      await idle();
    }
    return true;
  }

  globalThis.control = { hold, release, settled, runUntil };
}
