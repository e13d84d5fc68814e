import type { Player } from "../../shared/playback/player";
import { addressOf } from "../../shared/site";
import { toggleTheme } from "../../shared/theme";
import { chosen, topics } from "../state/examples";
import { openBundled } from "../state/open-scenario";
import { address, shows } from "../state/url-params";
import { Keep } from "../timeline/live-controls";
import { usePaced } from "../ui/frame-hooks";
import { HalfMoon, Question } from "../ui/icons";
import { memoized } from "../ui/memoized";
import { BugPill } from "../verdict/bug-panel";
import { RunVerdict } from "../verdict/verdict";
import { PageMenu } from "./main-menu";
import { Seed } from "./seed";
import { Share } from "./share";

export interface HeaderProps {
  /** Whether there is a run. */
  there: boolean;
  player: Player;
  onHelp: () => void;
}

export function Header({ there, player, onHelp }: HeaderProps) {
  const live = player.live.value;
  return (
    <header>
      <h1 class="brand">
        <a href={addressOf("front")}>
          cas<i>taway</i>
        </a>
      </h1>
      {shows("scenario") && <Chooser player={player} />}
      {there && <Rules player={player} />}
      <span class="space" />
      {there && <RunVerdict player={player} />}
      {live && <Keep live={live} />}
      {there && !address.hidden && !live && <Share player={player} />}
      <button
        type="button"
        class="round wide"
        title="Light or dark"
        aria-label="Light or dark"
        onClick={toggleTheme}
      >
        <HalfMoon />
      </button>
      <button type="button" class="round wide" title="Keys (?)" aria-label="Keys" onClick={onHelp}>
        <Question />
      </button>
      <PageMenu player={player} onHelp={onHelp} />
    </header>
  );
}

/** The seed, the Raft rules and the planted bug of the run. */
function Rules({ player }: { player: Player }) {
  const frame = usePaced(player, "seed", "rules", "bug");
  return (
    <>
      {shows("scenario") && <Seed frame={frame} player={player} />}
      <span class="pill wide" title="The rules of Raft in this run: those of the paper, or etcd's">
        rules <b>{frame.rules}</b>
      </span>
      <BugPill frame={frame} />
    </>
  );
}

/** Opens the list of examples, or only focuses it in browsers without showPicker. */
export function openChooser(): void {
  const list = document.querySelector<HTMLSelectElement>(".chooser select");
  list?.focus();
  list?.showPicker?.();
}

/** Selects one of the bundled scenarios. */
const Chooser = memoized(({ player }: { player: Player }) => {
  return (
    <label class="pill chooser">
      <span class="wide">Scenario</span>{" "}
      <select
        aria-label="Scenario"
        value={chosen.value}
        onChange={(event) => void openBundled(player, event.currentTarget.value)}
      >
        {chosen.value === "" && <option value="">your own</option>}
        {topics.map((topic) => (
          <optgroup key={topic.title} label={topic.title}>
            {topic.scenarios.map((s) => (
              <option key={s.name} value={s.name}>
                {s.title}
              </option>
            ))}
          </optgroup>
        ))}
      </select>
    </label>
  );
});
