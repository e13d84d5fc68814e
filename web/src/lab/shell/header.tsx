import type { Player } from "../../shared/playback/player";
import { pageUrl } from "../../shared/site";
import { toggleTheme } from "../../shared/theme";
import { currentExample, topics } from "../state/examples";
import { openExample } from "../state/open-scenario";
import { isViewEnabled, urlParams } from "../state/url-params";
import { DetachButton } from "../timeline/live-controls";
import { useTextFrame } from "../ui/frame-hooks";
import { HalfMoon, Question } from "../ui/icons";
import { memoized } from "../ui/memoized";
import { BugPill } from "../verdict/bug-dialog";
import { RunVerdict } from "../verdict/verdict";
import { MainMenu } from "./main-menu";
import { SeedInput } from "./seed";
import { ShareButton } from "./share";

/** The props of the top bar. `player` controls the simulation, and `onHelp` opens the help dialog. */
interface HeaderProps {
  /** Whether a simulation is loaded. Controls that act on the simulation are hidden until then. */
  hasRun: boolean;
  player: Player;
  onHelp: () => void;
}

/** The lab's top bar: scenario picker, run settings, verdict, share button and main menu. */
export function Header({ hasRun, player, onHelp }: HeaderProps) {
  const live = player.live.value;
  return (
    <header>
      <h1 class="brand">
        <a href={pageUrl("front")}>
          cas<i>taway</i>
        </a>
      </h1>
      {isViewEnabled("scenario") && <ExamplePicker player={player} />}
      {hasRun && <RunSettings player={player} />}
      <span class="space" />
      {hasRun && <RunVerdict player={player} />}
      {live && <DetachButton live={live} />}
      {hasRun && !urlParams.hideScenario && !live && <ShareButton player={player} />}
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
      <MainMenu player={player} onHelp={onHelp} />
    </header>
  );
}

/** Shows the run's seed, its Raft variant (the paper's or etcd's), and its injected bug. */
function RunSettings({ player }: { player: Player }) {
  const frame = useTextFrame(player, "seed", "rules", "bug");
  return (
    <>
      {isViewEnabled("scenario") && <SeedInput frame={frame} player={player} />}
      <span class="pill wide" title="The rules of Raft in this run: those of the paper, or etcd's">
        rules <b>{frame.rules}</b>
      </span>
      <BugPill frame={frame} />
    </>
  );
}

/** Opens the list of examples, or only focuses it in browsers without showPicker. */
export function openExamplePicker(): void {
  const list = document.querySelector<HTMLSelectElement>(".example-picker select");
  list?.focus();
  list?.showPicker?.();
}

/** Selects one of the bundled scenarios. */
const ExamplePicker = memoized(({ player }: { player: Player }) => {
  return (
    <label class="pill example-picker">
      <span class="wide">Scenario</span>{" "}
      <select
        aria-label="Scenario"
        value={currentExample.value}
        onChange={(event) => void openExample(player, event.currentTarget.value)}
      >
        {currentExample.value === "" && <option value="">your own</option>}
        {topics.map((topic) => (
          <optgroup key={topic.title} label={topic.title}>
            {topic.examples.map((s) => (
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
