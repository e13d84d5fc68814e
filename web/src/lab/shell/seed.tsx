import { useEffect, useState } from "preact/hooks";
import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { showNotice } from "../state/notice";
import { formatProblem } from "../state/open-scenario";

/**
 * An input field for the simulation's random seed. Changing the seed gives another run of the same scenario.
 */
export function SeedInput({ frame, player }: { frame: Frame; player: Player }) {
  const [text, setText] = useState(frame.seed);
  useEffect(() => setText(frame.seed), [frame.seed]);
  const apply = async () => {
    if (text === frame.seed) return;
    const problem = await player.edit(withSeed(frame.scenario ?? "", text));
    if (problem) {
      showNotice(formatProblem(problem));
      setText(frame.seed);
    }
  };
  return (
    <label class="pill seed" title="Another seed gives another run of the same scenario">
      seed{" "}
      <input
        type="text"
        inputMode="numeric"
        size={Math.max(3, text.length)}
        maxLength={20}
        value={text}
        onInput={(event) => setText(event.currentTarget.value.replace(/\D/g, ""))}
        onChange={() => void apply()}
      />
    </label>
  );
}

/**
 * Returns the text `scenario` with its `seed` statement set to `seed`, adding the statement if necessary.
 */
function withSeed(scenario: string, seed: string): string {
  const line = `seed ${seed}`;
  if (/^seed\s.*$/m.test(scenario)) return scenario.replace(/^seed\s.*$/m, line);
  return scenario.replace(/^castaway\s.*$/m, (first) => `${first}\n${line}`);
}
