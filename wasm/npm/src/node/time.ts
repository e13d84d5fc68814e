import { unfaked } from "../unfaked.ts";

const uptime = unfaked(process, "uptime").bind(process);

/** Milliseconds since the process started. Tests might fake `performance.now` and `process.hrtime`. */
export function realNow(): number {
  return uptime() * 1000;
}
