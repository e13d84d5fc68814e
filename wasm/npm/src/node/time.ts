/** Milliseconds since the process started. Tests might fake `performance.now` and `process.hrtime`. */
export function realNow(): number {
  return process.uptime() * 1000;
}
