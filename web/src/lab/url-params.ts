import { second } from "../shared/time";

/** The parts of the lab, with the names by which `embed` asks for each. */
const parts = {
  Cluster: ["cluster", "logs", "store", "leases", "watchers", "history", "verdict"],
  Members: ["members", "state", "disk", "membership"],
  "Space-time": ["spacetime", "messages"],
  "Many runs": [],
  Scenario: ["scenario"],
  Figure: ["cluster"],
  Logs: ["logs"],
  Store: ["store", "leases", "watchers"],
  Requests: ["history"],
  Verdict: ["verdict"],
  Story: ["story", "console", "events"],
  Command: ["console"],
  Controls: ["timeline"],
  Rules: ["rules"],
};

/** The URL parameters of the full simulator UI (lab). */
interface UrlParams {
  /** The URL fragment that encodes a shared simulation run, including the "#", or "" if there is none. */
  link: string;
  /** The name of the question to play, or "". */
  question: string;
  /** The name of the rule whose known attack to play, or "". */
  attack: string;
  /** Whether to open the scenario of `castaway play FILE`. */
  file: boolean;
  /** The bearer token for connecting to a running `castaway cluster` process, or "" if there is none. */
  live: string;
  /** The panels and tabs to show when the UI is embedded in another page, or null to show all of them. */
  embed: string[] | null;
  /** The time to start at, in simulated nanoseconds; null for none. */
  at: number | null;
  /** Whether keyboard shortcuts are enabled. */
  shortcuts: boolean;
  /** Whether the text of the scenario is hidden. */
  hideScenario: boolean;
  /** Whether to ask the user to violate the property that the injected bug breaks. */
  showBugGoal: boolean;
  /** Whether the logs have the stage. */
  showsLogs: boolean;
  /** Whether the visitor has made the link's run on the front page. */
  isOwn: boolean;
  /** What to plot if the link is to an experiment, and otherwise "". */
  measure: string;
  /** The experiment's number of seeds. */
  seeds: number;
}

/**
 * Parses parameters such as `?embed=cluster,timeline&at=3.1s&keys=off`. They can also follow a link in the
 * fragment, as in `#s=2.…&at=3.1s&hide=scenario`, where they are never sent to a server.
 */
export function parseUrlParams(search: string, hash: string): UrlParams {
  const [head = "", ...rest] = hash.replace(/^#/, "").split("&");
  const isLink = head.startsWith("s=");
  const live = /^live=(\w+)$/.exec(head)?.[1] ?? "";
  const query = new URLSearchParams(search);
  const fragment = new URLSearchParams(
    (isLink || live !== "" || head === "file" ? rest : [head, ...rest]).join("&"),
  );
  const get = (name: string) => fragment.get(name) ?? query.get(name);
  return {
    link: isLink ? `#${head}` : "",
    question: fragment.get("q") ?? "",
    attack: fragment.get("attack") ?? "",
    file: head === "file",
    live,
    embed: get("embed")?.split(",") ?? null,
    at: parseDuration(get("at") ?? ""),
    shortcuts: get("keys") !== "off",
    hideScenario: get("hide") === "scenario",
    showBugGoal: get("goal") === "bug",
    showsLogs: get("stage") === "logs",
    isOwn: get("from") === "front",
    measure: get("measure") ?? "",
    seeds: Number(get("seeds")),
  };
}

const nanosecondsPerUnit: Record<string, number> = { ns: 1, us: 1e3, ms: 1e6, s: second, m: 60 * second };

/** Parses a duration such as "3.1s" or "250ms" into nanoseconds. Returns null if it is malformed. */
function parseDuration(text: string): number | null {
  const found = /^(\d{1,9}(?:\.\d{1,9})?)(ns|us|ms|s|m)$/.exec(text);
  return found ? Math.round(Number(found[1]) * (nanosecondsPerUnit[found[2] ?? ""] ?? 0)) : null;
}

/** The parameters of the current URL; the defaults outside a browser. */
export const urlParams: UrlParams =
  typeof location === "undefined" ? parseUrlParams("", "") : parseUrlParams(location.search, location.hash);

/** Whether the address now asks for another layout than the one that the lab has read when it started. */
export function hasNewLayout(): boolean {
  const layoutOf = ({ embed, hideScenario, shortcuts }: UrlParams) =>
    JSON.stringify([embed, hideScenario, shortcuts]);
  return layoutOf(parseUrlParams(location.search, location.hash)) !== layoutOf(urlParams);
}

/** Whether the page has a part. Only an embedded one lacks any. */
export function isShown(part: keyof typeof parts): boolean {
  const { embed, hideScenario } = urlParams;
  return (
    !(part === "Scenario" && hideScenario) &&
    (embed === null || parts[part].some((name) => embed.includes(name)))
  );
}
