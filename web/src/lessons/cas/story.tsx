// The text beside the figure while moves are made.
import type { Result } from "../../engine/exercise";
import { downloadText } from "../../shared/download";
import { Marked } from "../../shared/prose";
import { Hint } from "../frame";
import { hintedMove, type Level } from "./level";
import { choicesOf } from "./place";

export function Paragraphs(props: { texts: readonly (string | undefined)[] | undefined; class?: string }) {
  return (
    <>
      {props.texts?.map(
        (text, i) =>
          text && (
            <p key={i} class={props.class}>
              <Marked text={text} />
            </p>
          ),
      )}
    </>
  );
}

export function Dare({ level }: { level: Level }) {
  const { text, place } = level;
  const advice = adviceOf(level);
  const hasBegun = place.moves.length > 0 || advice;
  return (
    <>
      <Paragraphs texts={text.about} class={hasBegun ? "c-wide" : ""} />
      {!hasBegun && <Paragraphs texts={[text.how]} class="soft" />}
      <Steps level={level} />
      {advice && (
        <Hint>
          <Marked text={advice} />
        </Hint>
      )}
    </>
  );
}

function adviceOf(level: Level): string | undefined {
  const { text, view, figure, hasHint, hintCount } = level;
  if (view?.undo) return "Nothing can go wrong from here. Undo and try something else.";
  const move = hintedMove(level);
  if (!move) return hasHint ? text.hints?.[hintCount - 1] : undefined;

  const [step] = figure.people.flatMap(({ name, rows = [], faults = [], delayed = [] }) => [
    ...[...rows, ...faults].filter((o) => o.move === move).map((o) => `Tap ${name}’s “${o.label}”.`),
    ...delayed.filter((o) => o.move === move).map(() => `Deliver ${name}’s old request.`),
  ]);
  const count = view?.counterexample?.length ?? 0;
  return `${step ?? ""} ${count > 1 ? `You can win in ${count} moves.` : "That wins."}`;
}

/** A sentence for each move, and why the last one did harm. */
function Steps({ level: { place, view, pending } }: { level: Level }) {
  const story = view?.narrative ?? [];
  const isWaiting = !view && pending && pending.moves.length > place.moves.length;
  return (
    <>
      <ol class="story-steps c-steps">
        {story.map((sentence, i) => (
          <li key={i} class={i === story.length - 1 ? "current" : ""}>
            <Marked text={sentence} />
          </li>
        ))}
        {isWaiting && <li class="next">Loading your moves …</li>}
      </ol>
      <Paragraphs texts={[view?.harm?.explanation]} class="c-moral" />
    </>
  );
}

/** The verdict on a fix, and the moves under it. */
export function Attack({ level }: { level: Level }) {
  const { text, place, view, holds } = level;
  const typed = place.isTyping ? place.typed.filter((line) => line.text.trim()) : [];
  const isOwnAttack = place.winningMoves.length > 0 && place.moves.length > 0;
  return (
    <>
      <p class="story-rule c-fix c-wide">
        <small>Your fix</small>
        {typed.map((line, i) => (
          <code key={i}>
            {line.part} {line.text}
          </code>
        ))}
        {choicesOf(text, place).map(([i, { prompt }]) => `${prompt} ${place.picks[i]}. `)}
      </p>
      {view && <Tally result={view.result} />}
      <Steps level={level} />
      {holds && (
        <p class="soft c-wide">
          {isOwnAttack ? "Your attack fails now. Try another." : "Tap a card to try it yourself."}
        </p>
      )}
      {view && !holds && <DownloadAnswer level={level} />}
    </>
  );
}

/** Saves the fix that was checked last as a file to hand in, whether or not it holds. */
export function DownloadAnswer({ level: { name, view } }: { level: Level }) {
  return (
    <button
      type="button"
      class="link-button c-link"
      onClick={() => downloadText(`${name}.txt`, view?.result.file ?? "")}
    >
      Download your answer
    </button>
  );
}

const maxCells = 40;

function Tally({ result: { status, headline, scope, variant, total, failing } }: { result: Result }) {
  const cells = Math.min(total, maxCells);
  const firstBad = cells - Math.ceil((cells * failing) / total);
  return (
    <div class={`c-tally ${status}`}>
      {variant && (
        <p class="c-variant">
          Your fix survives the usual start, but not this one: <Marked text={variant} />
        </p>
      )}
      <b>{headline}</b>
      <div>
        {Array.from({ length: cells }, (_, i) => (
          <i
            key={i}
            class={i >= firstBad ? "bad" : ""}
            style={{ animationDelay: `${(500 * i) / cells}ms` }}
          />
        ))}
      </div>
      <p class="c-scope">{scope}</p>
    </div>
  );
}
