import type { Outline, OutlineLine } from "../engine/types";
import type { Player } from "../shared/player";
import { VersionList } from "../shared/saved-work";
import type { Version } from "../shared/storage";
import { closeMenu } from "./menu";
import { returnToRun } from "./open";
import { useOutlines } from "./outlines";
import { missingLines, parseVisit, recentRuns, runShelf, shownVersion, type Visit } from "./saved-visit";
import { isShown } from "./url-params";

/** The list of all runs that the visitor has changed. Even an unreadable one can be downloaded. */
export function RecentRuns({ player }: { player: Player }) {
  const versions = recentRuns();
  const scenarios = versions.flatMap(({ text }) => parseVisit(text)?.scenario ?? []);
  const outlines = useOutlines(scenarios, (command) => player.send(command));
  const open = (version: Version) => {
    const visit = parseVisit(version.text);
    closeMenu();
    if (visit) void returnToRun(player, { visit, version });
    else player.notice.value = "This run can’t be read, but you can download it from “Recent runs”.";
  };
  if (versions.length === 0) return <p class="item">Any run you change will appear here.</p>;

  const titles = titlesOf(versions, outlines);
  return (
    <VersionList
      shelf={runShelf}
      shown={shownVersion()?.text}
      versions={versions}
      describe={({ key }) => titles.get(key) ?? "An unreadable run"}
      onOpen={open}
      fileOf={isShown("Scenario") ? fileOf : undefined}
    />
  );
}

/** Names the readable runs, by key. If several would have the same name, each adds a line that sets it apart. */
function titlesOf(
  versions: Version[],
  outlines: ReadonlyMap<string, Outline | undefined>,
): Map<string, string> {
  const runs = versions.flatMap(({ key, text }) => {
    const visit = parseVisit(text);
    if (!visit) return [];

    const outline = outlines.get(visit.scenario);
    const unrun = visit.draft.split("\n").map((text) => ({ text }));
    const title = outline ? describe(visit, outline) : "A saved run";
    return [{ key, title, lines: [...unrun, ...(outline?.lines ?? [])] }];
  });
  return new Map(
    runs.map((run) => {
      const twins = runs.filter((other) => other !== run && other.title === run.title);
      const line = rarestLine(
        run.lines,
        twins.map(({ lines }) => lines),
      );
      return [run.key, line ? `${run.title} · ${shorten(line)}` : run.title];
    }),
  );
}

/** Returns the first of `lines` that the most of `others` lack, or "" if they have all of them. */
function rarestLine(lines: OutlineLine[], others: OutlineLine[][]): string {
  const counts = new Map<string, number>();
  for (const other of others)
    for (const line of new Set(missingLines(lines, other).map(({ text }) => text)))
      if (line.trim() !== "") counts.set(line, (counts.get(line) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0] ?? "";
}

/** Keeps both ends of a long line, since versions often differ only at the end. */
const shorten = (line: string) => (line.length > 50 ? `${line.slice(0, 24)}…${line.slice(-24)}` : line);

/** Names a run by its question and its last two actions. */
function describe({ draft }: Visit, { heading, lastActions }: Outline): string {
  const parts = draft === "" ? lastActions : [...lastActions, "text not yet run"];
  return [heading, parts.join(", ")].filter(Boolean).join(" · ") || "A cluster with your settings";
}

function fileOf({ text }: Version): [string, string] {
  const visit = parseVisit(text);
  if (!visit) return ["run.txt", text];
  const unrun = visit.draft && `\n# Text that hasn't been run:\n${visit.draft.replace(/^(?=.)/gm, "# | ")}`;
  return ["run.scenario", visit.scenario + unrun];
}
