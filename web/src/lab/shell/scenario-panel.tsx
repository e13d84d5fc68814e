import { useState } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import {
  currentExample,
  exampleSummary,
  examples,
  featuredExamples,
  searchExamples,
} from "../state/examples";
import { openExample } from "../state/open-scenario";
import { urlParams } from "../state/url-params";
import { useTextFrame } from "../ui/frame-hooks";
import { lazy } from "../ui/lazy";
import { BugPill } from "../verdict/bug-dialog";
import { SeedInput } from "./seed";
import { ShareButton } from "./share";

const ScenarioEditor = lazy(async () => (await import("../console/scenario-editor")).ScenarioEditor);

/** The examples, the run's settings, and its text. */
export function ScenarioPanel({ player }: { player: Player }) {
  const frame = useTextFrame(player, "seed", "rules", "bug");
  const [query, setQuery] = useState("");
  const isShown = !urlParams.hideScenario;
  const open = (name: string) => {
    setQuery("");
    void openExample(player, name);
  };

  return (
    <>
      <div class="bar">
        {isShown && <ExampleMenu onPick={open} />}
        {isShown && (
          <input
            type="search"
            aria-label="Search the examples"
            placeholder={`Search ${examples.length} examples`}
            value={query}
            onInput={(event) => setQuery(event.currentTarget.value)}
          />
        )}
        {isShown && <SeedInput frame={frame} player={player} />}
        <span class="pill" title="The rules of Raft in this run: those of the paper, or etcd's">
          rules <b>{frame.rules}</b>
        </span>
        <BugPill frame={frame} />
        {isShown && !player.live.value && <ShareButton player={player} />}
      </div>
      {!isShown && <p class="empty">This link hides the text of the scenario.</p>}
      {isShown &&
        (query === "" ? <ScenarioEditor player={player} /> : <SearchResults query={query} onPick={open} />)}
    </>
  );
}

/** Selects one of the featured examples. It also lists the open run, if that is none of them. */
function ExampleMenu({ onPick }: { onPick: (name: string) => void }) {
  const current = examples.find((s) => s.name === currentExample.value);
  return (
    <select
      aria-label="Example"
      value={currentExample.value}
      onChange={(event) => onPick(event.currentTarget.value)}
    >
      {!(current && featuredExamples.includes(current)) && (
        <option value={currentExample.value}>{current?.title ?? "your own"}</option>
      )}
      {featuredExamples.map((s) => (
        <option key={s.name} value={s.name}>
          {s.title}
        </option>
      ))}
    </select>
  );
}

function SearchResults({ query, onPick }: { query: string; onPick: (name: string) => void }) {
  const found = searchExamples(query);
  return (
    <ul class="scroll button-list" aria-label="Examples found">
      {found.map((s) => (
        <li key={s.name}>
          <button type="button" data-name={s.name} onClick={() => onPick(s.name)}>
            <b>
              {s.name.startsWith("bugs/") && "Bug: "}
              {s.title}
            </b>
            <span class="soft">{exampleSummary(s.text)}</span>
          </button>
        </li>
      ))}
      {found.length === 0 && <li class="empty">No example contains these words.</li>}
    </ul>
  );
}
