/** Milliseconds since the process started. Node 20's `performance.now` calls `process.hrtime`, which tests may fake. */
export function realNow(): number {
  return process.uptime() * 1000;
}
