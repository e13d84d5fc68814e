import { chmodSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import type { Failure, Report } from "./protocol.ts";

/** The files of a failed seed, and the lines of its error message that point to them. */
export interface SavedReport {
  text: string;
  reportFile?: string;
  scenarioFile?: string;
}

/** Saves a failure's HTML report and scenario. Each failure gets its own directory, because tests run in parallel. */
export function saveReport({ seed, page }: Failure, { scenario, hash }: Report): SavedReport {
  try {
    const parent = resolve(process.env.CASTAWAY_REPORT_DIR || tmpdir());
    mkdirSync(parent, { recursive: true });
    const directory = mkdtempSync(join(parent, "castaway-"));
    if (process.env.CASTAWAY_REPORT_DIR) chmodSync(directory, 0o755); // CI might collect it as another user
    const stem = join(directory, `seed-${seed}`);
    const [reportFile, scenarioFile] = [`${stem}.html`, `${stem}.scenario`];
    writeFileSync(reportFile, page);
    writeFileSync(scenarioFile, scenario);

    const replay = `To replay only the cluster (hash ${hash}): castaway run ${shellQuote(scenarioFile)}`;
    return { text: `HTML report: ${reportFile}\n${replay}`, reportFile, scenarioFile };
  } catch (error) {
    return { text: `The report can't be saved: ${error}` };
  }
}

function shellQuote(path: string): string {
  if (/^[\w+=/.,:@-]+$/.test(path)) return path;
  return process.platform === "win32" ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`;
}

/** Returns a report title that names the file which is calling `run`, and the test's function if that has a name. */
export function titleOfTest(run: object, test: unknown): string {
  const trace: { stack?: string } = {};
  Error.captureStackTrace(trace, run as () => void);
  const file = /^ +at (?:.*?\()?(.*):\d+:\d+\)?$/m.exec(`${trace.stack}`)?.[1] ?? "";
  const name = typeof test === "function" ? test.name : "";
  return [basename(file), name].filter(Boolean).join(": ") || "castaway/test";
}
